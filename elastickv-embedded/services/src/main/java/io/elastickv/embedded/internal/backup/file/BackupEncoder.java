package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.BackupInfo;
import io.elastickv.embedded.internal.backup.file.BackupFormat.BlockHeader;
import io.elastickv.embedded.internal.backup.file.BackupFormat.Header;
import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.zip.CRC32C;

/** Produces the bytes of a backup: first the header, then the blocks, and then the end block. Not thread-safe. */
public final class BackupEncoder {

    private final Header header;
    private final CRC32C crc = new CRC32C();
    private long blocks;
    private long entries;
    private long payloadBytes;

    /** Starts a backup with a random salt. */
    public BackupEncoder(String clusterId, long takenAtMillis, int shards) {
        this(new Header(clusterId, takenAtMillis, new SecureRandom().nextLong(), shards));
    }

    BackupEncoder(Header header) {
        this.header = header;
    }

    /** Returns the header of the file. */
    public ByteBuffer header() {
        ByteBuffer bytes = ByteBuffer.allocate(BackupFormat.HEADER_BYTES);
        BackupFormat.putHeader(bytes, header, crc);
        return bytes.flip();
    }

    /** Returns the bytes of the next block, whose entries belong to {@code shard}. */
    public List<ByteBuffer> block(int shard, EntryBlock block) {
        entries += block.entries();
        payloadBytes += block.payload().limit();
        return encode(BackupFormat.TYPE_ENTRIES, shard, block.entries(), block.crc(), block.payload());
    }

    /** Returns the bytes of the end block. {@code cuts} has the counts of each shard's blocks and entries. */
    public List<ByteBuffer> end(List<ShardCut> cuts) {
        ByteBuffer end = ByteBuffer.allocate(BackupFormat.END_FIXED_BYTES + cuts.size() * BackupFormat.CUT_BYTES);
        end.putLong(entries).putLong(payloadBytes).putInt(cuts.size());
        cuts.forEach(cut -> BackupFormat.putCut(end, cut));
        end.flip();
        return encode(BackupFormat.TYPE_END, -1, 0, Hashes.crc32c(crc, end, 0, end.limit()), end);
    }

    private List<ByteBuffer> encode(int type, int shard, int count, int payloadCrc, ByteBuffer payload) {
        ByteBuffer head = ByteBuffer.allocate(BackupFormat.BLOCK_HEADER_BYTES);
        BackupFormat.putBlockHeader(
                head, new BlockHeader(type, blocks++, header.salt(), shard, count, payload.limit(), payloadCrc), crc);
        return List.of(head.flip(), payload.duplicate().position(0));
    }

    BackupInfo info(long bytes) {
        return new BackupInfo(
                header.clusterId(), Instant.ofEpochMilli(header.takenAtMillis()), header.shards(), entries, bytes);
    }
}
