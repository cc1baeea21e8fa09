package io.elastickv.embedded.internal.raft.contract;

import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of a request for a linearizable read. The callback is called exactly once, on the group's event
 * loop.
 */
public interface ReadCallback {

    /**
     * Called when the local state contains all writes that were acknowledged before the request.
     *
     * @param leaderWallMillis the leader's wall-clock time when it chose the read index
     */
    void ready(long leaderWallMillis);

    /** Called if no read index could be obtained. */
    void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint);
}
