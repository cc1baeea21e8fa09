package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ClusterView;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.benchmarks.measure.Load;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Records a {@link Timeline} by taking one sample per second in the background. The recorder reads only the state of
 * the local node, so it sends no requests to the cluster. Thread-safe.
 */
final class TimelineRecorder {

    private final ClusterView view;
    private final Load load;
    private final Instant start = Instant.now();
    private final long startNanos = System.nanoTime();
    private final List<Timeline.Sample> samples = new ArrayList<>();
    private final Map<Instant, String> marks = new TreeMap<>();
    // The cluster forgets old operations and merged shards, so the recorder collects them with every sample.
    private final Map<Long, OperationInfo> operations = new TreeMap<>();
    private final Map<Integer, ShardInfo> shards = new HashMap<>();
    private boolean finished;

    /** Starts recording. Placement operations that have already ended are ignored. */
    TimelineRecorder(ClusterView view, Load load) {
        this.view = view;
        this.load = load;
        sampleEverySecond(0);
    }

    /** Marks the current time, and returns that time in seconds since the start. */
    synchronized double mark(String label) {
        marks.put(Instant.now(), label);
        return seconds();
    }

    /** Stops recording and returns the result. */
    synchronized Timeline finish(String title) {
        finished = true;
        sample(seconds());
        return new Timeline(title, start, List.copyOf(samples), List.copyOf(operations.values()), new TreeMap<>(marks));
    }

    /** Returns the IDs of the shards that owned some of the given slots when the recorder first saw them. */
    synchronized Set<Integer> shardsIn(SlotRange slots) {
        return shards.values().stream()
                .filter(shard -> shard.slots().stream()
                        .anyMatch(own -> own.first() <= slots.last() && slots.first() <= own.last()))
                .map(ShardInfo::id)
                .collect(Collectors.toSet());
    }

    private synchronized void sampleEverySecond(int second) {
        if (!finished) {
            sample(second == 0 ? 0 : seconds());
            long delayNanos = startNanos + TimeUnit.SECONDS.toNanos(second + 1L) - System.nanoTime();
            CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(() -> sampleEverySecond(second + 1));
        }
    }

    private void sample(double now) {
        samples.add(new Timeline.Sample(now, load.succeeded()));
        view.shards().forEach(shard -> shards.putIfAbsent(shard.id(), shard));
        for (OperationInfo operation : view.operations()) {
            if (operations.containsKey(operation.id())
                    || operation.ended().map(start::isBefore).orElse(true)) {
                operations.put(operation.id(), operation);
            }
        }
    }

    private double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
