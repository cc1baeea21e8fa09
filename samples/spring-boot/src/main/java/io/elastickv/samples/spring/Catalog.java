package io.elastickv.samples.spring;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.StreamSupport;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Service;

/** Keeps the products in a map, and caches the results of searches for all instances. */
@Service
public class Catalog {

    private final DistributedMap<String, Product> products;

    Catalog(ElastickvNode node) {
        this.products = node.map("products", Codecs.utf8(), Codecs.json(Product.class));
    }

    /** Returns the product with the given ID. */
    public Optional<Product> find(String id) {
        return products.get(id);
    }

    /** Returns the products whose names contain the text. A search reads the whole map, so its result is cached. */
    @Cacheable(cacheNames = "searches", sync = true)
    public List<Product> search(String text) {
        return StreamSupport.stream(products.entries().spliterator(), false)
                .map(Map.Entry::getValue)
                .filter(product -> product.name().toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT)))
                .sorted(Comparator.comparing(Product::id))
                .toList();
    }

    /** Adds or replaces a product. */
    @CacheEvict(cacheNames = "searches", allEntries = true)
    public void save(Product product) {
        products.put(product.id(), product);
    }
}
