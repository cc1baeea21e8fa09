package io.elastickv.embedded.internal.replicas.replica;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how often the evictor scans for expired keys. {@code ExpiryIT} tests that the keys are deleted. */
class EvictorTest {

    private static final long MILLI = 1_000_000;
    private static final int SHARDS = 2;

    private final LocalCluster cluster =
            LocalCluster.builder().nodes(1).shards(SHARDS).startAndAwaitReady();
    private final AtomicInteger looks = new AtomicInteger();
    private long now = Long.MAX_VALUE - 5 * MILLI; // the monotonic clock has an arbitrary origin
    private long shardNanos = 10 * MILLI;
    private final Evictor evictor = new Evictor(
            nodes(cluster).get(0).hosts().values(),
            look -> {
                looks.incrementAndGet();
                look.run();
            },
            () -> {
                // The evictor reads the clock once per shard, so advancing the clock on each read simulates the time
                // for scanning a shard.
                now += shardNanos;
                return 0;
            },
            () -> now);

    /** Gives each shard an expiring key, because the evictor skips the other shards. */
    @BeforeEach
    void writeExpiringKeys() {
        assertThat(scansAfter(0)).isZero();
        PutOptions expiring = PutOptions.defaults().expireAfter(Duration.ofHours(1));
        cluster.store(0).put(Bytes.utf8("a"), Bytes.utf8("in the upper shard"), expiring);
        cluster.store(0).put(Bytes.utf8("b"), Bytes.utf8("in the lower shard"), expiring);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private int scansAfter(long nanos) {
        now += nanos;
        int before = looks.get();
        evictor.poll();
        return looks.get() - before;
    }

    @Test
    void aScanIsFollowedByAProportionalPause() {
        assertThat(scansAfter(0)).isOne();
        long look = SHARDS * shardNanos;
        assertThat(scansAfter(19 * look - 1)).isZero();
        assertThat(scansAfter(1)).isOne();
    }

    @Test
    void thePauseIsCappedAfterTheProcessWasSuspended() {
        shardNanos = 60_000 * MILLI;
        assertThat(scansAfter(0)).isOne();
        assertThat(scansAfter(5_000 * MILLI - 1)).isZero();
        assertThat(scansAfter(1)).isOne();
    }
}
