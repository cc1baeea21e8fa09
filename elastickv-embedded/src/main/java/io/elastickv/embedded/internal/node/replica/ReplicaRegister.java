package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.node.directory.HeldReplicas;
import io.elastickv.embedded.internal.node.directory.ReplicaRecords;
import io.elastickv.embedded.internal.node.directory.SplitOrigin;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The durable list of this node's replicas. For each replica, the list has the key that identifies the replica in its
 * group, and the shard's split origin (its initial slots and members). Only one thread at a time may modify the list,
 * but any thread may read it.
 */
final class ReplicaRegister {

    /** A version higher than that of any replica key. A removal with this version is permanent. */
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
     * Reads the replica list from the data directory. For a directory that is new to the cluster, stores the list that
     * the layout specifies.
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
                        + "' is missing; restore it, or give the node an empty directory: it then comes back as a new"
                        + " member");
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
     * Returns the initial slots and members of {@code shard}. They are taken from the cluster's layout, the replica
     * list or {@code requestedOrigin}, in that order. Returns null if none of these has them.
     */
    @Nullable
    SplitOrigin origin(int shard, @Nullable SplitOrigin requestedOrigin) {
        SplitOrigin origin = formed.get(shard);
        origin = origin == null ? held().splitOrigins().get(shard) : origin;
        return origin == null ? requestedOrigin : origin;
    }

    /** Returns the split origin of a shard that has a local replica. */
    SplitOrigin origin(int shard) {
        SplitOrigin origin = origin(shard, null);
        if (origin == null) {
            throw new IllegalStateException("shard " + shard
                    + ": the data directory has a replica, but the shard is not in the layout and has no split origin");
        }
        return origin;
    }

    /** Durably adds a replica of the shard with the given split origin. */
    void add(SplitOrigin origin, ReplicaKey key) {
        keep(held().with(origin, key));
    }

    /**
     * Durably gives the replica of {@code shard} a new identity, valid from the configuration with the given
     * {@code version}. Returns the new member id.
     */
    String rename(int shard, long version) {
        ReplicaKey key = ReplicaKey.added(directory.nodeId(), version);
        keep(held().renamed(shard, key));
        return MemberId.of(self, key.text());
    }

    /** Reverts an {@link #add}. The added replica must not have voted or acknowledged an entry. */
    void undo(HeldReplicas before) {
        keep(before);
    }

    /**
     * Durably removes the replica of {@code shard}. Keys with a version up to {@code version} may not be used again.
     */
    void remove(int shard, long version) {
        keep(held().without(shard, version));
    }

    /** Durably removes a replica that never voted or acknowledged an entry. Its key may be used again. */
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
     * Adds the replica of a shard that was split off to the list in memory. {@link #save} makes the change durable.
     *
     * @return false if this data directory is not a member of the child's group, or its replica was already removed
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
     * @param handed the state that the local parent hands over, or null if there is none
     */
    ShardFactory.Request request(int shard, SplitOffs.@Nullable Handed handed) {
        SplitOrigin origin = origin(shard);
        String member = MemberId.of(self, Objects.requireNonNull(key(shard)).text());
        // A split-off replica that never received the state from its parent must not consider itself an initial member
        // of the group. The initial members can elect a leader among themselves, so a replica without the data could
        // otherwise take part in that election.
        boolean begun =
                !origin.isSplitOff() || handed != null || log.group(shard).firstIndex() > 1;
        boolean initial = begun && origin.members().contains(member);
        return new ShardFactory.Request(origin, member, initial ? origin.members() : Configuration.EMPTY, handed);
    }

    /** Returns whether the replica has never written to the log, and so cannot have voted or acknowledged an entry. */
    boolean isUnwritten(int shard) {
        return log.group(shard).isUnwritten();
    }
}
