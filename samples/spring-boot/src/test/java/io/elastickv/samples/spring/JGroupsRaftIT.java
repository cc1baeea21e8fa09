package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.jgroupsraft.JGroupsRaft;
import io.elastickv.junit.TestCluster;
import io.elastickv.spring.ElastickvCustomizer;
import io.elastickv.spring.test.ElastickvTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;

/** Runs the unchanged shop on the jgroups-raft engine. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"elastickv.request-timeout=60s", "shop.inventory-cron=-"})
@ElastickvTest(names = {"a", "b", "c"})
class JGroupsRaftIT {

    @TestConfiguration
    static class Engine {
        @Bean
        ElastickvCustomizer jgroupsRaft() {
            return builder -> builder.replication(JGroupsRaft.members("a", "b", "c"));
        }
    }

    private final Customer customer = new Customer();

    /**
     * An HTTP client without a session. Its requests need no session lookup and therefore do not depend on the store.
     */
    private final Customer operator = new Customer();

    @Value("${local.server.port}")
    int port;

    @Autowired
    TestCluster cluster;

    @Test
    void theShopSellsWithoutOneNodeAndReportsItsHealth() throws Exception {
        assertThat(cluster.node(0).cluster().shards())
                .as("the built-in engine would have eight shards")
                .hasSize(1);
        operator.awaitStatus(port, "GET /actuator/health/readiness", 200);
        customer.call(port, "PUT /products/tea?name=Tea&priceCents=450");
        customer.call(port, "POST /stock/tea?items=10");
        customer.call(port, "POST /cart/tea");

        cluster.stop(2);
        assertThat(customer.call(port, "GET /products?text=tea")).contains("450");
        customer.call(port, "POST /checkout");
        assertThat(new Warehouse(cluster.restart(2)).count("tea")).isEqualTo(9);
        operator.call(port, "GET /actuator/elastickv");
        operator.call(port, "GET /actuator/metrics/elastickv.log.syncs");

        cluster.cutOff(0);
        operator.awaitStatus(port, "GET /actuator/health", 503);
        operator.call(port, "GET /actuator/health/liveness");
        cluster.reconnect(0);
        operator.awaitStatus(port, "GET /actuator/health", 200);
    }

    @Test
    @Tag("extended")
    void theStarterRunsTheEngineWithoutTheTestAnnotation(@TempDir Path directory) throws Exception {
        List<Integer> ports = FreePorts.choose(2);
        String seeds = "127.0.0.1:" + ports.get(0) + ",127.0.0.1:" + ports.get(1);
        ElastickvCustomizer engine = builder -> builder.replication(JGroupsRaft.members("a", "b"));
        try (var shop = new SpringApplicationBuilder(ShopApplication.class)
                .initializers(context -> context.getBeanFactory().registerSingleton("engine", engine))
                .run(
                        "--server.port=0",
                        "--shop.inventory-cron=-",
                        "--elastickv.name=a",
                        "--elastickv.request-timeout=60s",
                        "--elastickv.port=" + ports.get(0),
                        "--elastickv.seeds=" + seeds,
                        "--elastickv.data-directory=" + directory.resolve("a"))) {
            int shopPort = shop.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
            operator.call(shopPort, "GET /actuator/health/liveness");
            assertThat(operator.send(shopPort, "GET /actuator/health/readiness").statusCode())
                    .isEqualTo(503);

            Elastickv other = Elastickv.builder()
                    .name("b")
                    .port(ports.get(1))
                    .seeds(seeds)
                    .requestTimeout(Customer.PATIENCE);
            engine.customize(other);
            try (ElastickvNode b = other.dataDirectory(directory.resolve("b")).start()) {
                operator.awaitStatus(shopPort, "GET /actuator/health/readiness", 200);
                operator.call(shopPort, "POST /stock/tea?items=2");
                assertThat(new Warehouse(b).count("tea")).isEqualTo(2);
            }
        }
    }
}
