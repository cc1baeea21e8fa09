package io.elastickv.embedded.internal.storage.checkpoint;

import java.nio.file.Path;

/**
 * The description of one data file in a checkpoint's manifest.
 *
 * <p>A bucket file holds the key-value entries of a range of slots. Two bucket files that one replica wrote have the
 * same entries if their {@code slots} and {@code lastChange} (the log index of the last write) are equal.
 *
 * <p>Bucket files from different replicas can differ even if they cover the same slots at the same log index. The files
 * include internal entries that store recent changes for watches, and each replica packs those changes into entries in
 * its own way (ADR 0030).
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
        /** A file that describes the database of a store on disk. The database itself is in the file's attachment. */
        DATABASE(3, ".database", 0x454B56434B440D0AL),

        /** A file that contains the entries of one bucket. */
        BUCKET(1, ".bucket", 0x454B56434B420D0AL),
        /** A file that contains the client sessions, which let a shard recognize retried requests. */
        SESSIONS(2, ".sessions", 0x454B56434B530D0AL);

        final int code;
        public final String suffix;

        /** The start of the file: the ASCII bytes "EKVCK", the first letter of the kind, CR and LF. */
        final long magic;

        Kind(int code, String suffix, long magic) {
            this.code = code;
            this.suffix = suffix;
            this.magic = magic;
        }
    }

    /** Returns the name of the file within the checkpoint directory. */
    public String name() {
        return name(kind, number);
    }

    static String name(Kind kind, long number) {
        return String.format("%016x", number) + kind.suffix;
    }

    /** Returns the directory that belongs to a data file of the kind {@link Kind#DATABASE}. */
    static Path attachmentOf(Path file) {
        return file.resolveSibling(file.getFileName() + CheckpointFormat.ATTACHMENT_SUFFIX);
    }

    CheckpointFile withNumber(long other) {
        return new CheckpointFile(kind, other, length, crc32c, slots, lastChange, keys, keyBytes, valueBytes);
    }
}
