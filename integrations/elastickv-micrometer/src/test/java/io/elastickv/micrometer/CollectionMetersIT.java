package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CollectionMetersIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final MeterRegistry meters = new SimpleMeterRegistry();

    private List<Double> values(String meter, String... tags) {
        return meters.find("elastickv." + meter).tags(tags).gauges().stream()
                .map(Gauge::value)
                .toList();
    }

    @Test
    void theFirstHundredCollectionsOfEachKindHaveMeters() {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady()) {
            ElastickvNode node = cluster.node(0);
            IntStream.range(100, 201)
                    .mapToObj(i -> node.queue("q" + i, Codecs.utf8()).enqueueAsync("a"))
                    .toList()
                    .forEach(CompletableFuture::join);
            node.queue("q100", Codecs.utf8()).enqueue("b", Duration.ofHours(1));
            Watch.Registration subscription = node.topic("news", Codecs.utf8()).subscribe(message -> {});
            new ElastickvMetrics(node)
                    .withCollectionInterval(Duration.ofMillis(1))
                    .bindTo(meters);

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(values("queue.messages", "state", "ready"))
                        .hasSize(100)
                        .containsOnly(1.0);
                assertThat(values("queue.messages", "name", "q100", "state", "delayed"))
                        .containsExactly(1.0);
                assertThat(values("topic.subscribers", "name", "news")).containsExactly(1.0);
            });
            subscription.close();
            node.queue("q100", Codecs.utf8()).clear();
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(values("queue.messages", "name", "q100")).isEmpty();
                assertThat(values("queue.messages", "name", "q200")).hasSize(4);
                assertThat(values("topic.subscribers")).isEmpty();
            });
        }
    }
}
