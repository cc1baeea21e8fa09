package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LocalCluster;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MicrometerIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private final MeterRegistry meters = new SimpleMeterRegistry();

    private double gauge(String name) {
        return meters.get("elastickv." + name).gauges().stream()
                .mapToDouble(Gauge::value)
                .sum();
    }

    private long calls(String operation, String outcome) {
        return meters.get("elastickv.calls")
                .tags("operation", operation, "outcome", outcome)
                .timer()
                .count();
    }

    @Test
    void metersFollowTheNodeAndItsCluster() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(4)
                .customize((i, builder) -> builder.machine("m" + i))
                .startAndAwaitReady()) {
            new ElastickvMetrics(cluster.node(0)).bindTo(meters);
            new ElastickvMetrics(cluster.node(1)).bindTo(meters);
            FunctionCounter bytes =
                    meters.get("elastickv.log.bytes").tag("node", "n0").functionCounter();
            double before = bytes.count();
            cluster.store(0).put(KEY, Bytes.copyOf(new byte[100_000]));
            await().until(() -> bytes.count() > before + 100_000);
            assertThat(gauge("replicas")).isEqualTo(8);
            await().until(() -> gauge("loss.survivable") == 2);
            await().atMost(Duration.ofSeconds(30)).until(() -> gauge("healthy") == 2);
            assertThat(meters.get("elastickv.loss.survivable")
                            .tag("domain", "zone")
                            .gauges())
                    .map(Gauge::value)
                    .containsOnly(0.0);

            cluster.transferLeadership(cluster.shardOf(KEY), 2);
            FunctionCounter retries =
                    meters.get("elastickv.retries").tag("node", "n0").functionCounter();
            double retriedBefore = retries.count();
            cluster.crash(2);
            cluster.store(0).withTimeout(Duration.ofSeconds(20)).put(KEY, KEY);
            assertThat(retries.count()).isGreaterThan(retriedBefore);
            await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                assertThat(gauge("members.unreachable")).isEqualTo(2);
                assertThat(gauge("leaders")).isEqualTo(4);
                assertThat(gauge("loss.survivable")).isZero();
                assertThat(gauge("healthy")).isZero();
            });
        }
    }

    @Test
    void noMeterNamesANodeThatHasLeft() {
        try (LocalCluster cluster =
                LocalCluster.builder().nodes(4).shards(4).drivesPlacement().startAndAwaitReady()) {
            for (int i = 0; i < 3; i++) {
                new ElastickvMetrics(cluster.node(i)).bindTo(meters);
            }
            await().atMost(Duration.ofSeconds(30)).until(() -> tagValues().contains("n3"));

            cluster.node(0).admin().drainNode("n3", Duration.ofSeconds(60));

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(tagValues()).contains("n0").doesNotContain("n3"));
        }
    }

    private List<String> tagValues() {
        return meters.getMeters().stream()
                .flatMap(meter -> meter.getId().getTags().stream())
                .map(Tag::getValue)
                .toList();
    }

    @Test
    void callsAreObservedThroughAllViewsAndEndAsBefore() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).startAndAwaitReady()) {
            KeyValueStore store = ObservedStores.observe(cluster.store(0), registry);
            store.put(KEY, KEY);
            store.withTimeout(Duration.ofSeconds(9)).async().put(KEY, KEY).join();
            assertThat(calls("put", "ok")).isEqualTo(2);

            assertThatThrownBy(() -> store.increment(KEY, 1)).isInstanceOf(InvalidRequestException.class);
            assertThat(store.async()
                            .increment(KEY, 1)
                            .handle((value, failure) -> failure)
                            .join())
                    .isInstanceOf(InvalidRequestException.class);
            assertThat(calls("increment", "not_applied")).isEqualTo(2);

            assertThat(store.slot(KeySlot.of(KEY)).size()).isEqualTo(1);
            assertThat(calls("slot.size", "ok")).isEqualTo(1);
            assertThat(store.keys()).containsExactly(KEY);
            assertThat(calls("scan", "ok")).isPositive();
            Bytes tagged = Bytes.utf8("{p}1");
            store.put(tagged, KEY);
            KeyRange<Bytes, VersionedValue> range = store.partition(Bytes.utf8("{p}"));
            assertThat(range).hasSize(1);
            assertThat(range.from(tagged).async().count().join()).isOne();
            assertThat(calls("range.count", "ok")).isEqualTo(1);
            store.clear();
            assertThat(calls("clear", "ok")).isEqualTo(1);
        }
    }
}
