package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.heap.BatchSize;
import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * A block of key-value entries in a backup. The shard's leader builds the block, and the backup file stores the block
 * unchanged. The block's checksum is verified twice: when the block arrives from the leader, and when the block is read
 * from the backup file.
 *
 * @param entries the number of entries
 * @param crc the checksum of the payload
 * @param payload the encoded entries, from position 0 to the limit; must not be modified
 */
public record EntryBlock(int entries, int crc, ByteBuffer payload) {

    /** Receives the entries of a block. */
    @FunctionalInterface
    interface EntryVisitor {

        /**
         * Receives one entry. The visitor takes ownership of the arrays.
         *
         * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
         */
        void visit(byte[] key, byte[] value, long expiresAtMillis);
    }

    /** Returns whether the payload matches the CRC. */
    public boolean isIntact() {
        return crc == Hashes.crc32c(new CRC32C(), payload, 0, payload.limit());
    }

    /**
     * Checks that the payload consists of exactly the declared number of well-formed entries.
     *
     * @throws MalformedBlockException if the payload is malformed
     */
    void check() {
        walk((keyAt, keyLength, valueLength, expiresAtMillis) -> {});
    }

    /**
     * Passes every entry to {@code visitor}.
     *
     * @throws MalformedBlockException if the payload is malformed
     */
    void forEach(EntryVisitor visitor) {
        walk((keyAt, keyLength, valueLength, expiresAtMillis) -> {
            byte[] key = new byte[keyLength];
            byte[] value = new byte[valueLength];
            payload.get(keyAt, key);
            payload.get(keyAt + keyLength, value);
            visitor.visit(key, value, expiresAtMillis);
        });
    }

    /**
     * Passes a copy of every key to {@code visitor}.
     *
     * @throws MalformedBlockException if the payload is malformed
     */
    public void forEachKey(Consumer<byte[]> visitor) {
        walk((keyAt, keyLength, valueLength, expiresAtMillis) -> {
            byte[] key = new byte[keyLength];
            payload.get(keyAt, key);
            visitor.accept(key);
        });
    }

    private interface Walker {
        void entry(int keyAt, int keyLength, int valueLength, long expiresAtMillis);
    }

    private void walk(Walker walker) {
        int at = 0;
        int end = payload.limit();
        for (int i = 0; i < entries; i++) {
            if (end - at < BackupFormat.ENTRY_HEADER_BYTES) {
                throw new MalformedBlockException(at, "entry " + i + " of " + entries + " is missing");
            }
            int keyLength = payload.getInt(at);
            int valueLength = payload.getInt(at + 4);
            long expiresAtMillis = payload.getLong(at + 8);
            int keyAt = at + BackupFormat.ENTRY_HEADER_BYTES;
            if (keyLength < 1
                    || keyLength > Limits.MAX_KEY_BYTES
                    || valueLength < 0
                    || valueLength > Limits.MAX_VALUE_BYTES
                    || keyLength + valueLength > end - keyAt
                    || expiresAtMillis < 0) {
                throw new MalformedBlockException(
                        at,
                        "an entry is invalid: it has a key of " + keyLength + " bytes, a value of " + valueLength
                                + " bytes and the expiry time " + expiresAtMillis);
            }
            walker.entry(keyAt, keyLength, valueLength, expiresAtMillis);
            at = keyAt + keyLength + valueLength;
        }
        if (at < end) {
            throw new MalformedBlockException(at, (end - at) + " extra bytes follow the last entry");
        }
    }

    /** Thrown if a payload does not match its block header. */
    static final class MalformedBlockException extends RuntimeException {

        private static final long serialVersionUID = 1L;
        private final int offset;

        MalformedBlockException(int offset, String message) {
            super(message);
            this.offset = offset;
        }

        /** Returns the offset of the error within the payload. */
        int offset() {
            return offset;
        }
    }

    /** Collects entries into blocks. Not thread-safe. */
    public static final class Builder {
        private static final int TARGET_BYTES = BatchSize.upTo(BackupFormat.BLOCK_TARGET_BYTES);

        private final CRC32C crc = new CRC32C();
        private ByteBuffer payload = ByteBuffer.allocate(TARGET_BYTES + (4 << 10));
        private int entries;

        /** Adds an entry. */
        public void add(byte[] key, byte[] value, long expiresAtMillis) {
            int size = BackupFormat.ENTRY_HEADER_BYTES + key.length + value.length;
            if (size > payload.remaining()) {
                ByteBuffer larger = ByteBuffer.allocate(payload.position() + size);
                larger.put(payload.flip());
                payload = larger;
            }
            payload.putInt(key.length)
                    .putInt(value.length)
                    .putLong(expiresAtMillis)
                    .put(key)
                    .put(value);
            entries++;
        }

        /** Returns whether the block has reached the target size. */
        public boolean isFull() {
            return payload.position() >= TARGET_BYTES;
        }

        public boolean isEmpty() {
            return entries == 0;
        }

        /** Returns the finished block and starts a new, empty block. */
        public EntryBlock build() {
            ByteBuffer done = payload.flip();
            EntryBlock block = new EntryBlock(
                    entries,
                    Hashes.crc32c(crc, done, 0, done.limit()),
                    done.slice().asReadOnlyBuffer());
            payload = ByteBuffer.allocate(TARGET_BYTES + (4 << 10));
            entries = 0;
            return block;
        }
    }
}
