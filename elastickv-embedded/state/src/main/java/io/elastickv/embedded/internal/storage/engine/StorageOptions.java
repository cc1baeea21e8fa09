package io.elastickv.embedded.internal.storage.engine;

/**
 * The size parameters of a shard's storage. The heap engine uses only {@code slotsPerBucket}; the other parameters
 * apply to the off-heap engine. An off-heap map reserves address space for its whole capacity, but uses physical memory
 * only for the pages that have been written.
 *
 * @param slotsPerBucket the number of consecutive slots that share a bucket, which must be a power of two; each bucket
 *     starts at a multiple of this number
 * @param initialEntries the minimum capacity of an off-heap map in entries; {@link ChronicleTable} lowers the minimum
 *     if the entries are large
 * @param growthFactor the factor by which the capacity grows when a full off-heap map is replaced, up to the maximum
 *     size of a map
 * @param maxInlineValueBytes the maximum length of a value that is stored in one off-heap map entry; a longer value is
 *     divided into pieces of this size
 */
public record StorageOptions(int slotsPerBucket, int initialEntries, int growthFactor, int maxInlineValueBytes) {

    /**
     * The default options. With 256 slots per bucket, the 16,384 slots are divided into 64 buckets, regardless of the
     * number of shards.
     */
    public static final StorageOptions DEFAULTS = new StorageOptions(256, 16_384, 4, 16 * 1024);

    /** Checks that each parameter is within its allowed range. */
    public StorageOptions {
        if (slotsPerBucket < 1 || slotsPerBucket > 16384 || Integer.bitCount(slotsPerBucket) != 1) {
            throw new IllegalArgumentException("slotsPerBucket = " + slotsPerBucket + ": must be a power of two");
        }
        if (initialEntries < 1 || growthFactor < 2) {
            throw new IllegalArgumentException("initialEntries = " + initialEntries + ", growthFactor = " + growthFactor
                    + ": must be at least 1 and 2, respectively");
        }
        if (maxInlineValueBytes < 64 || maxInlineValueBytes > 64 * 1024) {
            throw new IllegalArgumentException(
                    "maxInlineValueBytes = " + maxInlineValueBytes + ": must be within 64-65536");
        }
    }
}
