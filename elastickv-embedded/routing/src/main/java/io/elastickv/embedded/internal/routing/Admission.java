package io.elastickv.embedded.internal.routing;

import io.elastickv.api.CallMetrics;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number and the total size of the operations that this node's callers have in flight.
 *
 * <p>When a limit is reached, a new operation is rejected, unless the operation is marked as <em>patient</em>. A
 * patient operation waits for capacity. Large operations wait in a separate queue, so that a large write that does not
 * fit cannot hold up small operations that do fit. This class is thread-safe.
 */
public final class Admission {

    private static final Duration RETRY_AFTER = Duration.ofMillis(10);
    private static final int LARGE_BYTES = 64 << 10;

    /**
     * The maximum number of patient operations in flight. A patient operation is one that waits in a queue when a limit
     * is reached, instead of being rejected.
     *
     * <p>The limit leaves room for the operations that cannot wait.
     */
    private static final int MAX_PATIENT = 4096;

    private record Waiting(ShardOperation operation, int bytes, Runnable start) {}

    private final int maxOperations;
    private final AtomicInteger operations = new AtomicInteger();
    private final HeapAccount bytes;
    private final LongAdder firstAttempts = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final LongAdder leaseReads = new LongAdder();
    private final AtomicInteger patientOperations = new AtomicInteger();
    private final HeapAccount sending = HeapAccount.open(HeapUse.NETWORK, MemoryLimits.HERE.sendingBytes());

    private final AtomicInteger paced = new AtomicInteger();

    // Changed only with the lock of this object.
    private final Backlog<Waiting> waiting = new Backlog<>();
    private final Backlog<Waiting> waitingLarge = new Backlog<>();
    /**
     * Ensures that only one thread at a time starts queued operations. Each thread that wants operations to be started
     * increments this counter. The thread that raises the counter from 0 to 1 does the work, also for the threads that
     * increment the counter in the meantime.
     */
    private final AtomicInteger drainRequests = new AtomicInteger();

    public Admission(int maxOperations, long maxBytes) {
        this.maxOperations = maxOperations;
        this.bytes = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
    }

    /**
     * Admits the operation if there is capacity and no other operation is waiting in the operation's queue.
     *
     * <p>As an exception, a small operation may overtake the queue if its caller cannot wait and would otherwise get a
     * rejection.
     *
     * <p>A large operation never overtakes the queue. Callers that keep retrying large operations would otherwise take
     * all free capacity, and the queued operations would starve.
     *
     * <p>Returns whether the operation was admitted.
     */
    public boolean take(ShardOperation operation, int operationBytes) {
        boolean mayOvertake = operationBytes < LARGE_BYTES && !operation.patient;
        return (mayOvertake || queueFor(operationBytes).isEmpty()) && tryReserve(operation, operationBytes);
    }

    private Backlog<Waiting> queueFor(int operationBytes) {
        return operationBytes < LARGE_BYTES ? waiting : waitingLarge;
    }

    private boolean tryReserve(ShardOperation operation, int operationBytes) {
        if (operation.patient && patientOperations.incrementAndGet() > MAX_PATIENT) {
            patientOperations.decrementAndGet();
            return false;
        }
        int count = operations.incrementAndGet();
        long total = bytes.add(operationBytes);
        // An operation of any size is admitted if the other operations use at most half of the byte limit.
        boolean fits = bytes.allows(Math.min(total, 2 * (total - operationBytes)));
        if (count > 1 && (count > limitFor(operation) || !fits)) {
            operations.decrementAndGet();
            bytes.add(-operationBytes);
            if (operation.patient) {
                patientOperations.decrementAndGet();
            }
            return false;
        }
        operation.admittedBytes = operationBytes;
        return true;
    }

    /** A later step that cannot wait may exceed the limit, because a rejection would waste the call's earlier steps. */
    private long limitFor(ShardOperation operation) {
        return maxOperations + (!operation.patient && operation.isLaterStep() ? maxOperations / 8L : 0);
    }

    /** Returns the exception for an operation that is rejected because a limit has been reached. */
    public OverloadedException refusal() {
        return new OverloadedException(
                "this node has " + operations + " operations (" + bytes() + " bytes) in flight, and its limits are "
                        + maxOperations + " operations and " + bytes.limit()
                        + " bytes; retry later, or start fewer operations at a time",
                RETRY_AFTER);
    }

    /**
     * Queues an operation that was not admitted. When the operation reaches the head of its queue and there is
     * capacity, the operation is admitted and {@code start} is run.
     */
    public void await(ShardOperation operation, int operationBytes, Runnable start) {
        synchronized (this) {
            queueFor(operationBytes)
                    .add(
                            new Waiting(operation, operationBytes, start),
                            operation.callStartNanos,
                            operation.startNanos,
                            operation.deadlineNanos);
        }
        // Another thread may have released capacity just before this operation was queued. That thread found the queue
        // empty and started nothing, so check again here.
        admitWaiting();
    }

    private void admitWaiting() {
        // A started operation may finish immediately and call this method again. The counter turns
        // that recursion into a loop.
        if ((waiting.isEmpty() && waitingLarge.isEmpty()) || drainRequests.getAndIncrement() > 0) {
            return;
        }
        int seen = 1;
        while (seen > 0) {
            Waiting next = nextAdmitted();
            while (next != null) {
                next.start.run();
                next = nextAdmitted();
            }
            seen = drainRequests.addAndGet(-seen);
        }
    }

    private synchronized @Nullable Waiting nextAdmitted() {
        Backlog.Entry<Waiting> large = waitingLarge.peek();
        boolean largeFirst = large != null && Backlog.earlier(waiting.peek(), large) == large;
        Waiting next = firstAdmitted(largeFirst ? waitingLarge : waiting);
        return next != null ? next : firstAdmitted(largeFirst ? waiting : waitingLarge);
    }

    private @Nullable Waiting firstAdmitted(Backlog<Waiting> queue) {
        Backlog.Entry<Waiting> next = queue.peek();
        if (next == null || !tryReserve(next.work().operation, next.work().bytes)) {
            return null;
        }
        queue.remove(next);
        return next.work();
    }

    /**
     * Fails the queued operations whose deadline has passed, and then admits the queued operations that fit.
     *
     * <p>Checking the queue here is a safety net, because a race can leave an operation queued although there is
     * capacity. Normally, an operation A that finishes starts the next queued operation. However, a new operation B is
     * counted before the limit is checked, and is subtracted again if it does not fit. If A finishes while B is briefly
     * counted, the node still looks full, and A starts nothing.
     */
    public void expire(long nowNanos) {
        List<Waiting> expired = new ArrayList<>();
        synchronized (this) {
            if (waiting.isEmpty() && waitingLarge.isEmpty()) {
                return;
            }
            for (Backlog<Waiting> queue : List.of(waiting, waitingLarge)) {
                expired.addAll(queue.removeIf(queued -> nowNanos - queued.operation.deadlineNanos >= 0));
                queue.postponeLate(nowNanos);
            }
        }
        for (Waiting queued : expired) {
            long millis = (queued.operation.deadlineNanos - queued.operation.startNanos) / 1_000_000;
            queued.operation.fail(new OverloadedException(
                    "the operation was not started within " + millis + " ms because this node has " + operations
                            + " operations (" + bytes()
                            + " bytes) in flight and other operations were queued ahead; retry later",
                    RETRY_AFTER));
        }
        admitWaiting();
    }

    /** Releases the capacity that the operation holds. This method is idempotent. */
    public void release(ShardOperation operation) {
        operation.endObservation();
        if (operation instanceof ShardOperation.Write write) {
            sent(write);
        }
        if (operation.admittedBytes >= 0) {
            operations.decrementAndGet();
            bytes.add(-operation.admittedBytes);
            operation.admittedBytes = -1;
            if (operation.patient) {
                patientOperations.decrementAndGet();
            }
            admitWaiting();
        }
    }

    /**
     * Returns whether the write may be sent now. If so, the caller must call {@link #sent} afterwards.
     *
     * <p>The total size of the large writes in transit is limited, because such a write is copied in memory several
     * times. A write that exceeds the limit waits on this node, instead of being rejected repeatedly by a leader that
     * is busy with the other large writes.
     */
    public boolean maySend(ShardOperation.Write write) {
        int size = Math.max(write.admittedBytes, write.reservedBytes);
        if (size < LARGE_BYTES || write.sendingBytes > 0) {
            return true;
        }
        if (!sending.tryAdd(size)) {
            return false;
        }
        write.sendingBytes = size;
        return true;
    }

    /** Records that the write is no longer in transit. This method is idempotent. */
    public void sent(ShardOperation.Write write) {
        if (write.sendingBytes > 0) {
            sending.add(-write.sendingBytes);
            write.sendingBytes = 0;
        }
    }

    /** Changes the number of operations that wait in the send windows of all shards. */
    public void countPaced(int change) {
        paced.addAndGet(change);
    }

    public int paced() {
        return paced.get();
    }

    /** Counts operations that have shared the attempts of another operation. */
    void countCombined(int count) {
        firstAttempts.add(count);
    }

    public void countAttempt(boolean first) {
        (first ? firstAttempts : retries).increment();
    }

    /** Counts an operation that the calling thread has answered under a lease, and that needs no attempt. */
    public void countLeaseRead() {
        leaseReads.increment();
    }

    public long leaseReads() {
        return leaseReads.sum();
    }

    public CallMetrics metrics() {
        return new CallMetrics(firstAttempts.sum() + leaseReads(), retries.sum(), operations.get());
    }

    public int maxOperations() {
        return maxOperations;
    }

    public long maxBytes() {
        return bytes.maxBytes();
    }

    /** Returns the number of operations that are currently admitted. */
    public int operations() {
        return operations.get();
    }

    /** Returns the total size in bytes of the operations that are currently admitted. */
    public long bytes() {
        return bytes.bytes();
    }
}
