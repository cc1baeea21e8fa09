package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.admission.Admission;
import io.elastickv.embedded.internal.routing.admission.Backlog;
import java.util.function.Consumer;

/**
 * Paces the first attempts of a shard's operations while the node has very many operations (ADR 0085). The operations
 * then wait in a {@link Backlog}, instead of in the first-in, first-out queues of the event loops and the network.
 *
 * <p>The window works like the slow start of TCP. The shard may always have its share of {@link #NODE_WINDOW}
 * operations in flight. Each fast answer permits two further operations, and a slow answer withdraws those permits. If
 * no answer arrives at all, the operations are probably waiting for a lock or a leader, and the window doubles.
 *
 * <p>Must be used on the event loop of the shard's client.
 */
final class SendWindow implements EventLoop.Ticker {

    /**
     * Up to this number of operations on the node, nothing is paced. One iteration of the event loops also starts at
     * most this number of waiting operations, so that the next steps of earlier calls can overtake the rest.
     */
    static final int NODE_WINDOW = 512;

    private static final int MIN_SHARE = 8;

    /** An answer is slow if the answer has taken more than this fraction of the operation's time. */
    private static final int SLOW_FRACTION = 8;

    private static final long MIN_SILENCE_NANOS = 20_000_000L;
    private static final long MAX_SILENCE_NANOS = 250_000_000L;

    private final EventLoop loop;
    private final Admission admission;
    private final Consumer<ShardOperation> send;
    private final Backlog<ShardOperation> backlog = new Backlog<>();

    private int inFlight;

    /** How many further operations may start, even beyond the shard's share. An idle shard has no permits. */
    private int permits;

    private boolean scheduled;
    private long silentSinceNanos;
    private long lastLatencyNanos;

    SendWindow(EventLoop loop, Admission admission, Consumer<ShardOperation> send) {
        this.loop = loop;
        this.admission = admission;
        this.send = send;
    }

    /** Sends the first attempt of an operation, now or when the operation's turn has come. */
    void offer(ShardOperation operation) {
        if (!isPaced(operation)) {
            send.accept(operation);
        } else if (backlog.isEmpty() && admission.operations() <= NODE_WINDOW) {
            start(operation);
        } else {
            if (backlog.isEmpty()) {
                silentSinceNanos = loop.nowNanos();
            }
            operation.queued =
                    backlog.add(operation, operation.callStartNanos, operation.startNanos, operation.deadlineNanos);
            admission.countPaced(1);
            schedule();
        }
    }

    /** Operations that bypass admission finish or keep alive earlier work, except those that prepare a transaction. */
    private static boolean isPaced(ShardOperation operation) {
        return operation.attempts == 0
                && (operation.admittedBytes >= 0
                        || (operation instanceof ShardOperation.Write write
                                && write.reservedBytes > 0
                                && !write.endsTransaction()));
    }

    private void start(ShardOperation operation) {
        operation.inWindow = true;
        operation.sentNanos = loop.nowNanos();
        inFlight++;
        permits = Math.max(0, permits - 1);
        send.accept(operation);
    }

    /** Removes an operation that has ended, and adjusts the window to the time that the operation took. */
    void ended(ShardOperation operation) {
        if (operation.inWindow) {
            lastLatencyNanos = loop.nowNanos() - operation.sentNanos;
            boolean slow = lastLatencyNanos > (operation.deadlineNanos - operation.startNanos) / SLOW_FRACTION;
            leave(operation);
            if (slow) {
                permits = 0;
            } else if (!backlog.isEmpty()) {
                permits++;
            }
        } else {
            dequeue(operation);
        }
    }

    /** Removes an operation that pauses or moves to another shard, so that other operations need not wait for it. */
    void remove(ShardOperation operation) {
        if (operation.inWindow) {
            leave(operation);
        } else {
            dequeue(operation);
        }
    }

    private void leave(ShardOperation operation) {
        operation.inWindow = false;
        inFlight--;
        permits = inFlight == 0 && backlog.isEmpty() ? 0 : permits + 1;
        if (!backlog.isEmpty()) {
            silentSinceNanos = loop.nowNanos();
            schedule();
        }
    }

    private void dequeue(ShardOperation operation) {
        Backlog.Entry<ShardOperation> entry = operation.queued;
        if (entry != null) {
            operation.queued = null;
            backlog.remove(entry);
            admission.countPaced(-1);
        }
    }

    /** Doubles the window if the shard has been silent for too long. Must be called periodically. */
    void checkSilence(long nowNanos) {
        long limitNanos = Math.max(MIN_SILENCE_NANOS, Math.min(MAX_SILENCE_NANOS, lastLatencyNanos));
        if (!backlog.isEmpty() && nowNanos - silentSinceNanos >= limitNanos) {
            silentSinceNanos = nowNanos;
            permits = Math.max(permits, inFlight);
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
        long all = Math.max(1, admission.paced());
        long share = Math.max(MIN_SHARE, (long) NODE_WINDOW * backlog.size() / all);
        try {
            for (int started = 0; started < share && hasRoom(share); started++) {
                backlog.postponeLate(nowNanos);
                Backlog.Entry<ShardOperation> next = backlog.peek();
                if (next == null) {
                    break;
                }
                dequeue(next.work());
                start(next.work());
            }
        } finally {
            scheduled = !backlog.isEmpty() && hasRoom(share);
            if (scheduled) {
                loop.tickAt(this, nowNanos + 1);
            }
        }
    }

    private boolean hasRoom(long share) {
        return permits > 0 || inFlight < share;
    }
}
