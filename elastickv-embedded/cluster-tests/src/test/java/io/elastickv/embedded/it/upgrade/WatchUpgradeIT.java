package io.elastickv.embedded.it.upgrade;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests watches while cluster version 2 is active, and across the activation of version 3. */
@Timeout(120)
final class WatchUpgradeIT {

    @Test
    void aCursorSurvivesTheUpgradeAndPreviousValuesWaitForIt() {
        AtomicInteger version = new AtomicInteger(ClusterVersion.SECOND);
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.maxClusterVersion(version.get()))
                .startAndAwaitReady()) {
            DistributedMap<String, Long> before = numbers(cluster.node(0), "m");
            WatchCursor start = before.watch().now();
            before.put("k", 1L);
            assertThatExceptionOfType(UnavailableException.class)
                    .isThrownBy(
                            before.withTimeout(Duration.ofMillis(200)).watch().withPreviousValues()::now)
                    .withMessageContaining("cluster version 3");

            cluster.stop(0);
            version.set(ClusterVersion.THIRD);
            // Make the watch switch to the storage format of cluster version 3, which packs several changes into one
            // entry. The switch happens when the subscriber renews the watch's registration. A renewal is due after one
            // minute, so advance the clocks by more than that.
            cluster.advanceClocks(Duration.ofSeconds(90));
            cluster.restart(0).awaitReady(PATIENCE);
            DistributedMap<String, Long> after = numbers(cluster.node(0), "m");
            after.watch().withPreviousValues().now();
            List<Change<String, Long>> events = new CopyOnWriteArrayList<>();
            after.watch().now();
            after.put("k", 2L);
            try (Watch.Registration ignored = after.watch().from(start).listen(events::add)) {
                await().atMost(PATIENCE).until(() -> events.size() >= 2);
            }

            assertThat(events).map(Change::value).containsExactly(1L, 2L);
        }
    }
}
