package io.elastickv.embedded.internal.transport;

import java.util.List;
import org.jgroups.Address;
import org.jgroups.annotations.ManagedAttribute;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jspecify.annotations.Nullable;

/**
 * Presents a replica's status at one point in time as an instance of {@code RAFT}, the protocol class of the
 * jgroups-raft library. This lets JGroups show the status through JMX and its diagnostic tool, probe, which both read
 * the attributes of {@code RAFT}. An instance is never added to a JGroups protocol stack or started, so the inherited
 * Raft implementation never runs (ADR 0011).
 */
public final class ShardRaft extends RAFT {

    private final RaftStatus status;
    private final @Nullable Address leaderAddress;

    ShardRaft(String node, RaftStatus status, @Nullable Address leaderAddress) {
        this.status = status;
        this.leaderAddress = leaderAddress;
        raft_id = node;
    }

    @SuppressWarnings("NullAway") // The method of the base class may return null too.
    @Override
    @ManagedAttribute
    public @Nullable Address leader() {
        return leaderAddress;
    }

    @Override
    @ManagedAttribute
    public String role() {
        Role following = status.members().contains(raft_id) ? Role.Follower : Role.Learner;
        return (status.leads() ? Role.Leader : following).name();
    }

    @Override
    @ManagedAttribute(name = "current_term")
    public long currentTerm() {
        return status.term();
    }

    @Override
    @ManagedAttribute(name = "commit_index")
    public long commitIndex() {
        return status.commitIndex();
    }

    @Override
    @ManagedAttribute(name = "last_appended")
    public long lastAppended() {
        return status.lastAppended();
    }

    @Override
    @ManagedAttribute
    public List<String> members() {
        return status.members();
    }

    @Override
    @ManagedAttribute
    public int majority() {
        return status.members().size() / 2 + 1;
    }
}
