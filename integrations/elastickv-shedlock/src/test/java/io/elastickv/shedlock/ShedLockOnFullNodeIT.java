package io.elastickv.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.Ballast;
import java.time.Duration;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Test;

class ShedLockOnFullNodeIT {
    @Test
    void locksAreExtendedAndReleased() {
        try (var cluster = Ballast.smallCluster(1)) {
            var provider = new ElastickvLockProvider(cluster.node(0));
            var plain = provider.lock(forAnHour("plain", Duration.ZERO)).orElseThrow();
            var lingering = provider.lock(forAnHour("lingering", Duration.ofSeconds(50)))
                    .orElseThrow();
            Ballast.fill(cluster);

            lingering.unlock();
            plain.extend(Duration.ofHours(2), Duration.ZERO).orElseThrow().unlock();

            var locks = cluster.node(0).map("shedlock", Codecs.utf8(), Codecs.utf8());
            assertThat(locks.asMap()).containsOnlyKeys("lingering");
            cluster.advanceClocks(Duration.ofSeconds(51));
            await().until(() -> !locks.containsKey("lingering"));
        }
    }

    private static LockConfiguration forAnHour(String name, Duration atLeast) {
        return new LockConfiguration(ClockProvider.now(), name, Duration.ofHours(1), atLeast);
    }
}
