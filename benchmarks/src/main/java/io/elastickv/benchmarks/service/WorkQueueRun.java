package io.elastickv.benchmarks.service;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import io.elastickv.benchmarks.measure.Workload;
import java.util.List;

/**
 * Measures the work queue against plain puts. One queue operation consists of enqueuing a message, receiving a message
 * and acknowledging the received message. Both workloads keep the same number of operations in flight, spread over all
 * nodes.
 */
record WorkQueueRun(Turns turns, BenchmarkCluster cluster, int keyCount, int valueBytes) {
    private static final int IN_FLIGHT = 64;

    /** Returns the number of failed operations, plus one if messages are left in the queue. */
    long run() throws InterruptedException {
        System.out.println("A work queue, " + IN_FLIGHT + " operations in flight");
        Bytes value = Workload.value(0, valueBytes);
        Bytes[] keys = Workload.keys(keyCount);
        Series puts = series("plain puts", i -> cluster.node(i).asyncStore().put(keys[(int) (i % keys.length)], value));
        Series messages = series("enqueue, receive and acknowledge", i -> Workload.moveMessage(queue(i), value));
        turns.withWarmupTimes(2).measure(List.of(puts, messages));
        messages.printRatioTo(puts);
        long left = queue(0).counts().size();
        if (left > 0) {
            System.out.println("  FAILED: " + left + " messages are left in the queue");
        }
        return puts.failed() + messages.failed() + Long.signum(left);
    }

    private DistributedQueue<Bytes> queue(long index) {
        return cluster.node(index).queue("work", Codecs.bytes());
    }

    private static Series series(String name, ClosedLoop.Operation operation) {
        return new Series(name, () -> new ClosedLoop(operation, IN_FLIGHT));
    }
}
