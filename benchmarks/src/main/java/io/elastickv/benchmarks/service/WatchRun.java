package io.elastickv.benchmarks.service;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Watch;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import io.elastickv.benchmarks.measure.Workload;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** Compares puts on keys that one watcher observes with puts on other keys. */
record WatchRun(Turns turns, BenchmarkCluster cluster, int keyCount, int valueBytes, int outstanding) {
    private static final long CATCH_UP_SECONDS = 10;

    /** Runs the benchmark and returns the number of failed puts. Missing events count as one more failure. */
    long run() throws InterruptedException {
        System.out.println("Watched puts, " + outstanding + " in flight");
        LongAdder events = new LongAdder();
        LongAdder resets = new LongAdder();
        Series watched = puts("watched puts", "watch:");
        Series plain = puts("plain puts", "plain:");
        try (Watch.Registration ignored = cluster.node(0)
                .watchPrefix(Bytes.utf8("watch:"))
                .listen(change -> (change.kind() == Change.Kind.RESET ? resets : events).increment())) {
            turns.withWarmupTimes(2).measure(List.of(watched, plain));
            long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(CATCH_UP_SECONDS);
            while (events.sum() < watched.succeeded() && resets.sum() == 0 && System.nanoTime() - deadlineNanos < 0) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
        }
        watched.printRatioTo(plain);
        // A reset tells the watcher that it fell behind and has missed events.
        boolean complete = events.sum() >= watched.succeeded() || resets.sum() > 0;
        System.out.println("  " + (complete ? "" : "FAILED: ") + "the watcher received " + events + " events for "
                + watched.succeeded() + " puts and was reset " + resets + " times");
        return watched.failed() + plain.failed() + (complete ? 0 : 1);
    }

    private Series puts(String name, String prefix) {
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Stream.of(Workload.keys(keyCount))
                .map(key -> Bytes.utf8(prefix + key.toUtf8()))
                .toArray(Bytes[]::new);
        return new Series(
                name,
                () -> new ClosedLoop(
                        i -> cluster.node(i).asyncStore().put(Workload.pick(keys, i), value), outstanding));
    }
}
