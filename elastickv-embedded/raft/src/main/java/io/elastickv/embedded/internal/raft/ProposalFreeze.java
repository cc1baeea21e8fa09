package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a Raft group's proposals for a limited time, which is called a freeze. By freezing several groups, a
 * caller can examine the leaders of those groups while none of the logs changes. During a freeze, proposals wait
 * instead of failing, and reads continue. This class is used only on the group's event loop.
 *
 * <p>A freeze (a pause in proposals) normally ends when the requester calls {@link #thaw}. Each freeze also has a time
 * limit, so a requester that crashes cannot block the group. Losing the leadership or stopping the replica ends the
 * freeze too.
 */
public final class ProposalFreeze {

    private @Nullable FreezeCallback callback;
    private long token;
    private long deadlineNanos;
    private boolean settled;

    /**
     * Returns whether proposals must wait because a freeze (a pause in proposals) is active. If the time limit of the
     * freeze has expired, this method first ends the freeze.
     */
    public boolean holds(long nowNanos) {
        if (callback != null && nowNanos - deadlineNanos >= 0) {
            breakUp(settled ? "the freeze has timed out" : "the pending log entries were not applied in time");
        }
        return callback != null;
    }

    /**
     * Starts a freeze, during which new proposals wait. The freeze starts only if this replica is the leader and no
     * other freeze is active.
     */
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
