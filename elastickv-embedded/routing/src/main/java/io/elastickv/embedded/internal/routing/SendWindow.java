package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Paces the first attempts of a shard's operations while the node has very many operations (ADR 0085). The operations
 * then wait in a {@link Backlog}, instead of in the first-in, first-out queues of the event loops and the network.
 *
 * <p>The window works like the slow start of TCP. The shard may always have its share of {@link #NODE_WINDOW}
 * operations in flight. Each fast answer permits two further operations, and a slow answer withdraws those permits. If
 * no answer arrives at all, the operations are probably waiting for a lock or a leader, and the window doubles. Reads
 * and writes are counted separately, so that a slow log does not delay reads.
 *
 * <p>Except for {@link #refuses}, the methods must be called on the event loop of the shard's client.
 */
final class SendWindow implements EventLoop.Ticker {

    /** Up to this number of operations on the node, nothing is paced. */
    static final int NODE_WINDOW = 512;

    private static final int MIN_SHARE = 8;

    /**
     * One iteration of the event loop starts the shard's share, or this fraction of a long backlog. The next steps of
     * earlier calls can thus overtake the rest.
     */
    private static final int FRACTION_PER_ITERATION = 16;

    /** An answer is slow if the answer has taken more than this fraction of the operation's time. */
    private static final int SLOW_FRACTION = 8;

    private static final int FAST_FRACTION = 32;

    /** Silence counts at most this much per tick, because a starved event loop would not have seen an answer. */
    private static final long MIN_SILENCE_NANOS = 20_000_000L;

    private static final long MAX_SILENCE_NANOS = 250_000_000L;

    /** The state for either reads or writes. */
    private static final class Lane {
        final Backlog<ShardOperation> backlog = new Backlog<>();
        final DrainRate rate = new DrainRate();
        int inFlight;

        /** How many further operations may start, even beyond the shard's share. An idle lane has no permits. */
        int permits;

        long silentNanos;
        long lastLatencyNanos;

        /** Returns the operation whose turn it is, or null if there is none or the window is full. */
        Backlog.@Nullable Entry<ShardOperation> next(long share, long nowNanos) {
            backlog.postponeLate(nowNanos);
            return permits > 0 || inFlight < share ? backlog.peek() : null;
        }
    }

    private final EventLoop loop;
    private final Admission admission;
    private final Consumer<ShardOperation> send;
    private final Lane reads = new Lane();
    private final Lane writes = new Lane();
    private boolean scheduled;

    SendWindow(EventLoop loop, Admission admission, Consumer<ShardOperation> send) {
        this.loop = loop;
        this.admission = admission;
        this.send = send;
    }

    private Lane laneOf(ShardOperation operation) {
        return operation instanceof ShardOperation.Write ? writes : reads;
    }

    /** Returns whether a new asynchronous call should fail at once, because its turn would come after its deadline. */
    boolean refuses(ShardOperation operation) {
        Lane lane = laneOf(operation);
        int waiting = lane.backlog.size();
        return waiting > NODE_WINDOW
                && !operation.patient
                && !operation.isLaterStep()
                && lane.rate.isHopeless(waiting, operation.deadlineNanos - operation.startNanos);
    }

    /** Sends the first attempt of an operation, now or when the operation's turn has come. */
    void offer(ShardOperation operation) {
        loop.assertInLoop();
        Lane lane = laneOf(operation);
        if (!isPaced(operation)) {
            send.accept(operation);
        } else if (lane.backlog.isEmpty() && admission.operations() <= NODE_WINDOW) {
            start(operation);
        } else {
            if (lane.backlog.isEmpty()) {
                lane.silentNanos = 0;
                lane.rate.restart(loop.nowNanos());
            }
            operation.queued = lane.backlog.add(
                    operation, operation.callStartNanos, operation.startNanos, operation.deadlineNanos);
            admission.countPaced(1);
            schedule();
        }
    }

    private static boolean isPaced(ShardOperation operation) {
        return operation.attempts == 0 && operation.isNewWork();
    }

    private void start(ShardOperation operation) {
        Lane lane = laneOf(operation);
        operation.inWindow = true;
        operation.sentNanos = loop.nowNanos();
        lane.inFlight++;
        lane.permits = Math.max(0, lane.permits - 1);
        send.accept(operation);
    }

    /** Removes an operation that has ended, and adjusts the window to the time that the operation took. */
    void ended(ShardOperation operation) {
        boolean sent = operation.inWindow;
        remove(operation);
        if (sent) {
            Lane lane = laneOf(operation);
            lane.rate.countServed();
            lane.lastLatencyNanos = loop.nowNanos() - operation.sentNanos;
            long allowedNanos = operation.deadlineNanos - operation.startNanos;
            if (lane.lastLatencyNanos > allowedNanos / SLOW_FRACTION) {
                lane.permits = 0;
            } else if (lane.lastLatencyNanos <= allowedNanos / FAST_FRACTION && !lane.backlog.isEmpty()) {
                lane.permits++;
            }
        }
    }

    /** Removes an operation that pauses or moves to another shard, so that other operations need not wait for it. */
    void remove(ShardOperation operation) {
        Lane lane = laneOf(operation);
        Backlog.Entry<ShardOperation> entry = operation.queued;
        if (entry != null) {
            operation.queued = null;
            lane.backlog.remove(entry);
            admission.countPaced(-1);
        } else if (operation.inWindow) {
            operation.inWindow = false;
            lane.inFlight--;
            lane.permits = lane.inFlight == 0 && lane.backlog.isEmpty() ? 0 : lane.permits + 1;
            if (!lane.backlog.isEmpty()) {
                lane.silentNanos = 0;
                schedule();
            }
        }
    }

    /** Measures the progress, and doubles the window if the shard has been silent. Must be called periodically. */
    void checkProgress(long nowNanos) {
        checkProgress(reads, nowNanos);
        checkProgress(writes, nowNanos);
    }

    private void checkProgress(Lane lane, long nowNanos) {
        if (lane.backlog.isEmpty()) {
            return;
        }
        lane.silentNanos += Math.min(MIN_SILENCE_NANOS, lane.rate.tick(nowNanos));
        long limitNanos = Math.max(MIN_SILENCE_NANOS, Math.min(MAX_SILENCE_NANOS, lane.lastLatencyNanos));
        if (lane.silentNanos > limitNanos) {
            lane.silentNanos = 0;
            lane.permits = Math.max(lane.permits, lane.inFlight);
            schedule();
        }
    }

    private void schedule() {
        if (!scheduled) {
            scheduled = true;
            loop.tickAt(this, loop.nowNanos());
        }
    }

    /** Starts waiting operations, once per iteration and after the event loop's tasks. */
    @Override
    public void tick(long nowNanos) {
        long waiting = (long) reads.backlog.size() + writes.backlog.size();
        long share = Math.max(MIN_SHARE, NODE_WINDOW * waiting / Math.max(1, admission.paced()));
        try {
            for (long left = Math.max(share, waiting / FRACTION_PER_ITERATION); left > 0; left--) {
                Backlog.Entry<ShardOperation> next = next(share, nowNanos);
                if (next == null) {
                    break;
                }
                remove(next.work());
                start(next.work());
            }
        } finally {
            scheduled = next(share, nowNanos) != null;
            if (scheduled) {
                loop.tickAt(this, nowNanos + 1);
            }
        }
    }

    private Backlog.@Nullable Entry<ShardOperation> next(long share, long nowNanos) {
        return Backlog.earlier(reads.next(share, nowNanos), writes.next(share, nowNanos));
    }
}
