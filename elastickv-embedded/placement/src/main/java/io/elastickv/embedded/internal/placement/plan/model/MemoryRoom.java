package io.elastickv.embedded.internal.placement.plan.model;

/**
 * The amount of memory that a node can still fill before it refuses writes.
 *
 * <p>A node that stores its data on the heap has one memory limit, the heap. A node that stores its data off-heap has
 * two memory limits. The first is the size of the process. The second is the heap, which still holds the upper levels
 * of the indexes.
 *
 * @param offHeap whether the node keeps its values off the heap
 * @param heap the part of the heap that is set aside for data
 * @param process the memory of the whole process
 */
public record MemoryRoom(boolean offHeap, Pool heap, Pool process) {

    /** The value for a node that does not report its memory. Every replica is assumed to fit on such a node. */
    public static final MemoryRoom UNKNOWN = new MemoryRoom(false, Pool.UNLIMITED, Pool.UNLIMITED);

    /** The heap engine's overhead per entry, for the Java objects that hold the entry. */
    private static final long HEAP_ENTRY_BYTES = 136;

    private static final long DISK_ENTRY_BYTES = 40;

    /** Marks a node with disk storage in a way that earlier releases read as an unlimited heap. */
    private static final Pool HEAP_OF_DISK = new Pool(Long.MAX_VALUE / 4, Long.MAX_VALUE / 4);

    /** The off-heap engine's heap usage for the upper levels of its indexes, rounded up to a whole byte per key. */
    private static final long HEAP_BYTES_PER_INDEXED_KEY = 1;

    // The following constants estimate the overhead of an off-heap map. The map has a hash table, rounds each entry up
    // to whole allocation units, and touches some memory pages even when it is nearly empty.
    private static final long OFF_HEAP_ENTRY_BYTES = 20;
    private static final long OFF_HEAP_WASTE_DIVISOR = 16;
    private static final long PAGE_BYTES = 4096;
    private static final long MAX_SPARSE_BYTES = 3 << 20;

    // While a node receives a replica, it needs extra memory for buffers and garbage. A node with a larger heap uses
    // more of this extra memory, so the planner allows for up to 1/32 of the node's memory limit.
    private static final long TRANSFER_DIVISOR = 32;
    private static final long MAX_TRANSFER_BYTES = 64 << 20;

    /**
     * The fraction of a node's data capacity that must stay free for new writes after the node receives a replica.
     * Applies only to optional moves, such as a move that balances load.
     */
    private static final double SPARE_SHARE = 0.1;

    /** How close to its limit a new replica may bring a node. */
    public enum Margin {
        /** The replica may fill the node up to its limit. Used for repairs and for moves that an operator requests. */
        NONE(0),
        /**
         * The new replica is accepted even if the node's estimated memory use would then exceed the node's limit by up
         * to 8 %. Used when a node that has lost its data gets one of its former replicas back, because the estimate is
         * pessimistic and the replica did fit before.
         *
         * <p>The extra 8 % lets a nearly full node get all its replicas back after losing its data. The memory estimate
         * for a replica is above the real size, and includes temporary memory for copying. For example, replicas that
         * really used 98 % of the node's memory limit might be estimated at 104 %. With a strict limit, the last of
         * them would be refused.
         */
        OVERDRAFT(-0.08);

        private final double shareOfLimit;

        Margin(double shareOfLimit) {
            this.shareOfLimit = shareOfLimit;
        }
    }

    /**
     * The free space and the limit of one kind of memory, which is either the heap or the whole process.
     *
     * @param freeBytes the bytes left below the limit; negative if the limit is exceeded
     * @param limitBytes the usage at which the node refuses writes
     */
    public record Pool(long freeBytes, long limitBytes) {

        /** A pool that is never exhausted. */
        public static final Pool UNLIMITED = new Pool(Long.MAX_VALUE / 2, Long.MAX_VALUE / 2);

        private Pool minus(long bytes) {
            return new Pool(freeBytes - withTransfer(bytes), limitBytes);
        }

        private long withTransfer(long bytes) {
            return bytes + Math.min(bytes, Math.min(limitBytes / TRANSFER_DIVISOR, MAX_TRANSFER_BYTES));
        }

        private boolean fits(long bytes, Margin margin) {
            return leaves(bytes, margin.shareOfLimit * limitBytes);
        }

        private boolean leaves(long bytes, double spareBytes) {
            return freeBytes - withTransfer(bytes) >= spareBytes;
        }
    }

    /** Returns the room of a node that stores its entries on disk. The disk takes the place of the process's memory. */
    public static MemoryRoom ofDisk(Pool disk) {
        return new MemoryRoom(true, HEAP_OF_DISK, disk);
    }

    /** Returns whether the node can receive a replica, including the temporary memory of the transfer. */
    public boolean fits(DataSize replica, Margin margin) {
        return heap.fits(heapBytes(replica), margin) && process.fits(processBytes(replica), margin);
    }

    /**
     * Returns whether the node can receive a replica and still have room for new writes.
     *
     * <p>The node must keep 10 % of its data capacity free for new writes. Memory that the application occupies is not
     * part of that capacity. For example, if the application leaves only 100 MB for data, just 10 MB must stay free, so
     * small replicas still fit.
     *
     * @param held the data of the replicas that the node already has
     */
    public boolean fitsAmply(DataSize replica, DataSize held) {
        long capacityBytes = Math.min(process.limitBytes, Math.max(0, process.freeBytes) + processBytes(held));
        return heap.leaves(heapBytes(replica), SPARE_SHARE * heap.limitBytes)
                && process.leaves(processBytes(replica), SPARE_SHARE * capacityBytes);
    }

    /** Returns the room that is left while the node receives a replica. */
    public MemoryRoom minus(DataSize replica) {
        return new MemoryRoom(offHeap, heap.minus(heapBytes(replica)), process.minus(processBytes(replica)));
    }

    /**
     * Describes how much memory a replica needs and how much is free, for a replica that does not fit. The text starts
     * with "needs", so that the caller can put the node's name in front of it.
     */
    public String describeShortage(DataSize replica) {
        boolean ofHeap = !offHeap || !heap.fits(heapBytes(replica), Margin.NONE);
        Pool pool = ofHeap ? heap : process;
        return "needs " + Descriptions.bytes(pool.withTransfer(ofHeap ? heapBytes(replica) : processBytes(replica)))
                + (ofHeap ? " of heap" : isDisk() ? " of disk space" : " of memory")
                + " and has " + Descriptions.bytes(Math.max(0, pool.freeBytes))
                + " free";
    }

    /** Returns the heap that a replica needs on this node. */
    public long heapBytes(DataSize replica) {
        return offHeap
                ? HEAP_BYTES_PER_INDEXED_KEY * replica.entries()
                : replica.indexBytes() + replica.dataBytes() + HEAP_ENTRY_BYTES * replica.entries();
    }

    private boolean isDisk() {
        return heap.limitBytes == HEAP_OF_DISK.limitBytes;
    }

    private long processBytes(DataSize replica) {
        if (isDisk()) {
            // While a replica arrives, its snapshot and its database are both on the disk.
            return 2 * (replica.dataBytes() + DISK_ENTRY_BYTES * replica.entries());
        }
        if (!offHeap) {
            return 0;
        }
        return replica.indexBytes()
                + replica.dataBytes()
                + replica.dataBytes() / OFF_HEAP_WASTE_DIVISOR
                + OFF_HEAP_ENTRY_BYTES * replica.entries()
                + Math.min(PAGE_BYTES * replica.entries(), MAX_SPARSE_BYTES);
    }
}
