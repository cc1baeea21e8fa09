package io.elastickv.bucket4j;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.LocalCluster;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.remote.RemoteBucketState;
import io.github.bucket4j.distributed.serialization.SerializationHandle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class Bucket4jIT {
    private static final BucketConfiguration TWENTY = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(20).refillIntervally(20, Duration.ofDays(1)))
            .build();

    private static LocalCluster cluster;
    private static List<ElastickvNode> nodes;

    @BeforeAll
    static void start() {
        // These tests move the clock forward. Use a one-node cluster, because such a cluster immediately accepts a
        // clock jump of less than a minute.
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(60))
                .startAndAwaitReady();
        nodes = List.of(cluster.node(0), cluster.startClient("client"));
        nodes.get(1).awaitReady(Duration.ofSeconds(60));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ElastickvProxyManager.Builder<String> on(int node) {
        return ElastickvProxyManager.builder(nodes.get(node), "buckets", Codecs.utf8());
    }

    /** Returns a strategy that never expires a bucket, and runs an action whenever a bucket is about to be written. */
    private static ExpirationAfterWriteStrategy onEachWrite(Runnable action) {
        return new ExpirationAfterWriteStrategy() {
            @Override
            public long calculateTimeToLiveMillis(RemoteBucketState state, long nowNanos) {
                action.run();
                return -1;
            }

            @Override
            public SerializationHandle<ExpirationAfterWriteStrategy> getSerializationHandle() {
                throw new UnsupportedOperationException("The strategy is never serialized.");
            }
        };
    }

    @Test
    void aCallThatWaitsBehindOthersTimesOutAndConsumesNothing() throws Exception {
        var writing = new CompletableFuture<Void>();
        var release = new CompletableFuture<Void>();
        var slow = on(0).expirationAfterWrite(onEachWrite(() -> {
                    writing.complete(null);
                    release.join();
                }))
                .build()
                .getProxy("slow", () -> TWENTY);
        var first = CompletableFuture.supplyAsync(() -> slow.tryConsume(1), task -> new Thread(task).start());
        try {
            writing.get(60, TimeUnit.SECONDS);
            var impatient = on(0).requestTimeout(Duration.ofMillis(100)).build();
            assertThatThrownBy(() -> impatient.getProxy("slow", () -> TWENTY).tryConsume(1))
                    .isInstanceOf(NotAppliedException.class);
        } finally {
            release.complete(null);
        }
        assertThat(first.join()).isTrue();
        assertThat(slow.getAvailableTokens()).isEqualTo(19);
    }

    @Test
    void blockingAndAsynchronousCallersOfTwoNodesGetEachTokenOnce() {
        var blocking = on(0).build().getProxy("shared", () -> TWENTY);
        var async = on(1).requestTimeout(Duration.ofSeconds(30))
                .build()
                .asAsync()
                .getProxy("shared", () -> CompletableFuture.completedFuture(TWENTY));
        var calls = IntStream.range(0, 15).mapToObj(i -> async.tryConsume(1)).toList();
        long taken = IntStream.range(0, 15).filter(i -> blocking.tryConsume(1)).count();
        assertThat(taken + calls.stream().filter(CompletableFuture::join).count())
                .isEqualTo(20);
    }

    @Test
    void concurrentCallsDoNotForceEachOtherToRetry() {
        AtomicInteger attempts = new AtomicInteger();
        var large = BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(1_000).refillIntervally(1, Duration.ofDays(1)))
                .build();
        var bucket = on(1).requestTimeout(Duration.ofSeconds(60))
                .expirationAfterWrite(onEachWrite(attempts::incrementAndGet))
                .build()
                .asAsync()
                .getProxy("busy", () -> CompletableFuture.completedFuture(large));
        bucket.tryConsume(1).join();

        var calls = IntStream.range(0, 100).mapToObj(i -> bucket.tryConsume(1)).toList();

        assertThat(calls).allMatch(CompletableFuture::join);
        assertThat(bucket.getAvailableTokens().join()).isEqualTo(899);
        // Competing compare-and-swap loops need up to 5,000 attempts.
        assertThat(attempts).hasValueLessThan(500);
    }

    @Test
    void aBucketStaysUntilItExpiresOrIsRemoved() {
        on(0).expirationAfterWrite(ExpirationAfterWriteStrategy.fixedTimeToLive(Duration.ofSeconds(30)))
                .build()
                .getProxy("brief", () -> TWENTY)
                .tryConsume(1);
        var other = on(1).build();
        other.getProxy("lasting", () -> TWENTY).tryConsume(1);
        assertThat(other.getProxyConfiguration("brief")).isPresent();
        cluster.advanceClocks(Duration.ofSeconds(31));
        assertThat(other.getProxyConfiguration("brief")).isEmpty();
        assertThat(other.getProxyConfiguration("lasting")).isPresent();
        other.asAsync().removeProxy("lasting").join();
        assertThat(other.getProxyConfiguration("lasting")).isEmpty();
    }
}
