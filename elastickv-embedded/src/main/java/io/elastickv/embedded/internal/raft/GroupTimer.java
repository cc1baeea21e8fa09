package io.elastickv.embedded.internal.raft;

/** Ticks a group: on every tick of its loop, or only at its deadline while it is quiescent. On the group's loop. */
final class GroupTimer {

    private final EventLoop loop;
    private final EventLoop.Ticker group;
    private volatile boolean suspended;
    private boolean alarmSet;
    private long alarmNanos;

    GroupTimer(EventLoop loop, EventLoop.Ticker group) {
        this.loop = loop;
        this.group = group;
    }

    /** Whether the regular ticks are left out. Thread-safe. */
    boolean isSuspended() {
        return suspended;
    }

    /** Leaves the regular ticks out; the next one comes at {@code deadlineNanos} at the latest. */
    void suspendUntil(long deadlineNanos) {
        if (!suspended) {
            suspended = true;
            loop.removeTicker(group);
        }
        if (!alarmSet || deadlineNanos - alarmNanos < 0) {
            alarmSet = true;
            alarmNanos = deadlineNanos;
            loop.tickAt(this::ring, deadlineNanos);
        }
    }

    private void ring(long nowNanos) {
        if (alarmSet && nowNanos - alarmNanos >= 0) {
            alarmSet = false;
            group.tick(nowNanos);
        }
    }

    void resume() {
        if (suspended) {
            suspended = false;
            loop.addTicker(group);
        }
    }

    /** The group has ended. */
    void stop() {
        suspended = false;
        loop.removeTicker(group);
    }
}
