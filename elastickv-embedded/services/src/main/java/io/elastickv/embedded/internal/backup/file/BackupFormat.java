package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Version 1 of the backup file format. The format is described in {@code docs/formats.md} and pinned by a golden test.
 * All numbers are big-endian, and every byte is covered by a CRC-32C checksum.
 */
public final class BackupFormat {

    static final int VERSION = 1;

    /** "EKVBAK\r\n". The line ending reveals a file that was corrupted by a text-mode transfer. */
    static final long MAGIC = 0x454b5642414b0d0aL;

    static final int HEADER_BYTES = 64;

    /** "EKVB". */
    static final int BLOCK_MAGIC = 0x454b5642;

    static final int BLOCK_HEADER_BYTES = 44;

    static final int TYPE_ENTRIES = 1;
    static final int TYPE_END = 2;

    /** The size of an entry's key length, value length and expiry time. */
    public static final int ENTRY_HEADER_BYTES = 16;

    /**
     * The target size of a block of entries. The writer ends a block at the latest when the block has reached this
     * size. Each block has its own checksum, so one small read is enough to detect a damaged byte.
     */
    static final int BLOCK_TARGET_BYTES = 256 << 10;

    static final int MAX_ENTRY_BYTES = ENTRY_HEADER_BYTES + Limits.MAX_KEY_BYTES + Limits.MAX_VALUE_BYTES;

    /** The largest possible payload: a block just below the target size, plus one entry of the maximum size. */
    public static final int MAX_PAYLOAD_BYTES = BLOCK_TARGET_BYTES + MAX_ENTRY_BYTES;

    static final int CUT_BYTES = 44;
    static final int END_FIXED_BYTES = 20;

    private static final int CLUSTER_ID_BYTES = 16;

    private BackupFormat() {}

    /**
     * The header of a backup file.
     *
     * @param clusterId 32 hexadecimal digits
     * @param takenAtMillis milliseconds since 1970
     * @param salt a random number that every block repeats, so that a block from another backup is detected
     * @param shards the number of shards
     */
    record Header(String clusterId, long takenAtMillis, long salt, int shards) {}

    /**
     * The header of a block.
     *
     * @param number the position of the block in the file, counted from 0
     * @param shard the shard that the entries belong to, or -1 in the last block
     */
    record BlockHeader(int type, long number, long salt, int shard, int entries, int payloadBytes, int payloadCrc) {}

    static void putHeader(ByteBuffer target, Header header, CRC32C crc) {
        int start = target.position();
        target.putLong(MAGIC)
                .putInt(VERSION)
                .putInt(0)
                .put(HexFormat.of().parseHex(header.clusterId), 0, CLUSTER_ID_BYTES)
                .putLong(header.takenAtMillis)
                .putLong(header.salt)
                .putInt(header.shards)
                .putLong(0)
                .putInt(Hashes.crc32c(crc, target, start, HEADER_BYTES - 4));
    }

    /** Decodes the file header at the start of {@code source}. The caller must have checked the CRC. */
    static Header header(ByteBuffer source) {
        byte[] clusterId = new byte[CLUSTER_ID_BYTES];
        source.get(16, clusterId);
        return new Header(
                HexFormat.of().formatHex(clusterId), source.getLong(32), source.getLong(40), source.getInt(48));
    }

    static void putBlockHeader(ByteBuffer target, BlockHeader header, CRC32C crc) {
        int start = target.position();
        target.putInt(BLOCK_MAGIC)
                .putInt(header.type)
                .putLong(header.number)
                .putLong(header.salt)
                .putInt(header.shard)
                .putInt(header.entries)
                .putInt(header.payloadBytes)
                .putInt(header.payloadCrc)
                .putInt(Hashes.crc32c(crc, target, start, BLOCK_HEADER_BYTES - 4));
    }

    /** Decodes the block header at the start of {@code source}. The caller must have checked the CRC. */
    static BlockHeader blockHeader(ByteBuffer source) {
        return new BlockHeader(
                source.getInt(4),
                source.getLong(8),
                source.getLong(16),
                source.getInt(24),
                source.getInt(28),
                source.getInt(32),
                source.getInt(36));
    }

    static void putCut(ByteBuffer target, ShardCut cut) {
        target.putInt(cut.shard())
                .putLong(cut.term())
                .putLong(cut.index())
                .putLong(cut.logTimeMillis())
                .putLong(cut.blocks())
                .putLong(cut.entries());
    }

    static ShardCut cut(ByteBuffer source) {
        return new ShardCut(
                source.getInt(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong(),
                source.getLong());
    }
}
