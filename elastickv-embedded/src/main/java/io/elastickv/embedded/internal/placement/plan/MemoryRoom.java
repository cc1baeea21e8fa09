package io.elastickv.embedded.internal.placement.plan;

/**
 * The memory that a node can still fill before it refuses writes. A node with the heap engine is limited by its heap. A
 * node with the off-heap engine is limited by the size of its process, and by its heap for the key index.
 *
 * @param offHeap whether the node keeps its values off the heap
 * @param heap the part of the heap that is set aside for data
 * @param process the memory of the whole process
 */
public record MemoryRoom(boolean offHeap, Pool heap, Pool process) {

    /** The room of a node that does not report its memory. Everything fits. */
    public static final MemoryRoom UNKNOWN = new MemoryRoom(false, Pool.UNLIMITED, Pool.UNLIMITED);

    /** The objects of one entry in a heap bucket. */
    private static final long HEAP_ENTRY_BYTES = 136;

    // An off-heap map has a hash table, rounds entries up to chunks, and touches some pages even when nearly empty.
    private static final long OFF_HEAP_ENTRY_BYTES = 20;
    private static final long OFF_HEAP_WASTE_DIVISOR = 16;
    private static final long PAGE_BYTES = 4096;
    private static final long MAX_SPARSE_BYTES = 3 << 20;

    // The buffers and garbage of a transfer grow with the receiver's heap.
    private static final long TRANSFER_DIVISOR = 32;
    private static final long MAX_TRANSFER_BYTES = 64 << 20;

    /** The share of a node's capacity for data that optional moves leave free for new writes. */
    private static final double SPARE_SHARE = 0.1;

    /** How close to its limit a new replica may bring a node. */
    public enum Margin {
        /** For repairs and for moves that an operator asks for. */
        NONE(0),
        /**
         * For a replica that the node had before it lost its data. A node that was full must be able to become as full
         * again, although the estimate is too high and includes the transfer.
         */
        OVERDRAFT(-0.08);

        private final double shareOfLimit;

        Margin(double shareOfLimit) {
            this.shareOfLimit = shareOfLimit;
        }
    }

    /**
     * One kind of memory.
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

    /** Returns whether the node can receive a replica, including the temporary memory of the transfer. */
    public boolean fits(Footprint replica, Margin margin) {
        return heap.fits(heapBytes(replica), margin) && process.fits(processBytes(replica), margin);
    }

    /**
     * Returns whether the node can receive a replica and still has room for new writes. The memory that the application
     * uses is not part of the capacity for data, so a large application does not keep a small store from being moved.
     *
     * @param held the data of the replicas that the node already has
     */
    boolean fitsAmply(Footprint replica, Footprint held) {
        long capacityBytes = Math.min(process.limitBytes, Math.max(0, process.freeBytes) + processBytes(held));
        return heap.leaves(heapBytes(replica), SPARE_SHARE * heap.limitBytes)
                && process.leaves(processBytes(replica), SPARE_SHARE * capacityBytes);
    }

    /** Returns the room that is left while the node receives a replica. */
    public MemoryRoom minus(Footprint replica) {
        return new MemoryRoom(offHeap, heap.minus(heapBytes(replica)), process.minus(processBytes(replica)));
    }

    /** Returns the share of the tighter of the two limits that a replica occupies. */
    public double shareOf(Footprint replica) {
        return Math.max(
                (double) heapBytes(replica) / Math.max(1, heap.limitBytes),
                (double) processBytes(replica) / Math.max(1, process.limitBytes));
    }

    /** Describes the shortage for a replica that does not fit. The text continues a sentence about the node. */
    public String describeShortage(Footprint replica) {
        boolean ofHeap = !offHeap || !heap.fits(heapBytes(replica), Margin.NONE);
        Pool pool = ofHeap ? heap : process;
        return "needs " + Descriptions.bytes(pool.withTransfer(ofHeap ? heapBytes(replica) : processBytes(replica)))
                + (ofHeap ? " of heap" : " of memory") + " and has " + Descriptions.bytes(Math.max(0, pool.freeBytes))
                + " free";
    }

    private long heapBytes(Footprint replica) {
        return replica.indexBytes() + (offHeap ? 0 : replica.dataBytes() + HEAP_ENTRY_BYTES * replica.entries());
    }

    private long processBytes(Footprint replica) {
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
