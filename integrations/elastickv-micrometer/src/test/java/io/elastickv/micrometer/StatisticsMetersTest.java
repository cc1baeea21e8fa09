package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeStatistics;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StatisticsMetersTest {

    private final Map<String, Object> results = new HashMap<>();

    /** A field, because the meters hold only a weak reference. */
    private final NodeStatistics statistics = (NodeStatistics) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {NodeStatistics.class},
            (proxy, method, arguments) -> results.get(method.getName()));

    @Test
    void theMetersOfTheMeetingPlaceFollowTheStatistics() {
        MeterRegistry registry = new SimpleMeterRegistry();
        StatisticsMeters.bind(statistics, registry, Tags.of("node", "n0"));
        TimeGauge age = registry.get("elastickv.backup.age").tag("node", "n0").timeGauge();
        Gauge losses =
                registry.get("elastickv.losses.accepted").tag("node", "n0").gauge();

        results.putAll(Map.of("backupAge", Optional.empty(), "acceptedLosses", 0L));
        assertThat(age.value()).isNaN();
        assertThat(losses.value()).isZero();

        results.putAll(Map.of("backupAge", Optional.of(Duration.ofMinutes(2)), "acceptedLosses", 3L));
        assertThat(age.value(TimeUnit.SECONDS)).isEqualTo(120);
        assertThat(losses.value()).isEqualTo(3);
    }

    @Test
    void theShippingLagHasAValueOnlyWhileTheLogIsShipped() {
        MeterRegistry registry = new SimpleMeterRegistry();
        StatisticsMeters.bind(statistics, registry, Tags.of("node", "n0"));
        TimeGauge lag = registry.get("elastickv.shipping.lag").tag("node", "n0").timeGauge();

        results.put("shippingLag", Optional.empty());
        assertThat(lag.value()).isNaN();

        results.put("shippingLag", Optional.of(Duration.ofMillis(1_500)));
        assertThat(lag.value(TimeUnit.SECONDS)).isEqualTo(1.5);
    }

    @Test
    void theLastVerificationOfTheLogIsATimestamp() {
        MeterRegistry registry = new SimpleMeterRegistry();
        StatisticsMeters.bind(statistics, registry, Tags.empty());
        TimeGauge verified = registry.get("elastickv.shipping.verified.time").timeGauge();

        results.put("lastLogVerification", Optional.empty());
        assertThat(verified.value()).isNaN();

        results.put("lastLogVerification", Optional.of(Instant.ofEpochSecond(1_800_000_000)));
        assertThat(verified.value(TimeUnit.SECONDS)).isEqualTo(1_800_000_000);
    }

    @Test
    void eachAccountOfTheHeapHasAGauge() {
        MeterRegistry registry = new SimpleMeterRegistry();
        StatisticsMeters.bind(statistics, registry, Tags.empty());

        results.put("heapAccounts", Map.of("free", 42L));
        assertThat(registry.get("elastickv.heap").tag("account", "free").gauge().value())
                .isEqualTo(42);
    }

    @Test
    void leaseReadsHaveACounter() {
        MeterRegistry registry = new SimpleMeterRegistry();
        StatisticsMeters.bind(statistics, registry, Tags.empty());

        results.put("leaseReads", 7L);
        assertThat(registry.get("elastickv.lease.reads").functionCounter().count())
                .isEqualTo(7);
    }
}
