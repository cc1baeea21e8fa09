package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transport.diagnostics.GroupDiagnosis;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A replica on this node, with its Raft group, state machine, checkpoints and request endpoint. */
public final class ShardHost implements LocalShard {

    private static final Logger LOG = LoggerFactory.getLogger(ShardHost.class);

    private final SplitOrigin origin;
    private final String member;
    private final GroupFrames frames;
    private final ReplicaGroup group;
    private final ShardStateMachine stateMachine;
    private final ShardCheckpoints checkpoints;
    private final ShardEndpoint endpoint;

    private volatile @Nullable String preferredLeader;
    private long followedRevision;

    public ShardHost(
            ShardFactory.Request made,
            GroupFrames frames,
            ReplicaGroup group,
            ShardCheckpoints checkpoints,
            ShardEndpoint endpoint) {
        this.origin = made.origin();
        this.member = made.memberId();
        this.frames = frames;
        this.group = group;
        this.stateMachine = endpoint.stateMachine();
        this.checkpoints = checkpoints;
        this.endpoint = endpoint;
        this.preferredLeader = origin.preferredLeader();
    }

    /** Returns the replica's id as a member of its group. */
    public String member() {
        return member;
    }

    /** Returns the object that addresses the replica's messages. */
    GroupFrames frames() {
        return frames;
    }

    @Override
    public ReplicaGroup group() {
        return group;
    }

    @Override
    public ShardCheckpoints checkpoints() {
        return checkpoints;
    }

    @Override
    public Map<String, Long> followerLags() {
        long commitIndex = group.status().commitIndex();
        Map<String, Long> lags = new HashMap<>();
        // While a node's lost replica is being replaced, the group has two members on that node. Report the larger of
        // the two lags.
        group.members()
                .progress()
                .forEach(peer -> lags.merge(
                        MemberId.node(peer.peer()), Math.max(0, commitIndex - peer.matchIndex()), Math::max));
        return lags;
    }

    @Override
    public ShardEndpoint endpoint() {
        return endpoint;
    }

    /** Returns how the shard's log began: the parent shard, if any, and the initial slots, epoch and members. */
    public SplitOrigin origin() {
        return origin;
    }

    @Override
    public ShardStateMachine stateMachine() {
        return stateMachine;
    }

    /**
     * Returns the slots that the replica owns according to the entries that it has applied.
     *
     * @param known the shard's members, or null if they are unknown
     */
    public Claim owner(@Nullable Configuration known) {
        ShardStateMachine.Ownership now = stateMachine.ownership();
        Configuration by = known == null ? origin.members() : known;
        return new Claim(origin.shard(), now.epoch(), now.slots().ranges(), ShardMembers.nodes(by));
    }

    public @Nullable String preferredLeader() {
        return preferredLeader;
    }

    /**
     * Returns whether {@code revision} of the cluster's metadata (the catalog) is newer than every revision passed to
     * this method before. If so, the caller should apply the settings of that revision to this replica. Must be called
     * on the control thread, or before the replica has started.
     */
    public boolean follows(long revision) {
        boolean later = revision > followedRevision;
        followedRevision = Math.max(revision, followedRevision);
        return later;
    }

    /**
     * Sets the preferred leader of the group, or clears the preference if {@code node} is null. May be called on any
     * thread.
     */
    public void prefer(@Nullable String node) {
        if (!Objects.equals(node, preferredLeader)) {
            preferredLeader = node;
            loop().execute(() -> group.leadership().prefer(node));
        }
    }

    /** Returns whether the voters on the given nodes are a majority, and so can elect a leader. */
    boolean canBeServedBy(Collection<String> nodes) {
        List<String> members = members();
        return 2 * members.stream().filter(nodes::contains).count() > members.size();
    }

    /** Frees the replica's memory. Must be called after its group is closed. */
    public void close() {
        // Abort any checkpoint in progress first. Closing the checkpoints would otherwise wait for a checkpoint that is
        // no longer needed.
        stateMachine.endCapture("the replica was closed");
        checkpoints.close();
        try {
            stateMachine.close();
        } catch (RuntimeException e) {
            LOG.warn("{}: closing the replica's storage failed", GroupName.of(origin.shard()), e);
        }
    }

    /** Returns the nodes of the voters. */
    List<String> members() {
        return ShardMembers.nodes(group.status().committedConfiguration());
    }

    /** Returns the status that is shown to operators. May be called on any thread. */
    public GroupDiagnosis raftStatus() {
        ReplicaStatus status = group.status();
        return new GroupDiagnosis(
                status.role() == Role.LEADER,
                status.leader(),
                status.term(),
                status.commitIndex(),
                status.lastIndex(),
                members());
    }
}
