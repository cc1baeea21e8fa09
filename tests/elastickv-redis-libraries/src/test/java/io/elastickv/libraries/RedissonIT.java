package io.elastickv.libraries;

import static io.elastickv.libraries.RedisCluster.NODES;
import static io.elastickv.libraries.RedisCluster.PATIENCE;
import static io.elastickv.libraries.RedisCluster.concurrently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.redisson.Redisson;
import org.redisson.api.RBucket;
import org.redisson.api.RLock;
import org.redisson.api.RMapCache;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.api.map.event.EntryCreatedListener;
import org.redisson.config.Config;

/** Tests Redisson, with one client on each node. */
@ExtendWith(RedisCluster.Shared.class)
final class RedissonIT {
    private static final List<RedissonClient> clients = new ArrayList<>();

    @BeforeAll
    static void connect(RedisCluster cluster) {
        for (int node = 0; node < NODES; node++) {
            Config config = new Config();
            // Only the timeouts differ from the defaults, because the tests must also pass on an overloaded machine.
            int millis = (int) PATIENCE.toMillis();
            config.useSingleServer()
                    .setAddress(cluster.url(node))
                    .setTimeout(millis)
                    .setConnectTimeout(millis)
                    .setSubscriptionTimeout(millis);
            clients.add(Redisson.create(config));
        }
    }

    @AfterAll
    static void disconnect() {
        clients.forEach(client -> client.shutdown(0, PATIENCE.toSeconds(), TimeUnit.SECONDS));
    }

    @Test
    void hyperLogLogsAreMergedAndCounted() {
        clients.get(0).getHyperLogLog("redisson:monday").addAll(List.of("a", "b", "c"));
        clients.get(1).getHyperLogLog("redisson:tuesday").addAll(List.of("c", "d"));
        clients.get(2).getHyperLogLog("redisson:week").mergeWith("redisson:monday", "redisson:tuesday");

        assertThat(clients.get(0).getHyperLogLog("redisson:week").count()).isEqualTo(4);
    }

    @Test
    void aLockProtectsACounter() throws Exception {
        clients.get(0).getBucket("redisson:counter").set(0);

        concurrently(45, node -> {
            RLock lock = clients.get(node).getLock("redisson:lock");
            RBucket<Integer> counter = clients.get(node).getBucket("redisson:counter");
            lock.lock();
            try {
                assertThat(clients.get((node + 1) % NODES)
                                .getLock("redisson:lock")
                                .tryLock())
                        .isFalse();
                counter.set(counter.get() + 1);
                return lock.getHoldCount();
            } finally {
                lock.unlock();
            }
        });

        assertThat(clients.get(1).getBucket("redisson:counter").get()).isEqualTo(45);
        assertThat(clients.get(2).getLock("redisson:lock").isLocked()).isFalse();
    }

    private static RMapCache<String, Integer> cache(int node) {
        return clients.get(node).getMapCache("redisson:cache");
    }

    @Test
    void aMapCacheHasOneWinnerAndExpiresEntries() throws Exception {
        Set<String> created = ConcurrentHashMap.newKeySet();
        cache(2).addListener((EntryCreatedListener<String, Integer>) event -> created.add(event.getKey()));

        List<Integer> previous = concurrently(45, node -> cache(node).putIfAbsent("lasting", node, 1, TimeUnit.DAYS));
        cache(0).put("brief", 1, 200, TimeUnit.MILLISECONDS);

        assertThat(previous).filteredOn(Objects::isNull).hasSize(1);
        int winner = previous.indexOf(null) % NODES;
        assertThat(previous).containsOnly(null, winner);
        await().atMost(PATIENCE).until(() -> cache(1).get("brief") == null);
        assertThat(cache(1).readAllMap()).hasSize(1).containsEntry("lasting", winner);
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(created).containsOnly("lasting", "brief"));
    }

    @Test
    void aRateLimiterGrantsExactlyItsRate() throws Exception {
        clients.get(0).getRateLimiter("redisson:rate").trySetRate(RateType.OVERALL, 50, Duration.ofDays(1));

        List<Boolean> granted = concurrently(
                90, node -> clients.get(node).getRateLimiter("redisson:rate").tryAcquire());

        assertThat(granted).filteredOn(Boolean::booleanValue).hasSize(50);
        assertThat(clients.get(1).getRateLimiter("redisson:rate").availablePermits())
                .isZero();
    }
}
