package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeLoadInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ElasticWatchTest {

    private static NodeLoadInfo node(String name, double reads, double writes) {
        return new NodeLoadInfo(name, reads, writes, 0, 1, 1, 1, 0, 0);
    }

    @Test
    void aNodeThatHasLeftDoesNotCountAsOneThatServesNothing() {
        Map<String, Double> served = new TreeMap<>();
        ElasticWatch.add(served, List.of(node("n1", 3, 1), node("n2", 1, 1), node("n3", 0, 0)));
        ElasticWatch.add(served, List.of(node("n1", 2, 0), node("n2", 1, 0)));
        assertThat(served).containsExactlyInAnyOrderEntriesOf(Map.of("n1", 6.0, "n2", 3.0));
    }
}
