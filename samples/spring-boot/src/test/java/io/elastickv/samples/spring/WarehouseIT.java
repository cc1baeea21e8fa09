package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.junit.ElastickvExtension;
import io.elastickv.junit.TestCluster;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a class without Spring. */
class WarehouseIT {

    @RegisterExtension
    static final ElastickvExtension ELASTICKV = new ElastickvExtension(
            TestCluster.builder().customize(node -> node.requestTimeout(Duration.ofSeconds(60))));

    @Test
    void theLastItemIsSoldOnlyOnce(ElastickvNode node) {
        Warehouse warehouse = new Warehouse(node);
        warehouse.add("tea", 3);

        assertThat(IntStream.range(0, 8).parallel().filter(buyer -> warehouse.take("tea")))
                .hasSize(3);
        assertThat(warehouse.count("tea")).isZero();
    }
}
