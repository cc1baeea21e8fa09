package io.elastickv.embedded.internal.node.replica;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.raft.core.Role;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How often expired keys are looked for; that they are deleted, {@code ExpiryIT} shows. */
class EvictorTest {

    private static final long MILLI = 1_000_000;
    private static final int SHARDS = 2;

    private final LocalCluster cluster =
            LocalCluster.builder().nodes(1).shards(SHARDS).startAndAwaitReady();
    private final AtomicInteger looks = new AtomicInteger();
    private long now = Long.MAX_VALUE - 5 * MILLI; // the monotonic clock may be anywhere
    private long shardNanos = 10 * MILLI;
    private final Evictor evictor = new Evictor(
            nodes(cluster).get(0).hosts().values(),
            look -> {
                looks.incrementAndGet();
                look.run();
            },
            () -> {
                now += shardNanos; // asked once for each shard: so long the look at it takes
                return 0;
            },
            () -> now);

    /** The catalog has no leader yet when the shards are ready, and what is not led here is not looked at. */
    @BeforeEach
    void awaitLeaders() {
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(nodes(cluster).get(0).hosts().values())
                        .hasSize(SHARDS + 1)
                        .allMatch(host -> host.group().status().role() == Role.LEADER));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private int looksAfter(long nanos) {
        now += nanos;
        int before = looks.get();
        evictor.poll();
        return looks.get() - before;
    }

    @Test
    void aLookIsFollowedByAPauseInProportion() {
        assertThat(looksAfter(0)).isOne();
        long look = (SHARDS + 1) * shardNanos; // and the catalog
        assertThat(looksAfter(19 * look - 1)).isZero();
        assertThat(looksAfter(1)).isOne();
    }

    @Test
    void aProcessThatStoodStillDoesNotRestForLong() {
        shardNanos = 60_000 * MILLI;
        assertThat(looksAfter(0)).isOne();
        assertThat(looksAfter(5_000 * MILLI - 1)).isZero();
        assertThat(looksAfter(1)).isOne();
    }
}
