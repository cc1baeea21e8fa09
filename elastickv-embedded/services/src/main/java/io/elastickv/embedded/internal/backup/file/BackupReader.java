package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.backup.file.BackupFormat.BlockHeader;
import io.elastickv.embedded.internal.backup.file.BackupFormat.Header;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup file from start to end. Any corruption is reported with its file offset. Lengths are validated before
 * memory is allocated. Not thread-safe.
 */
final class BackupReader implements AutoCloseable {

    private final Path path;
    private final NodeFile file;
    private final long size;
    private final CRC32C crc = new CRC32C();
    private long position;
    private long latestMillis;

    private BackupReader(Path path, NodeFile file, long size) {
        this.path = path;
        this.file = file;
        this.size = size;
    }

    /**
     * Opens a backup file.
     *
     * @throws InvalidRequestException if the file does not exist
     * @throws java.io.UncheckedIOException if the file cannot be read
     */
    static BackupReader open(NodeFiles files, Path path) {
        try {
            NodeFile file = files.openForReading(path);
            return new BackupReader(path, file, file.size());
        } catch (NoSuchFileException e) {
            throw new InvalidRequestException(Reason.INVALID_ARGUMENT, "file " + path + ": there is no such file");
        } catch (IOException e) {
            throw FileProblems.of("reading", path, e);
        }
    }

    private static final class Counts {
        long blocks;
        long entries;
    }

    /**
     * Reads the whole file. May be called only once. The number of entries in the result includes the system entries.
     *
     * @param blocks receives each block of entries after the block has been verified. The file as a whole is known to
     *     be intact only when this method returns.
     * @throws InvalidRequestException with reason {@code DAMAGED} or {@code UNSUPPORTED}
     * @throws java.io.UncheckedIOException if the file cannot be read
     */
    BackupInfo read(Consumer<EntryBlock> blocks) {
        Header header = readHeader();
        Map<Integer, Counts> counts = new HashMap<>();
        long number = 0;
        long entries = 0;
        long payloadBytes = 0;
        while (true) {
            long at = position;
            BlockHeader block = readBlockHeader(header, number++);
            ByteBuffer payload = readChecked(block.payloadBytes(), block.payloadCrc(), "the content of a block");
            if (block.type() == BackupFormat.TYPE_END) {
                checkEnd(at, payload, header, counts, entries, payloadBytes);
                return new BackupInfo(
                        header.clusterId(),
                        Instant.ofEpochMilli(header.takenAtMillis()),
                        header.shards(),
                        entries,
                        size);
            }
            EntryBlock content = new EntryBlock(block.entries(), block.payloadCrc(), payload);
            try {
                content.check();
            } catch (EntryBlock.MalformedBlockException e) {
                throw damaged(at + BackupFormat.BLOCK_HEADER_BYTES + e.offset(), e.getMessage());
            }
            Counts shard = counts.computeIfAbsent(block.shard(), any -> new Counts());
            shard.blocks++;
            shard.entries += block.entries();
            entries += block.entries();
            payloadBytes += block.payloadBytes();
            blocks.accept(content);
        }
    }

    /**
     * Returns the latest timestamp in any shard's log at the time when the backup was taken. Call this method only
     * after {@link #read}.
     */
    long latestMillis() {
        return latestMillis;
    }

    /** Returns the part of the file that has been read, from 0 to 1. */
    double fractionRead() {
        return (double) position / size;
    }

    private Header readHeader() {
        if (size < BackupFormat.HEADER_BYTES) {
            throw damaged(size, "the file ends inside its header, so it is truncated or is not a backup");
        }
        ByteBuffer bytes = readBytes(BackupFormat.HEADER_BYTES);
        if (bytes.getLong(0) != BackupFormat.MAGIC) {
            throw damaged(0, "the file is not a backup because it does not start with the magic number");
        }
        if (bytes.getInt(60) != Hashes.crc32c(crc, bytes, 0, 60)) {
            throw damaged(0, "the header does not match its checksum");
        }
        int version = bytes.getInt(8);
        int flags = bytes.getInt(12);
        if (version != BackupFormat.VERSION || flags != 0) {
            throw new InvalidRequestException(
                    Reason.UNSUPPORTED,
                    "file " + path + ": has format version " + version + " (flags " + flags
                            + "), but this library supports version " + BackupFormat.VERSION
                            + "; use the library version that wrote the file, or a newer one");
        }
        Header header = BackupFormat.header(bytes);
        if (header.shards() < 1 || header.shards() > KeySlot.COUNT) {
            throw damaged(0, "the header has the invalid shard count " + header.shards());
        }
        return header;
    }

    private BlockHeader readBlockHeader(Header header, long number) {
        long at = position;
        if (size - at < BackupFormat.BLOCK_HEADER_BYTES) {
            throw damaged(size, "the file is truncated: the end block is missing");
        }
        ByteBuffer bytes = readBytes(BackupFormat.BLOCK_HEADER_BYTES);
        if (bytes.getInt(0) != BackupFormat.BLOCK_MAGIC
                || bytes.getInt(40) != Hashes.crc32c(crc, bytes, 0, BackupFormat.BLOCK_HEADER_BYTES - 4)) {
            throw damaged(at, "the header of block " + number + " does not match its checksum");
        }
        BlockHeader block = BackupFormat.blockHeader(bytes);
        if (block.number() != number || block.salt() != header.salt()) {
            throw damaged(
                    at,
                    block.salt() == header.salt()
                            ? "found block " + block.number() + " instead of block " + number
                            : "block " + number + " belongs to another backup");
        }
        boolean end = block.type() == BackupFormat.TYPE_END;
        int most = end
                ? BackupFormat.END_FIXED_BYTES + header.shards() * BackupFormat.CUT_BYTES
                : BackupFormat.MAX_PAYLOAD_BYTES;
        if ((!end && block.type() != BackupFormat.TYPE_ENTRIES)
                || block.payloadBytes() < (end ? BackupFormat.END_FIXED_BYTES : 0)
                || block.payloadBytes() > most
                || block.entries() < 0) {
            throw damaged(
                    at,
                    "block " + number + " has an invalid header: type " + block.type() + " with " + block.entries()
                            + " entries in " + block.payloadBytes() + " bytes");
        }
        if (block.payloadBytes() > size - position) {
            throw damaged(size, "the file is truncated inside block " + number);
        }
        return block;
    }

    private void checkEnd(
            long at, ByteBuffer end, Header header, Map<Integer, Counts> counts, long entries, long payloadBytes) {
        long claimedEntries = end.getLong();
        long claimedBytes = end.getLong();
        int shards = end.getInt();
        if (shards != header.shards() || end.remaining() != shards * BackupFormat.CUT_BYTES) {
            throw damaged(at, "the end block lists " + shards + " shards, but the header lists " + header.shards());
        }
        Set<Integer> seen = new HashSet<>();
        for (int i = 0; i < shards; i++) {
            ShardCut cut = BackupFormat.cut(end);
            latestMillis = Math.max(latestMillis, cut.logTimeMillis());
            Counts counted = counts.getOrDefault(cut.shard(), new Counts());
            if (!seen.add(cut.shard()) || cut.blocks() != counted.blocks || cut.entries() != counted.entries) {
                throw damaged(
                        at,
                        "shard " + cut.shard() + " has " + counted.entries + " entries in " + counted.blocks
                                + " blocks, but the end block lists " + cut.entries() + " in " + cut.blocks());
            }
        }
        if (claimedEntries != entries || claimedBytes != payloadBytes || !seen.containsAll(counts.keySet())) {
            throw damaged(
                    at,
                    "there are " + entries + " entries in " + payloadBytes + " bytes, but the end block lists "
                            + claimedEntries + " in " + claimedBytes);
        }
        if (position != size) {
            throw damaged(position, (size - position) + " extra bytes follow the end of the backup");
        }
    }

    private ByteBuffer readChecked(int length, int expectedCrc, String what) {
        long at = position;
        ByteBuffer bytes = readBytes(length);
        if (Hashes.crc32c(crc, bytes, 0, length) != expectedCrc) {
            throw damaged(
                    at,
                    what + " does not match its checksum: the damage is in the " + length
                            + " bytes that start at offset " + at);
        }
        return bytes;
    }

    private ByteBuffer readBytes(int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        try {
            while (bytes.hasRemaining()) {
                int count = file.read(bytes, position);
                if (count < 0) {
                    throw damaged(position, "the file was truncated while it was being read");
                }
                position += count;
            }
        } catch (IOException e) {
            throw FileProblems.of("reading", path, e);
        }
        return bytes.flip();
    }

    private InvalidRequestException damaged(long offset, @Nullable String what) {
        return new InvalidRequestException(
                Reason.DAMAGED,
                "file " + path + " at offset " + offset + ": " + what + "; use another copy of the backup");
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw FileProblems.of("closing", path, e);
        }
    }
}
