package io.elastickv.jgroupsraft.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;

/** Increments one counter from several threads, and also writes filler values that make the log grow. */
final class Incrementers implements AutoCloseable {

    private static final int THREADS = 6;
    private static final Bytes FILLER = Bytes.copyOf(new byte[1000]);

    private final KeyValueStore store;
    private final Bytes counter;
    private final Queue<Long> results = new ConcurrentLinkedQueue<>();
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private volatile boolean stopped;

    Incrementers(KeyValueStore store, String counter) {
        this.store = store.withTimeout(Duration.ofSeconds(60));
        this.counter = Bytes.utf8(counter);
        for (int i = 0; i < THREADS; i++) {
            threads.add(CompletableFuture.runAsync(this::run, task -> new Thread(task, "incrementer").start()));
        }
    }

    private void run() {
        while (!stopped) {
            long value = store.increment(counter, 1);
            results.add(value);
            store.put(Bytes.utf8("filler-" + value % 50), FILLER);
        }
    }

    /** Waits until the counter has been incremented {@code count} more times. */
    void awaitMore(int count) {
        int target = results.size() + count;
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    threads.forEach(thread -> thread.getNow(null));
                    return results.size() >= target;
                });
    }

    /** Stops the threads, and checks that each increment was applied exactly once. */
    @Override
    public void close() {
        stopped = true;
        threads.forEach(CompletableFuture::join);
        assertThat(results.stream().sorted().toList())
                .isEqualTo(LongStream.rangeClosed(1, results.size()).boxed().toList());
        assertThat(store.increment(counter, 0)).isEqualTo(results.size());
    }
}
