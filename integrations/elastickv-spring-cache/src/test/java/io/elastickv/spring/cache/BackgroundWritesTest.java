package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BackgroundWritesTest {
    private record Call(String text, CompletableFuture<Boolean> result) {}

    private static final long MAX_BYTES = 32 << 20;

    private final QueueBudget budget = new QueueBudget(MAX_BYTES);
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> reported = new LinkedBlockingQueue<>();
    private final CacheCounters counters = new CacheCounters();
    private final BackgroundWrites.Target target = new BackgroundWrites.Target() {
        @Override
        public CompletableFuture<?> putAsync(String key, Bytes value) {
            return record("put " + key + "=" + value.length());
        }

        @Override
        public CompletableFuture<?> removeAsync(String key) {
            return record("remove " + key);
        }

        @Override
        public CompletableFuture<?> clearAsync() {
            return record("clear");
        }

        @Override
        public void failed(String key) {
            reported.add(key);
        }
    };
    private final BackgroundWrites writes = new BackgroundWrites("c", target, counters, budget);

    private CompletableFuture<?> record(String text) {
        var call = new Call(text, new CompletableFuture<>());
        calls.add(call);
        return call.result;
    }

    private CompletableFuture<Boolean> onlyCall(String text) throws InterruptedException {
        Call call = calls.take();
        assertThat(call.text).isEqualTo(text);
        assertThat(calls).isEmpty();
        return call.result;
    }

    private static Bytes value(int length) {
        return Bytes.copyOf(new byte[length]);
    }

    @Test
    void theLastWriteOfAKeyIsReadAndAppliedLast() throws Exception {
        IntStream.rangeClosed(1, 3).forEach(length -> writes.write("k", value(length)));
        var applied = writes.applied("k");
        assertThat(writes.pending("k").value()).isEqualTo(value(3));
        assertThat(writes.pending("other")).isNull();

        onlyCall("put k=1").complete(true);
        assertThat(applied).isNotDone();
        onlyCall("put k=3").complete(true);

        applied.get();
        assertThat(writes.pending("k")).isNull();
    }

    @Test
    void aClearRunsAfterEarlierWritesAndBeforeLaterWrites() throws Exception {
        writes.write("a", value(1));
        writes.write("a", value(2));
        var replaced = writes.applied("a");
        writes.clear();
        writes.write("b", value(3));
        assertThat(writes.pending("a").value()).isNull();
        assertThat(writes.pending("other").value()).isNull();
        assertThat(writes.pending("b").value()).isEqualTo(value(3));

        onlyCall("put a=1").complete(true);
        assertThat(replaced).isNotDone();
        onlyCall("clear").complete(true);
        onlyCall("put b=3").complete(true);
        replaced.get();
    }

    @Test
    void aFailedPutLeavesTheRemovalOfThePreviousValueToTheTarget() throws Exception {
        writes.write("k", value(1));
        var applied = writes.applied("k");
        onlyCall("put k=1").completeExceptionally(new UnavailableException("There is no majority."));

        assertThatThrownBy(applied::get).hasCauseInstanceOf(UnavailableException.class);
        assertThat(reported).containsExactly("k");
        assertThat(writes.isIdle()).isTrue();
        assertThat(counters.skippedPuts.sum()).isOne();
    }

    @Test
    void aPutThatHasWaitedThroughAnOutageDoesNotRestoreItsValue() throws Exception {
        writes.write("k", null);
        writes.write("k", value(1));
        onlyCall("remove k").completeExceptionally(new UnavailableException("There is no majority."));
        assertThat(writes.pending("k").value()).isNull();

        onlyCall("remove k").complete(true);
        writes.write("k", value(2));
        onlyCall("put k=2").complete(true);
    }

    @Test
    void theCachesOfAManagerShareOneBudget() throws Exception {
        var other = new BackgroundWrites("other", target, counters, budget);
        Bytes large = value((int) (MAX_BYTES / 3));
        writes.write("a", large);
        var first = onlyCall("put a=" + large.length());
        other.write("b", large);
        onlyCall("remove b").complete(true);

        first.complete(true);
        other.write("c", large);
        onlyCall("put c=" + large.length()).complete(true);
    }

    @Test
    void aFullQueueDropsValuesAndThenBecomesOneClear() throws Exception {
        Bytes large = value((int) (MAX_BYTES / 3));
        writes.write("first", large);
        writes.write("second", large);
        assertThat(writes.pending("first").value()).isNotNull();
        assertThat(writes.pending("second").value()).isNull();

        String padding = "x".repeat(10_000);
        for (int i = 0; writes.pending("other") == null; i++) {
            assertThat((long) i * padding.length()).isLessThan(MAX_BYTES);
            writes.write(i + padding, null);
        }

        assertThat(calls).hasSize(BackgroundWrites.MAX_RUNNING);
        for (int i = 0; i < BackgroundWrites.MAX_RUNNING; i++) {
            calls.take().result.complete(true);
        }
        onlyCall("clear").complete(true);
        assertThat(writes.pending("other")).isNull();
    }

    @Test
    void anInterruptedCloseWaitsForTheWrites() throws Exception {
        writes.write("k", value(1));
        CompletableFuture<Boolean> put = onlyCall("put k=1");
        FutureTask<Boolean> close = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            writes.close(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
            return put.isDone() && Thread.interrupted();
        });
        Thread closer = new Thread(close);
        closer.start();
        await().until(() -> close.isDone() || closer.getState() == Thread.State.WAITING);
        put.complete(true);

        assertThat(close.get()).isTrue();
    }
}
