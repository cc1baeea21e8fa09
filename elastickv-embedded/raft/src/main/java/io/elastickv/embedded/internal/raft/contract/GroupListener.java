package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import org.jspecify.annotations.Nullable;

/** Receives the events of a group. The methods are called on the group's event loop and must not block. */
public interface GroupListener {

    /** Called when the leader or the term has changed. */
    void leaderChanged(int groupId, long term, @Nullable String leader);

    /**
     * Called with the committed configuration, once at startup and then whenever a membership change is committed. The
     * configuration names members by their {@link MemberId}.
     */
    default void configurationChanged(int groupId, Configuration committed) {}

    /** Called when the replica has failed and stopped permanently. */
    void failed(int groupId, String reason, Throwable cause);
}
