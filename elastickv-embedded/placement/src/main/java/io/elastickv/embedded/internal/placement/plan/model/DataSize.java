package io.elastickv.embedded.internal.placement.plan.model;

/**
 * The amount of data in a replica, in terms that do not depend on the storage engine. {@link MemoryRoom} converts a
 * footprint to the memory that a particular node would need.
 *
 * @param entries the number of entries
 * @param dataBytes the total length of the keys and values
 * @param indexBytes the size of the ordered indexes, which are in the same kind of memory as the values
 */
public record DataSize(long entries, long dataBytes, long indexBytes) {

    /** The footprint of an empty replica. */
    public static final DataSize NONE = new DataSize(0, 0, 0);

    /** Returns the component-wise maximum of the two footprints. */
    public DataSize max(DataSize other) {
        return new DataSize(
                Math.max(entries, other.entries),
                Math.max(dataBytes, other.dataBytes),
                Math.max(indexBytes, other.indexBytes));
    }

    /** Returns the sum of the two footprints. */
    public DataSize plus(DataSize other) {
        return new DataSize(entries + other.entries, dataBytes + other.dataBytes, indexBytes + other.indexBytes);
    }

    /** Returns the part of this footprint that exceeds {@code other}. */
    public DataSize beyond(DataSize other) {
        return new DataSize(
                Math.max(0, entries - other.entries),
                Math.max(0, dataBytes - other.dataBytes),
                Math.max(0, indexBytes - other.indexBytes));
    }
}
