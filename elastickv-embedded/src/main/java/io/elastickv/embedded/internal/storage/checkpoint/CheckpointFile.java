package io.elastickv.embedded.internal.storage.checkpoint;

/**
 * The description of one data file in a checkpoint's manifest.
 *
 * <p>A bucket file holds the key-value entries of a range of slots. Within one replica, two bucket files with equal
 * {@code slots} and {@code lastChange} have the same entries. Files of different replicas may still differ, because
 * each replica divides the history of key changes into blocks in its own way (ADR 0046).
 *
 * @param kind the type of the file's contents
 * @param number the number from which the file's name is derived; each replica numbers its files independently
 * @param length the length of the file in bytes
 * @param crc32c the CRC-32C checksum of the whole file
 * @param slots the slot range that the file covers. A bucket file holds key-value entries, all of which lie in this
 *     range. A file of client sessions covers the whole shard, from its first slot to its last slot.
 * @param lastChange the index of the last log entry that changed the file's bucket. For a file of client sessions, the
 *     value is the checkpoint's index.
 * @param keys the number of keys in a bucket file, or 0 for a sessions file
 * @param keyBytes the approximate total length of the keys, which is used to size the off-heap maps when the file is
 *     loaded
 * @param valueBytes the approximate total length of the values, which is used to size the off-heap maps when the file
 *     is loaded; each value counts as at most 16 KiB
 */
public record CheckpointFile(
        Kind kind,
        long number,
        long length,
        int crc32c,
        SlotSpan slots,
        long lastChange,
        long keys,
        long keyBytes,
        long valueBytes) {

    /** The type of a data file's contents. */
    public enum Kind {
        /** A file that contains the entries of one bucket. */
        BUCKET(1, ".bucket"),
        /** A file that contains the client sessions, which let a shard recognize retried requests. */
        SESSIONS(2, ".sessions");

        final int code;
        final String suffix;

        Kind(int code, String suffix) {
            this.code = code;
            this.suffix = suffix;
        }
    }

    /** Returns the name of the file within the checkpoint directory. */
    public String name() {
        return name(kind, number);
    }

    static String name(Kind kind, long number) {
        return String.format("%016x", number) + kind.suffix;
    }

    CheckpointFile withNumber(long other) {
        return new CheckpointFile(kind, other, length, crc32c, slots, lastChange, keys, keyBytes, valueBytes);
    }
}
