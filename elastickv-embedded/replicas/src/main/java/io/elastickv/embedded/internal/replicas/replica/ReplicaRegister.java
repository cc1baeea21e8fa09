package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.ReplicaRecords;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The durable list of this node's replicas. The list stores two things for each replica. The {@link ReplicaKey}
 * identifies the replica in its Raft group. The origin consists of the slots and members with which the shard started.
 * Only one thread at a time may modify the list, but any thread may read the list.
 */
final class ReplicaRegister {

    /**
     * The version to pass to {@link #remove} so that this node can never have a replica of the shard again. After a
     * removal, a new replica of the shard needs a {@link ReplicaKey#version} above the version that was passed. No
     * replica can have a version above this constant.
     */
    static final long FOR_GOOD = 999_999_999_999_999_999L;

    private final String self;
    private final ReplicaRecords directory;
    private final NodeLog log;
    /** The shards that the cluster was formed with. */
    private final Map<Integer, SplitOrigin> formed = new HashMap<>();

    private volatile @Nullable HeldReplicas held;
    /** Whether the list in memory has entries that are not saved yet. */
    private boolean unsaved;

    /** Creates a register, which is empty until {@link #open} is called. */
    ReplicaRegister(String self, ReplicaRecords directory, NodeLog log) {
        this.self = self;
        this.directory = directory;
        this.log = log;
    }

    /**
     * Reads the replica list from the data directory. If the directory is new to the cluster, creates and stores the
     * list of the replicas that {@code layout} assigns to this node.
     *
     * @param known whether the directory already contained the layout, which means that it has been part of the cluster
     *     before
     * @throws IllegalStateException if the directory's files contradict each other
     */
    void open(ClusterLayout layout, boolean known) {
        layout.groups().forEach(placement -> formed.put(placement.id(), SplitOrigin.formed(layout, placement)));
        HeldReplicas replicas = directory.replicas(layout);
        if (replicas == null) {
            if (known) {
                throw new IllegalStateException("dataDirectory = " + directory.path() + ": file '" + HeldReplicas.FILE
                        + "' is missing; restore the file, or give the node an empty directory so that the"
                        + " node rejoins as a new member");
            }
            replicas = HeldReplicas.initial(layout, self, directory.nodeId());
            directory.saveReplicas(replicas);
        }
        held = replicas;
    }

    /** Returns whether {@link #open} has been called. */
    boolean isOpen() {
        return held != null;
    }

    /** Returns the current replica list. Must be called after {@link #open}. */
    HeldReplicas held() {
        return Objects.requireNonNull(held);
    }

    /** Returns the key of the local replica of {@code shard}, or null if there is none. */
    @Nullable
    ReplicaKey key(int shard) {
        HeldReplicas replicas = held;
        return replicas == null ? null : replicas.key(shard);
    }

    /** Returns the shards whose local replica was removed and has not been replaced. */
    Set<Integer> gone() {
        Set<Integer> gone = new TreeSet<>(held().removed().keySet());
        gone.removeAll(held().held().keySet());
        return gone;
    }

    /**
     * Returns the slots and members with which {@code shard} started. The first of these sources that has the shard is
     * used:
     *
     * <ul>
     *   <li>the shards that the cluster was formed with;
     *   <li>this node's replica list;
     *   <li>{@code requestedOrigin}, which may be null.
     * </ul>
     */
    @Nullable
    SplitOrigin origin(int shard, @Nullable SplitOrigin requestedOrigin) {
        SplitOrigin origin = formed.get(shard);
        origin = origin == null ? held().splitOrigins().get(shard) : origin;
        return origin == null ? requestedOrigin : origin;
    }

    /** Returns the slots and members with which a shard started. The shard must have a local replica. */
    SplitOrigin origin(int shard) {
        SplitOrigin origin = origin(shard, null);
        if (origin == null) {
            throw new IllegalStateException("shard " + shard
                    + ": the data directory has a replica, but the shard is not one of the cluster's"
                    + " initial shards, and no split that created it is recorded");
        }
        return origin;
    }

    /**
     * Durably adds a replica to the list. {@code origin} names the shard, and gives the slots and members with which
     * the shard started.
     */
    void add(SplitOrigin origin, ReplicaKey key) {
        keep(held().with(origin, key));
    }

    /**
     * Durably gives the local replica of {@code shard} a new Raft member ID, and returns that ID. The ID is built from
     * a {@link ReplicaKey}, which combines this data directory's ID with {@code version}. For {@code version}, pass the
     * number of the Raft configuration that the caller will write next to make the new ID a member.
     */
    String rename(int shard, long version) {
        ReplicaKey key = ReplicaKey.added(directory.nodeId(), version);
        keep(held().renamed(shard, key));
        return MemberId.of(self, key.text());
    }

    /** Durably rules out new replicas of {@code shard} up to a version, and keeps the present replica. */
    void ban(int shard, long version) {
        keep(held().banning(shard, version));
    }

    /** Reverts an {@link #add}. The added replica must not have voted or acknowledged an entry. */
    void undo(HeldReplicas before) {
        keep(before);
    }

    /**
     * Durably removes the replica of {@code shard} from the list. If this node gets another replica of the shard later,
     * that replica's {@link ReplicaKey#version} must be higher than {@code version}.
     */
    void remove(int shard, long version) {
        keep(held().without(shard, version));
    }

    /**
     * Durably removes a replica that never voted or acknowledged an entry. Its {@link ReplicaKey} may be used again.
     */
    void removeUnused(int shard) {
        keep(held().withoutUnused(shard));
    }

    /** Returns whether {@code shard} was removed permanently, so that this node never has a replica of it again. */
    boolean isGoneForGood(int shard) {
        return key(shard) == null && held().removed().getOrDefault(shard, 0L) >= FOR_GOOD;
    }

    private void keep(HeldReplicas replicas) {
        directory.saveReplicas(replicas);
        held = replicas;
        unsaved = false;
    }

    /**
     * Adds the local replica of a shard that a split has created to this node's replica list, in memory only.
     * {@link #save} makes the change durable.
     *
     * @return whether the replica was added. The result is false if the split did not assign the replica to this node's
     *     data directory. The result is also false if the replica has already been removed from this node.
     */
    boolean admit(SplitOffs.Handed handed) {
        for (String member : handed.origin().members().members()) {
            if (!MemberId.node(member).equals(self)) {
                continue;
            }
            ReplicaKey key = ReplicaKey.parse(MemberId.key(member));
            if (key.isIn(directory.nodeId()) && !held().wasRemoved(handed.shard(), key)) {
                held = held().with(handed.origin(), key);
                unsaved = true;
                return true;
            }
        }
        return false;
    }

    /** Saves the replicas that {@link #admit} has added, if there are any. */
    void save() {
        if (unsaved) {
            directory.saveReplicas(held());
            unsaved = false;
        }
    }

    /**
     * Returns the request with which {@link ShardFactory} creates a replica that is in the list.
     *
     * @param handed the initial state that the local replica of the parent shard produced in a split, or null if there
     *     is none
     */
    ShardFactory.Request request(int shard, SplitOffs.@Nullable Handed handed) {
        SplitOrigin origin = origin(shard);
        // Choose the Raft configuration with which the replica starts. If a split created the shard, the shard's
        // initial data is not in its own log, but comes from the shard that was split. A replica that never received
        // that data must not start as a voter, or it could be elected leader without the data. Such a replica starts
        // with a configuration that has no members.
        boolean begun =
                !origin.isSplitOff() || handed != null || log.group(shard).firstIndex() > 1;
        Configuration initial = begun && isFirstMember(shard) ? origin.members() : Configuration.EMPTY;
        return new ShardFactory.Request(origin, member(shard), initial, handed);
    }

    /** Returns whether the local replica is one of the members with which its shard started. */
    boolean isFirstMember(int shard) {
        return origin(shard).members().contains(member(shard));
    }

    private String member(int shard) {
        return MemberId.of(self, Objects.requireNonNull(key(shard)).text());
    }

    /** Returns whether the replica has never written to the log, and so cannot have voted or acknowledged an entry. */
    boolean isUnwritten(int shard) {
        return log.group(shard).isUnwritten();
    }
}
