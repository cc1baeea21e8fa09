package io.elastickv.embedded.internal.collection;

/**
 * The sizes up to which a collection counts as small, and the size of a stream's blocks. A small hash keeps its fields
 * in the order of insertion, and a small set of integers lists its members in numeric order. Each component corresponds
 * to a parameter of Redis's {@code CONFIG SET}.
 *
 * @param streamBlockEntries the number of entries in a full block, or 0 for no limit
 * @param streamBlockBytes the size of a full block, or 0 for no limit
 * @param sparseSketchBytes the size beyond which a HyperLogLog changes to the dense encoding
 */
public record Thresholds(
        long hashFields,
        long hashValueBytes,
        long setIntegers,
        long sortedSetMembers,
        long sortedSetMemberBytes,
        long streamBlockEntries,
        long streamBlockBytes,
        long sparseSketchBytes) {

    /** The defaults of Redis 7.0. */
    public static final Thresholds DEFAULT = new Thresholds(512, 64, 512, 128, 64, 100, 4096);

    /** No larger collection counts as small, because every change of a small collection rewrites all its elements. */
    static final int MAX_SMALL_BYTES = 128 * 1024;

    /** Creates thresholds with the default size of a sparse HyperLogLog. */
    public Thresholds(
            long hashFields,
            long hashValueBytes,
            long setIntegers,
            long sortedSetMembers,
            long sortedSetMemberBytes,
            long streamBlockEntries,
            long streamBlockBytes) {
        this(
                hashFields,
                hashValueBytes,
                setIntegers,
                sortedSetMembers,
                sortedSetMemberBytes,
                streamBlockEntries,
                streamBlockBytes,
                3000);
    }

    /** Returns these thresholds with another size of a sparse HyperLogLog. */
    public Thresholds withSparseSketchBytes(long bytes) {
        return new Thresholds(
                hashFields,
                hashValueBytes,
                setIntegers,
                sortedSetMembers,
                sortedSetMemberBytes,
                streamBlockEntries,
                streamBlockBytes,
                bytes);
    }
}
