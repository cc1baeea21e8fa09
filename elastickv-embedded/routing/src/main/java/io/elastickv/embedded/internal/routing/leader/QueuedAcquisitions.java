package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Lets requests for a busy lock share the commit of the shard's next write, which is usually the lock's next release
 * (ADR 0113). Such a request has to wait behind other requests anyway. Used only on the shard's event loop.
 */
final class QueuedAcquisitions {
    private static final long MAX_DELAY_NANOS = 10_000_000L;
    private static final long BUSY_NANOS = 100_000_000L;
    private static final int MAX_REQUESTS = 64;

    /** A release may already be in flight and serve the first waiter. */
    private static final int MIN_WAITERS = 2;

    private final EventLoop loop;
    private final ShardStateMachine machine;
    private final Queue<Runnable> proposals = new ArrayDeque<>();
    private long dueNanos;
    private long releasedNanos;
    private boolean alarmSet;

    QueuedAcquisitions(EventLoop loop, ShardStateMachine machine) {
        this.loop = loop;
        this.machine = machine;
        this.dueNanos = loop.nowNanos() - BUSY_NANOS;
        this.releasedNanos = dueNanos;
    }

    boolean mayDelay(Command command) {
        return command instanceof CoordinationCommand.Acquire acquire
                && acquire.waits()
                && loop.nowNanos() - releasedNanos < BUSY_NANOS
                && proposals.size() < MAX_REQUESTS
                && machine.system().leases.countWaiters(acquire.name()) >= MIN_WAITERS;
    }

    /** Returns whether a request has been delayed recently. */
    boolean isLockBusy() {
        return loop.nowNanos() - dueNanos < BUSY_NANOS;
    }

    void delay(Runnable proposal) {
        if (proposals.isEmpty()) {
            dueNanos = loop.nowNanos() + MAX_DELAY_NANOS;
        }
        proposals.add(proposal);
        setAlarm();
    }

    /** Proposes the delayed requests, so that they precede the given command and share its commit. */
    void proposeBefore(Command command) {
        if (command instanceof CoordinationCommand.Release) {
            releasedNanos = loop.nowNanos();
        }
        proposeAll();
    }

    private void proposeAll() {
        for (Runnable next = proposals.poll(); next != null; next = proposals.poll()) {
            next.run();
        }
    }

    private void setAlarm() {
        if (!alarmSet && !proposals.isEmpty()) {
            alarmSet = true;
            loop.tickAt(this::onAlarm, dueNanos);
        }
    }

    private void onAlarm(long nowNanos) {
        alarmSet = false;
        if (nowNanos - dueNanos >= 0) {
            proposeAll();
        }
        setAlarm();
    }
}
