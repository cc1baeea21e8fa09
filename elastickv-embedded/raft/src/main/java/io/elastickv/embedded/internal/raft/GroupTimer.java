package io.elastickv.embedded.internal.raft;

/**
 * Controls when a Raft group receives timer ticks from its event loop. An active group receives every tick. A quiescent
 * group (an idle group whose heartbeats are suspended) receives a tick only at its next deadline. This class is used
 * only on the group's event loop.
 */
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

    /** Returns whether the regular ticks are suspended. May be called from any thread. */
    boolean isSuspended() {
        return suspended;
    }

    /** Suspends the regular ticks, and ensures that the group is ticked no later than {@code deadlineNanos}. */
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

    /** Removes the group from the regular ticks because the group has stopped. */
    void stop() {
        suspended = false;
        loop.removeTicker(group);
    }
}
