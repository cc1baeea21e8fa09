package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a replica's status to other threads, and reports leader and membership changes to the listener. Except for
 * {@link #status()}, the methods must be called on the group's event loop.
 */
final class StatusPublisher {

    private final int groupId;
    private final RaftCore core;
    private final Applying applying;
    private final GroupCheckpoints checkpoints;
    private final GroupListener listener;
    private @Nullable Configuration committedConfiguration;
    private long term = -1;
    private @Nullable String leader;
    private @Nullable String leaderNode;
    private volatile ReplicaStatus status;

    StatusPublisher(
            int groupId, RaftCore core, Applying applying, GroupCheckpoints checkpoints, GroupListener listener) {
        this.groupId = groupId;
        this.core = core;
        this.applying = applying;
        this.checkpoints = checkpoints;
        this.listener = listener;
        this.status = statusNow();
    }

    /** Returns the last published status. May be called from any thread. */
    ReplicaStatus status() {
        return status;
    }

    /** Returns the term that was last reported to the listener. */
    long term() {
        return term;
    }

    /** Notifies the listener if the leader or the term has changed. */
    void publishLeader() {
        if (core.term() != term || !Objects.equals(core.leader(), leader)) {
            term = core.term();
            leader = core.leader();
            leaderNode = ReplicaGroup.nodeOf(leader);
            listener.leaderChanged(groupId, term, leaderNode);
        }
    }

    /** Notifies the listener of the last reported leader again. */
    void repeatLeader() {
        if (leaderNode != null) {
            listener.leaderChanged(groupId, term, leaderNode);
        }
    }

    /** Notifies the listener if the committed configuration has changed, and publishes the status if it has changed. */
    void publish() {
        Configuration committed = committedNow();
        if (!committed.equals(committedConfiguration)) {
            committedConfiguration = committed;
            listener.configurationChanged(groupId, committed);
        }
        ReplicaStatus old = status;
        if (old.commitIndex() != applying.commitIndex()
                || old.appliedIndex() != applying.index()
                || old.lastIndex() != core.lastIndex()
                || old.firstIndex() != core.firstIndex()
                || old.term() != core.term()
                || old.role() != core.role()
                || !old.committedConfiguration().equals(committed)
                || !old.checkpoints().equals(checkpoints.kept())
                || old.stateLost() != core.stateLost()
                || old.memoryLost() != core.memoryLost()
                || !Objects.equals(old.leader(), leaderNode)) {
            status = statusNow();
        }
    }

    private Configuration committedNow() {
        long commitIndex = core.commitIndex();
        boolean known = core.configurationIndex() > commitIndex && commitIndex >= core.firstIndex() - 1;
        return known ? core.configurationAt(commitIndex) : core.configuration();
    }

    private ReplicaStatus statusNow() {
        return new ReplicaStatus(
                core.role(),
                core.term(),
                leaderNode,
                core.lastIndex(),
                applying.commitIndex(),
                applying.index(),
                false,
                committedNow(),
                core.firstIndex(),
                checkpoints.kept(),
                checkpoints.bytesSinceNewest(),
                core.stateLost(),
                core.memoryLost());
    }

    /** Publishes that the replica has failed and stopped permanently. */
    void publishFailure() {
        ReplicaStatus last = status;
        status = new ReplicaStatus(
                Role.FOLLOWER,
                core.term(),
                null,
                core.lastIndex(),
                applying.commitIndex(),
                applying.index(),
                true,
                last.committedConfiguration(),
                last.firstIndex(),
                last.checkpoints(),
                last.bytesSinceCheckpoint(),
                last.stateLost(),
                last.memoryLost());
    }
}
