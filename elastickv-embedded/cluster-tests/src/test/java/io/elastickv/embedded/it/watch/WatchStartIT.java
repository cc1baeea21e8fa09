package io.elastickv.embedded.it.watch;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NearCache;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watches and near caches that are created before the cluster is available. */
@Timeout(120)
final class WatchStartIT {
    private static final class Mirror implements Consumer<Change<String, Long>> {
        final Map<String, Long> entries = new ConcurrentHashMap<>();
        final List<Change.Kind> kinds = new CopyOnWriteArrayList<>();

        @Override
        public void accept(Change<String, Long> change) {
            kinds.add(change.kind());
            if (change.kind() == Change.Kind.PUT) {
                entries.put(change.key(), change.value());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFirstNodeToStartCanCreateListenersAndNearCaches(boolean formedBefore) throws Exception {
        try (LocalCluster cluster =
                LocalCluster.builder().requestTimeout(PATIENCE).startAndAwaitReady()) {
            for (int i = 0; i < 3; i++) {
                cluster.stop(i);
                if (!formedBefore) {
                    cluster.wipe(i);
                }
            }
            DistributedMap<String, Long> map = numbers(cluster.restart(0), "early");
            NearCache<String, Long> cache = map.cached(10);
            List<Mirror> mirrors = List.of(new Mirror(), new Mirror());
            map.withTimeout(Duration.ofMillis(200)).watch().listen(mirrors.get(0));
            // This call would block beyond the test's timeout if each listener waited for the cluster.
            map.withTimeout(Duration.ofHours(1)).watch("k").listen(mirrors.get(1));

            cluster.restart(1);
            DistributedMap<String, Long> remote = numbers(cluster.restart(2), "early");
            remote.put("k", 1L);
            assertThat(cache.get("k")).contains(1L);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(mirrors).allSatisfy(mirror -> {
                        assertThat(mirror.entries).isEqualTo(Map.of("k", 1L));
                        assertThat(mirror.kinds).startsWith(Change.Kind.RESET).contains(Change.Kind.SYNCED);
                    }));

            cluster.awaitReady();
            BlockingQueue<Change<String, Long>> later = new LinkedBlockingQueue<>();
            map.watch().listen(later::add);
            remote.put("k", 2L);
            assertThat(later.poll(30, TimeUnit.SECONDS)).returns(2L, Change::value);
            await().atMost(PATIENCE).until(() -> cache.get("k").equals(Optional.of(2L)));
            // Only a cached read returns the same object twice.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(cache.get("k")).isSameAs(cache.get("k")));
        }
    }

    @Test
    void aListenerStartsWithoutAResetIfTheClusterFormsWithinTheTimeout() throws Exception {
        try (LocalCluster cluster =
                LocalCluster.builder().requestTimeout(PATIENCE).start()) {
            BlockingQueue<Change<String, Long>> changes = new LinkedBlockingQueue<>();
            numbers(cluster.node(0), "soon").watch().listen(changes::add);
            numbers(cluster.node(1), "soon").put("k", 1L);
            assertThat(changes.poll(30, TimeUnit.SECONDS)).returns(1L, Change::value);

            DistributedMap<String, Long> closed = numbers(cluster.node(2), "soon");
            cluster.stop(2);
            assertThatThrownBy(() -> closed.watch().listen(changes::add)).isInstanceOf(UnavailableException.class);
        }
    }
}
