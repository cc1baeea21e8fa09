package io.elastickv.embedded.internal.storage.engine;

/**
 * The number and the average size of the entries for which an off-heap map is created.
 *
 * @param keyBytes the average length of a key
 * @param valueBytes the average length of a value
 */
record TableSize(long entries, double keyBytes, double valueBytes) {

    /** Chronicle Map's overhead per entry, for the lengths of the key and the value and for rounding. */
    static final int ENTRY_OVERHEAD_BYTES = 8;

    TableSize {
        entries = Math.max(1, entries);
        keyBytes = Math.max(1, keyBytes);
        valueBytes = Math.max(1, valueBytes);
    }

    double entryBytes() {
        return keyBytes + valueBytes + ENTRY_OVERHEAD_BYTES;
    }

    long bytes() {
        return (long) (entries * entryBytes());
    }

    TableSize withEntries(long count) {
        return new TableSize(count, keyBytes, valueBytes);
    }

    /** Returns how many entries of this average size fit into {@code bytes}. */
    long entriesIn(long bytes) {
        return (long) (bytes / entryBytes());
    }
}
