package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.Expiry;
import io.elastickv.api.Grant;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests nodes whose wall clocks differ by hours. */
@Tag("ci")
final class ClockIT {

    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    void aKeySeenExpiredNeverComesBackWhateverTheClocksSay() {
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            int shard = cluster.shardOf(KEY);
            for (int fast = 0; fast < 3; fast++) {
                int slow = (fast + 1) % 3;
                int slower = (fast + 2) % 3;
                cluster.setClockOffset(fast, Duration.ofHours(fast + 1));
                cluster.setClockOffset(slow, Duration.ZERO);
                cluster.setClockOffset(slower, Duration.ofHours(-1));
                cluster.transferLeadership(shard, fast);
                // This lifetime is shorter than the differences between the clocks.
                cluster.store(slow).put(KEY, KEY, PutOptions.defaults().expireAfter(Duration.ofMinutes(10)));
                assertThat(cluster.store(slower).get(KEY)).isPresent();
                cluster.store(slow).put(KEY, KEY, PutOptions.defaults().expireAfter(Duration.ofMillis(150)));
                // Read through the node with the slowest clock. By that clock, the key would live for more than another
                // hour.
                Awaitility.await()
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> cluster.store(slower).get(KEY).isEmpty());
                for (int leader : new int[] {slower, slow, fast, slow}) {
                    cluster.transferLeadership(shard, leader);
                    for (int i = 0; i < 3; i++) {
                        assertThat(cluster.store(i).get(KEY))
                                .as("through %d, led by %d, written under %d", i, leader, fast)
                                .isEmpty();
                        assertThat(cluster.store(i).metadata(KEY)).isEmpty();
                    }
                    assertThat(cluster.store(leader)
                                    .compareAndSet(KEY, KEY, KEY)
                                    .applied())
                            .isFalse();
                    assertThat(cluster.store(leader).expire(KEY, Duration.ofHours(9)))
                            .isFalse();
                }
            }
        }
    }

    /**
     * Tests that a brief clock error does not expire keys early. In one case, only the leader's clock is wrong. In the
     * other case, the clocks of all nodes are wrong, as can happen to nodes in the same location.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void clocksThatAreWrongForAMomentEndNoLives(int wrong) {
        Duration tenMinutes = Duration.ofMinutes(10);
        try (LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady()) {
            cluster.transferLeadership(0, 0);
            cluster.store(0).put(KEY, KEY, PutOptions.defaults().expireAfter(tenMinutes));
            for (int i = 0; i < wrong; i++) {
                cluster.setClockOffset(i, Duration.ofHours(1));
            }
            cluster.store(0).put(Bytes.utf8("meanwhile"), KEY);
            assertThat(cluster.store(0).get(KEY)).isPresent();
            for (int i = 0; i < wrong; i++) {
                cluster.setClockOffset(i, Duration.ZERO);
            }

            Instant end = Instant.now().plus(tenMinutes);
            for (int i = 0; i < 60; i++) {
                Bytes key = Bytes.utf8("key" + i);
                cluster.store(0).put(key, KEY, PutOptions.defaults().expiry(Expiry.at(end)));
                assertThat(cluster.store(0).get(key)).isPresent();
            }
            cluster.store(0).put(KEY, KEY, PutOptions.defaults().expireAfter(tenMinutes));
            Instant expiry =
                    cluster.store(0).metadata(KEY).orElseThrow().expiresAt().orElseThrow();
            assertThat(expiry).isBetween(end, Instant.now().plus(tenMinutes).plusSeconds(1));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void locksAndTransactionsDoNotMindALeaderOrCallerWithAWrongClock(int hours) throws InterruptedException {
        List<Bytes> keys = List.of(Bytes.utf8("{a}"), Bytes.utf8("{b}")); // One key in each shard.
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            // Make the clock wrong before the node starts. A node that is already running would not trust a clock jump
            // immediately.
            cluster.stop(0);
            cluster.setClockOffset(0, Duration.ofHours(hours));
            cluster.restart(0);
            cluster.awaitReady();
            // The lease is long enough not to expire if the test machine stalls, but shorter than the clock error.
            Coordination holder = cluster.node(1).coordination();
            Grant first = holder.withLease(Duration.ofMinutes(10)).mutex("job").acquire();
            Grant brief = holder.withLease(Duration.ofSeconds(5)).mutex("brief").acquire();
            keys.forEach(key -> cluster.transferLeadership(cluster.shardOf(key), 0));

            DistributedSemaphore other = cluster.node(0).coordination().mutex("job");
            assertThat(other.tryAcquire(Duration.ofMillis(500))).isEmpty();
            for (int caller = 0; caller < 3; caller++) {
                Bytes value = Bytes.utf8("of " + caller);
                cluster.store(caller).transact(tx -> {
                    tx.require(first.fence());
                    keys.forEach(key -> tx.put(key, value));
                    return true;
                });
                assertThat(cluster.store(0).snapshot(keys).values())
                        .extracting(VersionedValue::value)
                        .containsExactly(value, value);
            }

            cluster.crash(1);
            DistributedSemaphore next = cluster.node(0).coordination().mutex("brief");
            assertThat(next.tryAcquire(Duration.ofSeconds(60))
                            .orElseThrow()
                            .fence()
                            .token())
                    .isGreaterThan(brief.fence().token());
        }
    }
}
