package io.elastickv.samples.spring;

import io.elastickv.api.ElastickvException;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The shop's HTTP interface. The cart is an ordinary session attribute, which every instance can read. */
@RestController
class ShopController {

    private static final Logger LOG = LoggerFactory.getLogger(ShopController.class);
    private static final String CART = "cart";

    /** The result of a checkout. */
    record Order(List<String> bought, List<String> soldOut) {}

    private final Catalog catalog;
    private final Warehouse warehouse;
    private final Inventory inventory;

    ShopController(Catalog catalog, Warehouse warehouse, Inventory inventory) {
        this.catalog = catalog;
        this.warehouse = warehouse;
        this.inventory = inventory;
    }

    @PutMapping("/products/{id}")
    Product save(@PathVariable String id, @RequestParam String name, @RequestParam long priceCents) {
        Product product = new Product(id, name, priceCents);
        catalog.save(product);
        return product;
    }

    @GetMapping("/products")
    List<Product> search(@RequestParam(defaultValue = "") String text) {
        return catalog.search(text);
    }

    @PostMapping("/stock/{id}")
    long deliver(@PathVariable String id, @RequestParam int items) {
        warehouse.add(id, items);
        return warehouse.count(id);
    }

    @GetMapping("/stock/{id}")
    long stock(@PathVariable String id) {
        return warehouse.count(id);
    }

    @GetMapping("/inventory")
    ResponseEntity<Inventory.Report> inventory() {
        return ResponseEntity.of(inventory.latest());
    }

    @GetMapping("/cart")
    List<String> cart(HttpSession session) {
        return session.getAttribute(CART) instanceof String[] ids ? List.of(ids) : List.of();
    }

    @PostMapping("/cart/{id}")
    ResponseEntity<List<String>> addToCart(@PathVariable String id, HttpSession session) {
        if (catalog.find(id).isEmpty()) {
            return ResponseEntity.notFound().build();
        }
        List<String> cart = new ArrayList<>(cart(session));
        cart.add(id);
        session.setAttribute(CART, cart.toArray(String[]::new));
        return ResponseEntity.ok(cart);
    }

    @PostMapping("/checkout")
    Order checkout(HttpSession session) {
        List<String> bought = new ArrayList<>();
        List<String> soldOut = new ArrayList<>();
        for (String id : cart(session)) {
            (warehouse.take(id) ? bought : soldOut).add(id);
        }
        session.removeAttribute(CART);
        return new Order(bought, soldOut);
    }

    @ExceptionHandler
    ResponseEntity<String> unavailable(ElastickvException e) {
        LOG.warn("A request failed: {}", e.toString());
        return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE).body("The shop is unavailable at the moment.");
    }
}
