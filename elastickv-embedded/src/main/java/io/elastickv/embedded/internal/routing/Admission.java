package io.elastickv.embedded.internal.routing;

import io.elastickv.api.CallMetrics;
import io.elastickv.api.OverloadedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Bounds what the callers of this node may have under way, by count and by bytes. Patient operations wait for room,
 * large ones in a line of their own: there may be room for a read for as long as there is none for them. Thread-safe.
 */
final class Admission {

    private static final Duration RETRY_AFTER = Duration.ofMillis(10);
    private static final int LARGE_BYTES = 64 << 10;

    /**
     * So many patient operations are under way at once; the others come to it as these end. That is enough to keep all
     * shards busy, and each ends soon after it has begun: who waits in vain knows that nothing has happened.
     */
    private static final int MAX_PATIENT = 4096;

    private record Waiting(ShardOperation operation, int bytes, Runnable start) {}

    private final int maxOperations;
    private final long maxBytes;
    private final AtomicInteger operations = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder begun = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final AtomicInteger patientOperations = new AtomicInteger();
    private final ByteBound sending = new ByteBound(MemoryLimits.HERE.sendingBytes());

    private final Queue<Waiting> waiting = new ConcurrentLinkedQueue<>();
    private final Queue<Waiting> waitingLarge = new ConcurrentLinkedQueue<>();
    /** How often somebody wanted to admit some; whoever makes it 1 does it, for all who come meanwhile. */
    private final AtomicInteger wanted = new AtomicInteger();

    Admission(int maxOperations, long maxBytes) {
        this.maxOperations = maxOperations;
        this.maxBytes = maxBytes;
    }

    /**
     * Admits {@code operation} if there is room, and nobody waits for it already who is as patient. Large ones pass
     * nobody, or those who are refused and come again would leave no room to those who wait.
     */
    boolean take(ShardOperation operation, int operationBytes) {
        boolean passes = operationBytes < LARGE_BYTES && !operation.patient;
        return (passes || lineOf(operationBytes).isEmpty()) && fits(operation, operationBytes);
    }

    private Queue<Waiting> lineOf(int operationBytes) {
        return operationBytes < LARGE_BYTES ? waiting : waitingLarge;
    }

    private boolean fits(ShardOperation operation, int operationBytes) {
        if (operation.patient && patientOperations.incrementAndGet() > MAX_PATIENT) {
            patientOperations.decrementAndGet();
            return false;
        }
        int count = operations.incrementAndGet();
        long total = bytes.addAndGet(operationBytes);
        // However large an operation is, it is admitted once the others hold no more than half of the room.
        if (count > 1 && (count > maxOperations || total > Math.max(maxBytes, operationBytes + maxBytes / 2))) {
            operations.decrementAndGet();
            bytes.addAndGet(-operationBytes);
            if (operation.patient) {
                patientOperations.decrementAndGet();
            }
            return false;
        }
        operation.admittedBytes = operationBytes;
        return true;
    }

    /** Why there was no room. */
    OverloadedException refusal() {
        return new OverloadedException(
                "this node has " + operations + " operations (" + bytes + " bytes) in flight, and its limits are "
                        + maxOperations + " operations and " + maxBytes
                        + " bytes; retry later, or start fewer operations at a time",
                RETRY_AFTER);
    }

    /**
     * Admits {@code operation}, for which there was no room, as soon as there is, in turn; then {@code start} is run.
     */
    void await(ShardOperation operation, int operationBytes, Runnable start) {
        lineOf(operationBytes).add(new Waiting(operation, operationBytes, start));
        admitWaiting(); // there may be room by now, and nobody else who would see that
    }

    private void admitWaiting() {
        // What is started may end at once, which must not nest thousands deep.
        if ((waiting.isEmpty() && waitingLarge.isEmpty()) || wanted.getAndIncrement() > 0) {
            return;
        }
        int seen = 1;
        while (seen > 0) {
            Waiting next = nextAdmitted();
            while (next != null) {
                next.start.run();
                next = nextAdmitted();
            }
            seen = wanted.addAndGet(-seen);
        }
    }

    private synchronized @Nullable Waiting nextAdmitted() {
        Waiting small = waiting.peek();
        Waiting large = waitingLarge.peek();
        boolean largeFirst =
                small != null && large != null && large.operation.startNanos - small.operation.startNanos < 0;
        Waiting next = firstAdmitted(largeFirst ? waitingLarge : waiting);
        return next != null ? next : firstAdmitted(largeFirst ? waiting : waitingLarge);
    }

    private @Nullable Waiting firstAdmitted(Queue<Waiting> line) {
        Waiting next = line.peek();
        return next == null || !fits(next.operation, next.bytes) ? null : line.poll();
    }

    /**
     * Refuses those that have waited until their deadline, and lets those go on that waited behind them. Also one that
     * found no room while another, which was refused then, was being counted: nobody may end later who would see to it.
     */
    void expire(long nowNanos) {
        List<Waiting> late = new ArrayList<>();
        synchronized (this) {
            for (Queue<Waiting> line : List.of(waiting, waitingLarge)) {
                line.removeIf(one -> nowNanos - one.operation.deadlineNanos >= 0 && late.add(one));
            }
        }
        for (Waiting one : late) {
            long millis = (one.operation.deadlineNanos - one.operation.startNanos) / 1_000_000;
            one.operation.fail(new OverloadedException(
                    "the operation was not started within " + millis + " ms because this node has " + operations
                            + " operations (" + bytes
                            + " bytes) in flight and other operations were queued ahead; retry later",
                    RETRY_AFTER));
        }
        admitWaiting();
    }

    /** Gives back what {@code operation} holds; idempotent. */
    void release(ShardOperation operation) {
        if (operation instanceof ShardOperation.Write write) {
            sent(write);
        }
        if (operation.admittedBytes >= 0) {
            operations.decrementAndGet();
            bytes.addAndGet(-operation.admittedBytes);
            operation.admittedBytes = -1;
            if (operation.patient) {
                patientOperations.decrementAndGet();
            }
            admitWaiting();
        }
    }

    /**
     * Whether a large command may be sent now: on its way it is in memory several times. Those that may not wait,
     * instead of being refused again and again by a leader that is busy with the others. To be followed by
     * {@link #sent}.
     */
    boolean maySend(ShardOperation.Write write) {
        if (write.admittedBytes < LARGE_BYTES || write.sendingBytes > 0) {
            return true;
        }
        if (!sending.take(write.admittedBytes)) {
            return false;
        }
        write.sendingBytes = write.admittedBytes;
        return true;
    }

    /** The command is not on its way any more; idempotent. */
    void sent(ShardOperation.Write write) {
        if (write.sendingBytes > 0) {
            sending.giveBack(write.sendingBytes);
            write.sendingBytes = 0;
        }
    }

    void countAttempt(boolean first) {
        (first ? begun : retries).increment();
    }

    CallMetrics metrics() {
        return new CallMetrics(begun.sum(), retries.sum(), operations.get());
    }

    int maxOperations() {
        return maxOperations;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** How many operations are admitted now. */
    int operations() {
        return operations.get();
    }

    /** How many bytes they hold. */
    long bytes() {
        return bytes.get();
    }
}
