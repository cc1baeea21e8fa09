package io.elastickv.redis.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.redis.fake.FakeCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RetryTest {

    private static final Bytes KEY = Bytes.utf8("k");

    /**
     * Simulates a long shard outage, after which all queued operations have timed out by the time the first operation
     * completes.
     */
    @Test
    void anyNumberMayHaveWaitedForTooLong() throws Exception {
        try (FakeCluster cluster = FakeCluster.single()) {
            AsyncKeyValueStore store = cluster.node(0).asyncStore();
            Retry retry = new Retry(Duration.ofSeconds(1));
            CompletableFuture<Optional<Integer>> stuck = new CompletableFuture<>();
            CompletableFuture<Integer> first = retry.untilDone(store, KEY, () -> stuck);
            List<CompletableFuture<Integer>> waiting = new ArrayList<>();
            for (int i = 0; i < 100_000; i++) {
                waiting.add(retry.untilDone(store, KEY, () -> CompletableFuture.completedFuture(Optional.of(2))));
            }
            TimeUnit.MILLISECONDS.sleep(1_010);
            assertThat(waiting).noneMatch(CompletableFuture::isDone);
            stuck.complete(Optional.of(1));
            assertThat(first).isCompletedWithValue(1);
            assertThat(waiting).allMatch(CompletableFuture::isCompletedExceptionally);
            assertThat(retry.untilDone(store, KEY, () -> CompletableFuture.completedFuture(Optional.of(3))))
                    .isCompletedWithValue(3);
        }
    }

    @Test
    void callsForOneKeyTakeTurns() {
        try (FakeCluster cluster = FakeCluster.single()) {
            AsyncKeyValueStore store = cluster.node(0).asyncStore();
            Retry retry = new Retry(Duration.ofMinutes(1));
            List<CompletableFuture<Optional<Integer>>> attempts = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                CompletableFuture<Integer> unused = retry.untilDone(store, KEY, () -> {
                    attempts.add(new CompletableFuture<>());
                    return attempts.get(attempts.size() - 1);
                });
            }
            assertThat(attempts).hasSize(1);
            // The operation retries without giving up its place in the queue.
            attempts.get(0).complete(Optional.empty());
            assertThat(attempts).hasSize(2);
            attempts.get(1).completeExceptionally(new IllegalStateException());
            assertThat(attempts).hasSize(3);
            attempts.get(2).complete(Optional.of(1));
            assertThat(attempts).hasSize(4);
        }
    }
}
