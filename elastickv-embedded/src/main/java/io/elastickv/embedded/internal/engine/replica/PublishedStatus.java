package io.elastickv.embedded.internal.engine.replica;

import static io.elastickv.embedded.internal.engine.replica.HostedReplica.GROUP_ID;

import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.raft.GroupCheckpoints;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * Publishes the replica's status to other threads, and reports leader and member changes to the listener. Except for
 * {@link #status()}, the methods must be called on the event loop.
 */
final class PublishedStatus {

    private final Applier applier;
    private final GroupCheckpoints checkpoints;
    private final BooleanSupplier stateDiscarded;
    private final GroupLog log;
    private final GroupListener listener;

    private Members members = Members.NONE;
    private Configuration configuration = Configuration.EMPTY;
    private volatile ReplicaStatus status;

    PublishedStatus(
            Applier applier,
            GroupCheckpoints checkpoints,
            BooleanSupplier stateDiscarded,
            GroupLog log,
            GroupListener listener) {
        this.applier = applier;
        this.checkpoints = checkpoints;
        this.stateDiscarded = stateDiscarded;
        this.log = log;
        this.listener = listener;
        this.status = describe(RaftStatus.INITIAL, 0, false);
    }

    ReplicaStatus status() {
        return status;
    }

    void update(RaftStatus raft, long commitIndex) {
        ReplicaStatus old = status;
        // Until the first entry is applied, only the protocol knows the members.
        Members current = applier.index() == 0 ? raft.members() : applier.members();
        boolean membersChanged = !current.equals(members) && !current.names().equals(configuration.voters());
        members = current;
        if (membersChanged) {
            configuration = new Configuration(applier.index(), current.names(), List.of());
        }
        status = describe(raft, commitIndex, false);
        if (raft.term() != old.term() || !Objects.equals(raft.leader(), old.leader())) {
            listener.leaderChanged(GROUP_ID, raft.term(), raft.leader());
        }
        if (membersChanged) {
            listener.configurationChanged(GROUP_ID, configuration);
        }
    }

    /** Publishes that the replica has failed and stopped permanently. */
    void failed() {
        ReplicaStatus last = status;
        status = describe(new RaftStatus(last.term(), null, false, false, members), last.commitIndex(), true);
    }

    private ReplicaStatus describe(RaftStatus raft, long commitIndex, boolean failed) {
        long committed = Math.max(commitIndex, applier.receivedIndex());
        long firstIndex = log.firstIndex();
        return new ReplicaStatus(
                raft.leading() ? Role.LEADER : Role.FOLLOWER,
                raft.term(),
                raft.leader(),
                Math.max(log.lastIndex(), committed),
                committed,
                applier.index(),
                failed,
                configuration,
                firstIndex,
                checkpoints.kept(),
                checkpoints.bytesSinceNewest(),
                applier.index() < firstIndex - 1 || stateDiscarded.getAsBoolean(),
                false);
    }
}
