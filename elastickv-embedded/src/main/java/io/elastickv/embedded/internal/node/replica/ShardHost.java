package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.backup.CheckpointedState;
import io.elastickv.embedded.internal.backup.ExportableShard;
import io.elastickv.embedded.internal.backup.MapExcerpt;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.placement.load.LoadReporter;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transport.RaftStatus;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A replica on this node with all that belongs to it. */
public final class ShardHost {

    private static final Logger LOG = LoggerFactory.getLogger(ShardHost.class);
    /** Fewer that are not applied yet are only the newest ones. */
    private static final long CAUGHT_UP_ENTRIES = 1_000;

    /** Takes less than a millisecond. */
    private static final int TIDY_ENTRIES = 100;

    private static final long TIDY_PAUSE_NANOS = 20_000_000L;

    /** How seldom it is looked whether there is something to clear up. */
    private static final long TIDY_LOOK_NANOS = 1_000_000_000L;

    private final ShardBirth birth;
    private final String member;
    private final GroupFrames frames;
    private final ReplicaGroup group;
    private final ShardStateMachine stateMachine;
    private final ShardCheckpoints checkpoints;
    private final ShardEndpoint endpoint;

    // On the loop:
    private long appliedAtLastTick;
    private boolean tidying;

    private volatile @Nullable String preferredLeader;
    private long followedRevision;

    public ShardHost(
            ShardFactory.Request made,
            GroupFrames frames,
            ReplicaGroup group,
            ShardStateMachine stateMachine,
            ShardCheckpoints checkpoints,
            ShardEndpoint endpoint) {
        this.birth = made.birth();
        this.member = made.memberId();
        this.frames = frames;
        this.group = group;
        this.stateMachine = stateMachine;
        this.checkpoints = checkpoints;
        this.endpoint = endpoint;
        this.preferredLeader = birth.preferredLeader();
    }

    /** What the replica is in its group. */
    public String member() {
        return member;
    }

    /** How its messages travel. */
    GroupFrames frames() {
        return frames;
    }

    public ReplicaGroup group() {
        return group;
    }

    public ShardCheckpoints checkpoints() {
        return checkpoints;
    }

    public ShardEndpoint endpoint() {
        return endpoint;
    }

    /** The replica as exports see it. */
    ExportableShard exportable() {
        return new ExportableShard(
                group,
                stateMachine::isCapturing,
                () -> new CheckpointedState(stateMachine.beginCapture()),
                prefix -> MapExcerpt.of(stateMachine, prefix));
    }

    /** What the replica has to do and how large it is, for a report. Any thread. */
    public LoadReporter.Metered metered() {
        ReplicaStatus status = group.status();
        boolean caughtUp = !status.failed()
                && !status.stateLost()
                && !status.memoryLost()
                && status.commitIndex() - status.appliedIndex() <= CAUGHT_UP_ENTRIES;
        long keys = stateMachine.size();
        return new LoadReporter.Metered(
                group.groupId(),
                status.term(),
                status.role() == Role.LEADER,
                caughtUp,
                keys,
                sizeBytes(status, keys, stateMachine.ownership().epoch()),
                stateMachine.meter());
    }

    /**
     * What another replica would fetch: the newest checkpoint and the log after it, but for what a split has taken away
     * since. That is in both until the next checkpoint, which may be long in coming; the shard must not be split for it
     * again and again.
     */
    static long sizeBytes(ReplicaStatus status, long keys, long epoch) {
        if (status.checkpoints().isEmpty()) {
            return status.bytesSinceCheckpoint();
        }
        Snapshot newest = status.checkpoints().get(0);
        if (epoch == newest.epoch() || keys >= newest.keys()) {
            return newest.bytes() + status.bytesSinceCheckpoint();
        }
        double left = (double) keys / newest.keys();
        return (long) (left * (newest.bytes() + status.bytesSinceCheckpoint()));
    }

    /** How the shard began. */
    public ShardBirth birth() {
        return birth;
    }

    public ShardStateMachine stateMachine() {
        return stateMachine;
    }

    /**
     * What the replica owns as far as it has applied its log.
     *
     * @param known the shard's members, if they are known
     */
    public SplitListener.Owner owner(@Nullable Configuration known) {
        ShardStateMachine.Ownership now = stateMachine.ownership();
        Configuration by = known == null ? birth.members() : known;
        return new SplitListener.Owner(birth.shard(), now.epoch(), now.slots().ranges(), ShardMembers.nodes(by));
    }

    public EventLoop loop() {
        return group.loop();
    }

    public @Nullable String preferredLeader() {
        return preferredLeader;
    }

    /**
     * Whether the catalog is followed up to {@code revision} from now on, and was not before. On the control thread.
     */
    public boolean follows(long revision) {
        boolean later = revision > followedRevision;
        followedRevision = Math.max(revision, followedRevision);
        return later;
    }

    /** From now on {@code node} is the one that shall lead; null if that is all the same. Any thread. */
    public void prefer(@Nullable String node) {
        if (!Objects.equals(node, preferredLeader)) {
            preferredLeader = node;
            loop().execute(() -> group.leadership().prefer(node));
        }
    }

    /** Whether the replicas on these nodes are a majority, which can elect a leader. */
    boolean canBeServedBy(Collection<String> nodes) {
        List<String> members = members();
        return 2 * members.stream().filter(nodes::contains).count() > members.size();
    }

    /** Begins to clear up after splits whenever the replica has nothing to apply; on the loop. */
    void startTidying() {
        tidying = true;
        loop().tickAt(this::tidyUp, loop().nowNanos() + TIDY_PAUSE_NANOS);
    }

    /** Before the replica is closed; on the loop. */
    void stopTidying() {
        tidying = false;
    }

    /** What splits leave to be done is done by commands as they come; here only while there are none. */
    private void tidyUp(long nowNanos) {
        if (!tidying || group.status().failed()) {
            return;
        }
        long applied = stateMachine.appliedIndex();
        boolean idle = applied == appliedAtLastTick;
        appliedAtLastTick = applied;
        // Should it fail, it is not tried again: the next command fails too, and the replica with it.
        boolean more = stateMachine.tidyUp(idle ? TIDY_ENTRIES : 0);
        long pause = more ? TIDY_PAUSE_NANOS : TIDY_LOOK_NANOS - Math.floorMod(nowNanos, TIDY_LOOK_NANOS);
        loop().tickAt(this::tidyUp, nowNanos + pause);
    }

    /** Frees the memory of the replica; after its group was closed. */
    public void close() {
        stateMachine.endCapture("the replica was closed"); // or the next line would wait for what nobody needs
        checkpoints.close();
        try {
            stateMachine.close();
        } catch (RuntimeException e) {
            LOG.warn("{}: its storage did not close", GroupName.of(birth.shard()), e);
        }
    }

    /** The nodes of the voters. */
    List<String> members() {
        return ShardMembers.nodes(group.status().committedConfiguration());
    }

    /** What operators are shown. Any thread. */
    public RaftStatus raftStatus() {
        ReplicaStatus status = group.status();
        return new RaftStatus(
                status.role() == Role.LEADER,
                status.leader(),
                status.term(),
                status.commitIndex(),
                status.lastIndex(),
                members());
    }
}
