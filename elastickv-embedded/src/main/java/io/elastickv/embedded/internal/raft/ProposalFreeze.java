package io.elastickv.embedded.internal.raft;

import org.jspecify.annotations.Nullable;

/**
 * Holds back a group's proposals for a bounded time, so that the leaders of several groups can be observed while none
 * of their logs changes. During a freeze, proposals wait instead of failing, and reads continue. This class is used
 * only on the group's event loop.
 *
 * <p>A freeze normally ends with {@link #thaw}. It also ends when its time limit expires, when the leadership is lost,
 * or when the replica stops. A requester that crashes therefore cannot block the group.
 */
public final class ProposalFreeze {

    private @Nullable FreezeCallback callback;
    private long token;
    private long deadlineNanos;
    private boolean settled;

    /** Returns whether proposals must wait. Ends the freeze first if its time limit has expired. */
    public boolean holds(long nowNanos) {
        if (callback != null && nowNanos - deadlineNanos >= 0) {
            breakUp(settled ? "the freeze has timed out" : "the pending log entries were not applied in time");
        }
        return callback != null;
    }

    /** Starts a freeze, unless this replica is not the leader or another freeze is active. */
    public void begin(boolean leads, long nowNanos, long maxNanos, FreezeCallback listener) {
        if (!leads) {
            listener.broken("the replica does not lead");
        } else if (holds(nowNanos)) {
            listener.broken("the group is frozen already");
        } else {
            callback = listener;
            token++;
            deadlineNanos = nowNanos + maxNanos;
            settled = false;
        }
    }

    /**
     * Notifies the callback once the state machine has applied the whole log. Must be called after each batch of
     * applied entries.
     */
    public void settle(long nowNanos, long lastIndex, long appliedIndex, long term) {
        if (callback != null && !settled && appliedIndex == lastIndex && holds(nowNanos)) {
            settled = true;
            callback.frozen(token, lastIndex, term);
        }
    }

    /**
     * Ends the freeze that has the given token.
     *
     * @return whether the group was frozen without interruption until this call
     */
    public boolean thaw(long whichToken, long nowNanos) {
        if (!holds(nowNanos) || whichToken != token) {
            return false;
        }
        callback = null;
        return settled;
    }

    /** Aborts the active freeze, if any, and notifies its callback. */
    public void breakUp(String reason) {
        FreezeCallback listener = callback;
        callback = null;
        if (listener != null) {
            listener.broken(reason);
        }
    }
}
