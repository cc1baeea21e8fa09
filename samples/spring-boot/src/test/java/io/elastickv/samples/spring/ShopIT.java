package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.junit.TestCluster;
import io.elastickv.spring.test.ElastickvTest;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;

/**
 * Tests the shop in two application contexts, which Spring keeps open at the same time. {@code @ElastickvTest}
 * overrides the directory, the port and the seeds of the profile {@code cluster}.
 */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "spring.profiles.active=cluster",
            "instance=1",
            "elastickv.request-timeout=60s",
            "shop.inventory-cron=-",
            "shop.inventory-pause=0s"
        })
@ElastickvTest
class ShopIT {

    private final Customer customer = new Customer();

    @Value("${local.server.port}")
    int port;

    @Test
    void aCustomerBuysWhatIsInStock() throws Exception {
        customer.call(port, "PUT /products/tea?name=Tea&priceCents=450");
        customer.call(port, "POST /stock/tea?items=1");
        customer.call(port, "POST /cart/tea");
        customer.call(port, "POST /cart/tea");
        assertThat(customer.send(port, "POST /cart/unknown").statusCode()).isEqualTo(404);
        assertThat(new Customer().call(port, "GET /cart")).isEqualTo("[]");

        assertThat(customer.call(port, "POST /checkout")).isEqualTo("{\"bought\":[\"tea\"],\"soldOut\":[\"tea\"]}");
        assertThat(customer.call(port, "GET /cart")).isEqualTo("[]");
    }

    @Test
    void aSearchIsCachedUntilTheCatalogChanges(@Autowired Catalog catalog, @Autowired ElastickvNode node) {
        Product mug = new Product("mug", "Red mug", 900);
        Product cup = new Product("cup", "Red cup", 700);
        catalog.save(mug);
        assertThat(catalog.search("red")).containsExactly(mug);

        node.map("products", Codecs.utf8(), Codecs.json(Product.class)).put("cup", cup);
        assertThat(catalog.search("red")).as("the cached result").containsExactly(mug);

        catalog.save(cup);
        assertThat(catalog.search("red")).containsExactly(cup, mug);
    }

    @Test
    void theInventoryIsSkippedWhileAnotherInstanceTakesIt(
            @Autowired Inventory inventory, @Autowired Warehouse warehouse, @Autowired LockProvider locks) {
        warehouse.add("jam", 5);
        SimpleLock otherInstance = locks.lock(
                        new LockConfiguration(Instant.now(), "inventory", Duration.ofHours(1), Duration.ZERO))
                .orElseThrow();
        inventory.take();
        assertThat(inventory.latest()).isEmpty();

        otherInstance.unlock();
        inventory.take();
        assertThat(inventory.latest()).contains(new Inventory.Report(warehouse.countAll(), "n0"));
    }

    @Test
    void anOperatorSeesMetricsAndTheStatusPage() throws Exception {
        customer.call(port, "GET /stock/tea");
        customer.call(port, "GET /products?text=anything");

        customer.call(port, "GET /actuator/metrics/elastickv.map.calls?tag=map:stock");
        customer.call(port, "GET /actuator/metrics/cache.gets?tag=cache:searches");
        assertThat(customer.call(port, "GET /actuator/elastickvstatus")).containsIgnoringCase("<!doctype html>");
        assertThat(customer.call(port, "GET /actuator/elastickvstatus/data"))
                .startsWith("{")
                .contains("n0");
    }

    @Nested
    @ElastickvTest(nodes = 3)
    class OnThreeNodes {

        @Autowired
        TestCluster cluster;

        @Value("${local.server.port}")
        int clusterPort;

        @Test
        void salesContinueWithoutOneNode() throws Exception {
            customer.call(clusterPort, "PUT /products/tea?name=Tea&priceCents=450");
            customer.call(clusterPort, "POST /stock/tea?items=10");
            customer.call(clusterPort, "POST /cart/tea");

            cluster.stop(2);
            customer.call(clusterPort, "POST /checkout");

            assertThat(new Warehouse(cluster.restart(2)).count("tea")).isEqualTo(9);
            assertThat(customer.call(clusterPort, "GET /products?text=red"))
                    .as("the other context's products")
                    .isEqualTo("[]");
        }

        @Test
        void anInstanceThatIsCutOffReportsItselfAsUnhealthyButAlive() throws Exception {
            cluster.cutOff(0);
            customer.awaitStatus(clusterPort, "GET /actuator/health", 503);
            customer.call(clusterPort, "GET /actuator/health/liveness");

            cluster.reconnect(0);
            customer.awaitStatus(clusterPort, "GET /actuator/health", 200);
        }
    }
}
