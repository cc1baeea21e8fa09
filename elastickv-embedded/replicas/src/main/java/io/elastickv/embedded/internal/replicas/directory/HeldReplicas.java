package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which replicas a data directory holds. Each replica is listed with its {@link ReplicaKey}, which identifies
 * the replica in its Raft group. Immutable.
 *
 * <p>The record also remembers the {@code ReplicaKey} of each removed replica, so that this identifier is never used
 * again. A new replica with the same identifier would count as the same Raft member, but would lack that member's votes
 * and acknowledged log entries.
 *
 * <p>In format 2, the file {@code replicas} has these lines:
 *
 * <ul>
 *   <li>{@code elastickv-replicas 2}
 *   <li>{@code cluster=} with the cluster's ID, and {@code node=} with the data directory's ID
 *   <li>{@code replica=shard key} for each replica, with the shard's ID and the {@link ReplicaKey}
 *   <li>{@code birth=shard}, followed by the text of a {@link SplitOrigin}, for each replica of a shard that a split
 *       created
 *   <li>{@code removed=shard version} for each shard whose replica was removed, with the highest
 *       {@link ReplicaKey#version} that must not be used again
 *   <li>a checksum of the preceding lines (see {@link CheckedText})
 * </ul>
 *
 * <p>A replica without a {@code birth=} line belongs to one of the cluster's initial shards. Format 1, which can also
 * be read, has no {@code birth=} lines.
 *
 * @param clusterId the cluster ID, as 32 hexadecimal digits
 * @param nodeId the ID of the data directory
 * @param held the key of each replica, by shard
 * @param splitOrigins for each shard that a split created, the slots and members with which the shard started
 * @param removed for each shard whose replica was removed, the highest {@link ReplicaKey#version} that must not be used
 *     again
 */
public record HeldReplicas(
        String clusterId,
        String nodeId,
        SortedMap<Integer, ReplicaKey> held,
        SortedMap<Integer, SplitOrigin> splitOrigins,
        SortedMap<Integer, Long> removed) {

    /** The name of the file. */
    public static final String FILE = "replicas";

    public static final String KIND = "elastickv-replicas";
    public static final int VERSION = 2;
    public static final int OLDEST_VERSION = 1;

    /**
     * The format number that is written to the {@value #FILE} file to lock release 0.0.1 out of the data directory.
     * That release does not know this number, and so rejects the directory. A node writes this number once its log may
     * contain commands that release 0.0.1 does not support. The rest of the file is the same as with the usual format
     * number, {@link #VERSION}.
     */
    public static final int NEWEST_VERSION = 3;

    public HeldReplicas {
        held = new TreeMap<>(held);
        splitOrigins = new TreeMap<>(splitOrigins);
        removed = new TreeMap<>(removed);
    }

    /**
     * Returns the replicas that node {@code name} holds when the node enters a cluster. {@code nodeId} is the ID of the
     * node's data directory.
     *
     * <p>A node starts with replicas only if the node helped to form the cluster and still uses the same data
     * directory. The node then holds the replicas that {@code layout} assigns to it. Any other node starts without
     * replicas, for example a node that lost its data directory and now uses a new one.
     */
    public static HeldReplicas initial(ClusterLayout layout, String name, String nodeId) {
        SortedMap<Integer, ReplicaKey> held = new TreeMap<>();
        Member initial = layout.initialMember(name);
        if (initial != null && initial.nodeId().equals(nodeId)) {
            for (ShardPlacement placement : layout.groups()) {
                if (placement.replicas().contains(name)) {
                    held.put(placement.id(), ReplicaKey.initial(nodeId));
                }
            }
        }
        return new HeldReplicas(layout.clusterIdText(), nodeId, held, new TreeMap<>(), new TreeMap<>());
    }

    /** Returns the key of the replica of {@code shard}, or null if the directory holds no such replica. */
    public @Nullable ReplicaKey key(int shard) {
        return held.get(shard);
    }

    /**
     * Returns whether an earlier removal of this node's replica of {@code shard} forbids using {@code key} as the ID of
     * a new replica. Each key contains a version number ({@link ReplicaKey#version}), and a removal bans all keys up to
     * a certain version. For example, after a removal that bans versions up to 7, this method returns true for a key
     * with version 7 and false for version 8.
     */
    public boolean wasRemoved(int shard, ReplicaKey key) {
        Long version = removed.get(shard);
        return version != null && key.version() <= version;
    }

    /** Returns a copy with an added replica of one of the cluster's initial shards. */
    HeldReplicas with(int shard, ReplicaKey key) {
        return with(shard, key, splitOrigins);
    }

    /** Returns a copy with an added replica of the shard that {@code origin} describes. */
    public HeldReplicas with(SplitOrigin origin, ReplicaKey key) {
        if (!origin.isSplitOff()) {
            return with(origin.shard(), key);
        }
        SortedMap<Integer, SplitOrigin> more = new TreeMap<>(splitOrigins);
        more.put(origin.shard(), origin);
        return with(origin.shard(), key, more);
    }

    private HeldReplicas with(int shard, ReplicaKey key, SortedMap<Integer, SplitOrigin> newOrigins) {
        if (held.containsKey(shard) || wasRemoved(shard, key)) {
            throw new IllegalArgumentException("shard " + shard + ": cannot add replica " + key.text()
                    + " to this node. Either the node already has a replica of the shard, or this replica was removed"
                    + " from the node earlier. The node's replica records are: " + this);
        }
        SortedMap<Integer, ReplicaKey> more = new TreeMap<>(held);
        more.put(shard, key);
        return new HeldReplicas(clusterId, nodeId, more, newOrigins, removed);
    }

    /** Returns a copy in which the replica of {@code shard} has the given key. */
    public HeldReplicas renamed(int shard, ReplicaKey key) {
        SortedMap<Integer, ReplicaKey> changed = new TreeMap<>(held);
        changed.put(shard, key);
        return new HeldReplicas(clusterId, nodeId, changed, splitOrigins, removed);
    }

    /**
     * Returns a copy of this list of replicas in which the replica of {@code shard} is removed. The copy also bans old
     * replica IDs permanently: any later replica of the shard needs a {@link ReplicaKey#version} that is higher than
     * {@code version}.
     */
    public HeldReplicas without(int shard, long version) {
        ReplicaKey key = key(shard);
        return banning(shard, Math.max(version, key == null ? 0 : key.version()))
                .withoutUnused(shard);
    }

    /** Returns a copy in which any new replica of {@code shard} needs a version above {@code version}. */
    public HeldReplicas banning(int shard, long version) {
        SortedMap<Integer, Long> more = new TreeMap<>(removed);
        more.merge(shard, version, Math::max);
        return new HeldReplicas(clusterId, nodeId, held, splitOrigins, more);
    }

    /**
     * Returns a copy of this list of replicas in which the replica of {@code shard} is removed, but its ID
     * ({@link ReplicaKey}) stays available for a later replica. Use this method only for a replica that has never
     * participated in its Raft group. For any other replica, use {@link #without}, which bans the ID.
     */
    public HeldReplicas withoutUnused(int shard) {
        SortedMap<Integer, ReplicaKey> fewer = new TreeMap<>(held);
        fewer.remove(shard);
        SortedMap<Integer, SplitOrigin> remainingOrigins = new TreeMap<>(splitOrigins);
        remainingOrigins.remove(shard);
        return new HeldReplicas(clusterId, nodeId, fewer, remainingOrigins, removed);
    }

    /** Returns the text of the file. */
    public String toText() {
        return toText(VERSION);
    }

    String toText(int format) {
        StringBuilder text = new StringBuilder(KIND).append(' ').append(format).append('\n');
        text.append("cluster=").append(clusterId).append('\n');
        text.append("node=").append(nodeId).append('\n');
        held.forEach((shard, key) -> text.append("replica=" + shard + " " + key.text() + "\n"));
        splitOrigins.forEach((shard, origin) -> text.append("birth=" + shard + " " + origin.text() + "\n"));
        removed.forEach((shard, version) -> text.append("removed=" + shard + " " + version + "\n"));
        return CheckedText.seal(text.toString());
    }

    /**
     * Parses the lines between the file's header line and its checksum line.
     *
     * @throws IllegalArgumentException if a line is malformed
     */
    public static HeldReplicas ofLines(List<String> lines) {
        String clusterId = "";
        String nodeId = "";
        SortedMap<Integer, ReplicaKey> held = new TreeMap<>();
        SortedMap<Integer, SplitOrigin> splitOrigins = new TreeMap<>();
        SortedMap<Integer, Long> removed = new TreeMap<>();
        for (String line : lines) {
            int equals = line.indexOf('=');
            String field = line.substring(0, Math.max(0, equals));
            String value = line.substring(equals + 1);
            int space = value.indexOf(' ');
            String shard = value.substring(0, Math.max(0, space));
            switch (field) {
                case "cluster" -> clusterId = value;
                case "node" -> nodeId = value;
                case "replica" -> held.put(Integer.parseInt(shard), ReplicaKey.parse(value.substring(space + 1)));
                case "birth" -> {
                    int id = Integer.parseInt(shard);
                    splitOrigins.put(id, SplitOrigin.parse(id, value.substring(space + 1)));
                }
                case "removed" -> removed.put(Integer.parseInt(shard), Long.parseLong(value.substring(space + 1)));
                default -> throw new IllegalArgumentException("unknown line '" + line + "'");
            }
        }
        return new HeldReplicas(clusterId, nodeId, held, splitOrigins, removed);
    }
}
