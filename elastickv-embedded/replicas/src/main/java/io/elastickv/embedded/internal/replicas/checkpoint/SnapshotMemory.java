package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Margin;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Divides a node's free memory among the snapshots that the node is fetching and loading (ADR 0008). Thread-safe.
 *
 * <ul>
 *   <li>A snapshot that fits below the node's limit is loaded beside the replica's old state.
 *   <li>Otherwise the replica discards its old state first, so only the amount by which the replica grows must fit.
 *   <li>A snapshot whose growth would exhaust the heap or the process's memory is refused, and the replica asks again
 *       later. If one shard has grown and another has shrunk, the first shard therefore waits for the second.
 * </ul>
 */
public final class SnapshotMemory {

    /**
     * Snapshots may exceed the data's share of the heap by the size of that share divided by this number. The other
     * replicas accept some writes after they have become full, and a lagging replica must be able to follow them.
     */
    private static final long HEAP_EXCESS_DIVISOR = 5;

    /** This much always fits, so that a node that is short of memory can still follow and read the catalog. */
    private static final DataSize NEGLIGIBLE = new DataSize(4096, 1 << 20, 1 << 20);

    private final Supplier<MemoryRoom> belowLimit;
    private final Supplier<MemoryRoom> physical;
    private final DataSize negligible;
    private final Map<Object, Supplier<DataSize>> reserved = new HashMap<>();

    /**
     * Creates an instance.
     *
     * @param belowLimit measures the free memory below the node's configured limit
     * @param physical measures the free memory below the limits of the JVM and the operating system
     * @param negligible the amount of data that fits regardless of the free memory
     */
    public SnapshotMemory(Supplier<MemoryRoom> belowLimit, Supplier<MemoryRoom> physical, DataSize negligible) {
        this.belowLimit = belowLimit;
        this.physical = physical;
        this.negligible = negligible;
    }

    /** Returns the instance for a node. */
    public static SnapshotMemory of(NodeConfig config) {
        return new SnapshotMemory(NodeStores.guard(config)::room, NodeStores.physicalGuard(config)::room, NEGLIGIBLE);
    }

    /**
     * Reserves memory for the amount by which a replica grows. A lower {@code memoryLimit} does not apply here, because
     * a replica that catches up and is then full is better than a replica that stays behind.
     *
     * @param transfer identifies the reservation, and replaces its earlier reservation
     * @param current measures the replica's state
     * @throws IOException if the snapshot does not fit
     */
    synchronized void reserveGrowth(Object transfer, DataSize snapshot, Supplier<DataSize> current) throws IOException {
        DataSize growth = snapshot.beyond(current.get());
        if (!fits(growth, roomForGrowth(transfer), Margin.OVERDRAFT)) {
            MemoryRoom left = leftFor(transfer, physical);
            throw new IOException("the snapshot does not fit: this node " + left.describeShortage(growth)
                    + ". If this message repeats, give the node as much memory as the other nodes, or delete data");
        }
        reserved.put(transfer, () -> snapshot.beyond(current.get()));
    }

    /**
     * Raises a reservation to the whole snapshot, if the snapshot fits beside the old state. Returns whether it does.
     */
    synchronized boolean reserveSecondCopy(Object transfer, DataSize snapshot) {
        if (!fits(snapshot, leftFor(transfer, belowLimit), Margin.NONE)) {
            return false;
        }
        reserved.replace(transfer, () -> snapshot);
        return true;
    }

    /** Ends the reservation of a transfer, if there is one. */
    synchronized void release(Object transfer) {
        reserved.remove(transfer);
    }

    private boolean fits(DataSize needed, MemoryRoom room, Margin margin) {
        return needed.beyond(negligible).equals(DataSize.NONE) || room.fits(needed, margin);
    }

    private MemoryRoom leftFor(Object transfer, Supplier<MemoryRoom> room) {
        MemoryRoom left = room.get();
        for (Map.Entry<Object, Supplier<DataSize>> other : reserved.entrySet()) {
            if (!other.getKey().equals(transfer)) {
                left = left.minus(other.getValue().get());
            }
        }
        return left;
    }

    /**
     * Checks that the node has room for more entries.
     *
     * @param bytes the size of the entries in a checkpoint
     */
    public synchronized void checkRoom(long entries, long bytes) throws IOException {
        DataSize size = new DataSize(entries, Math.max(0, bytes - ShardCheckpoints.ENTRY_OVERHEAD_BYTES * entries), 0);
        MemoryRoom left = roomForGrowth(this);
        if (!left.fits(size, Margin.OVERDRAFT)) {
            throw new IOException("this node " + left.describeShortage(size));
        }
    }

    private MemoryRoom roomForGrowth(Object transfer) {
        MemoryRoom left = leftFor(transfer, physical);
        Pool heap = left.heap();
        Pool withExcess = new Pool(heap.freeBytes() + heap.limitBytes() / HEAP_EXCESS_DIVISOR, heap.limitBytes());
        return new MemoryRoom(left.offHeap(), withExcess, left.process());
    }
}
