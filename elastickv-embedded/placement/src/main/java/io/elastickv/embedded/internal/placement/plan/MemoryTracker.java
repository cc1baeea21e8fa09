package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Margin;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the memory that each node has left once all running and planned operations have delivered their data.
 *
 * <p>Each node reports its free memory, together with a list of the replicas that this figure already accounts for. If
 * the node has or will soon get a replica that is not on the list, this class subtracts the replica's size. A replica
 * that is being transferred is thus counted exactly once, however old the report is.
 *
 * <p>Memory that an operation will release is not counted as free until the node reports it as free.
 */
final class MemoryTracker {

    /**
     * A merge moves data in chunks, and the planner assumes that a chunk has at most {@code heapLimit / CHUNK_DIVISOR}
     * bytes. The heap limit is the heap usage at which a node refuses writes.
     *
     * <p>A merge never divides a slot, so a single very large slot can make the merge move more data at once than this
     * limit allows. The planner does not budget memory for that case. Instead, the merge itself checks that the
     * receiving nodes have enough memory for the slot.
     */
    private static final int CHUNK_DIVISOR = 8;

    private static final MemoryView.Node UNREPORTED = new MemoryView.Node(MemoryRoom.UNKNOWN, Set.of());

    private final NodeTable nodes;
    private final ShardTable shards;
    private final MemoryView.Node[] reported;
    private final MemoryRoom[] rooms;
    private final DataSize[] footprints;

    /** The data that each node has or is about to get. */
    private final DataSize[] held;

    MemoryTracker(MemoryView view, NodeTable nodes, ShardTable shards) {
        this.nodes = nodes;
        this.shards = shards;
        this.reported = new MemoryView.Node[nodes.size];
        this.rooms = new MemoryRoom[nodes.size];
        this.footprints = new DataSize[shards.size];
        this.held = new DataSize[nodes.size];
        for (int s = 0; s < shards.size; s++) {
            footprints[s] = view.footprints().getOrDefault(shards.state(s).id(), DataSize.NONE);
        }
        for (int n = 0; n < nodes.size; n++) {
            reported[n] = view.nodes().getOrDefault(nodes.name(n), UNREPORTED);
            rooms[n] = reported[n].room();
            held[n] = DataSize.NONE;
            for (int i = 0; i < shards.countOn(n); i++) {
                takeReplica(shards.on(n, i), n);
            }
        }
    }

    /**
     * Subtracts the size of a replica from the node's free memory, unless the free memory that the node reported
     * already accounts for the replica.
     */
    void takeReplica(int shard, int node) {
        held[node] = held[node].plus(footprints[shard]);
        if (!reported[node].counted().contains(shards.state(shard).id())) {
            rooms[node] = rooms[node].minus(footprints[shard]);
        }
    }

    /** Accounts for the data that the replicas of {@code left} receive in a merge. */
    void takeMerge(int left, int right) {
        for (int i = 0; i < shards.replicaCount(left); i++) {
            int node = shards.node(left, i);
            if (node != NodeTable.UNKNOWN) {
                rooms[node] = rooms[node].minus(growthInMerge(right, node));
            }
        }
    }

    boolean fits(int shard, int node, Margin margin) {
        return rooms[node].fits(footprints[shard], margin);
    }

    /** Returns whether the shard fits on the node and leaves the node room for new writes. */
    boolean fitsAmply(int shard, int node) {
        return rooms[node].fitsAmply(footprints[shard], held[node]);
    }

    /** Describes how much memory the shard needs and how much the node has free, for a shard that does not fit. */
    String describeShortage(int shard, int node) {
        return "node " + nodes.name(node) + " " + rooms[node].describeShortage(footprints[shard]);
    }

    /** Describes a node that has too little memory for the merge, or returns null if all nodes have enough. */
    @Nullable
    String shortageInMerge(int left, int right) {
        if (footprints[right].equals(DataSize.NONE)) {
            return null;
        }
        for (int i = 0; i < shards.replicaCount(left); i++) {
            int node = shards.node(left, i);
            if (node != NodeTable.UNKNOWN && !rooms[node].fits(growthInMerge(right, node), Margin.NONE)) {
                return "node " + nodes.name(node) + " " + rooms[node].describeShortage(growthInMerge(right, node));
            }
        }
        return null;
    }

    /**
     * Returns the additional memory that a node needs while the shard {@code right} is merged into its neighbor.
     *
     * <p>A merge copies the data of the shard {@code right} into the neighboring shard, one chunk at a time. A node
     * with on-heap storage frees each original chunk as soon as the chunk has moved. A node with off-heap storage frees
     * the original chunks only when the shard {@code right} is deleted. Until then, the off-heap node holds that
     * shard's data twice.
     */
    private DataSize growthInMerge(int right, int node) {
        DataSize whole = footprints[right];
        MemoryRoom room = rooms[node];
        return room.offHeap() || !shards.isOn(right, node)
                ? whole
                : new DataSize(0, Math.min(whole.dataBytes(), room.heap().limitBytes() / CHUNK_DIVISOR), 0);
    }
}
