package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.Role;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a replica's status to other threads, and changes of leader and members to the listener. On the group's
 * loop, but for {@link #status()}.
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

    /** What was published last. Thread-safe. */
    ReplicaStatus status() {
        return status;
    }

    /** The term whose leader was published last. */
    long term() {
        return term;
    }

    /** Tells who leads if that is news. */
    void publishLeader() {
        if (core.term() != term || !Objects.equals(core.leader(), leader)) {
            term = core.term();
            leader = core.leader();
            leaderNode = ReplicaGroup.nodeOf(leader);
            listener.leaderChanged(groupId, term, leaderNode);
        }
    }

    /** Tells everything else that is news. */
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

    /** The replica has stopped for good. */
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
