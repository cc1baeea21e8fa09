package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.BatchSize;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.MalformedCheckpointException;
import io.elastickv.embedded.internal.storage.checkpoint.StagedCheckpoint;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A replica's snapshot as one stream: the length of the manifest (4), the manifest, and the files in the manifest's
 * order. Reading fetches the chunks from the {@link SnapshotServer}, and blocks. Not thread-safe.
 */
public final class SnapshotStream extends InputStream {
    private static final int CHUNK_BYTES = BatchSize.upTo(512 << 10);
    private static final int VERIFIED_BYTES = 64 << 10;
    private static final long CALL_NANOS = 10_000_000_000L;
    private static final RpcMethod<byte[]> OPEN = RpcMethod.raw(RpcMethods.SNAPSHOT_OPEN, CALL_NANOS);
    private static final RpcMethod<byte[]> READ = RpcMethod.raw(RpcMethods.SNAPSHOT_READ, CALL_NANOS);
    private static final RpcMethod<Boolean> CLOSE = RpcMethod.confirmed(RpcMethods.SNAPSHOT_CLOSE, CALL_NANOS);

    private final Environment environment;
    private final Rpc rpc;
    private final String node;
    private final long lease;
    private final CheckpointManifest manifest;
    private final long length;
    private final CRC32C crc = new CRC32C();
    private ByteBuffer chunk;
    private int file;
    private long offset;
    private boolean damaged;

    private SnapshotStream(Environment environment, Rpc rpc, String node, ByteReader answer) {
        this.environment = environment;
        this.rpc = rpc;
        this.node = node;
        this.lease = answer.getLong();
        byte[] encoded = answer.getRest();
        this.manifest = CheckpointManifest.decode(encoded);
        this.chunk = ByteBuffer.wrap(
                ByteWriter.encode(out -> out.putInt(encoded.length).putRaw(encoded)));
        this.length = chunk.remaining()
                + manifest.files().stream().mapToLong(CheckpointFile::length).sum();
    }

    /** Opens a snapshot that includes {@code leastIndex}. Returns null if the node has none yet. */
    public static @Nullable SnapshotStream open(
            Environment environment, Rpc rpc, String node, int group, long leastIndex) {
        byte[] request = new SnapshotProtocol.Open(group, leastIndex, SnapshotProtocol.Open.FOR_BASE).encode();
        return environment
                .join(OPEN.call(rpc, node, request))
                .answer()
                .filter(answer -> answer[0] == SnapshotProtocol.OK)
                .map(answer -> new SnapshotStream(
                        environment,
                        rpc,
                        node,
                        ByteReader.from(ByteBuffer.wrap(answer).position(1))))
                .orElse(null);
    }

    /**
     * Stores a stream of this format as a checkpoint.
     *
     * @throws MalformedCheckpointException if the stream is too short or has no valid manifest
     */
    public static CheckpointManifest store(InputStream stream, CheckpointDirectory directory) throws IOException {

        StagedCheckpoint staged = directory.stage(manifestOf(stream));
        try {
            for (StagedCheckpoint.Piece piece = staged.nextMissing();
                    piece != null;
                    piece = staged.nextMissing(piece)) {

                staged.write(piece.file(), piece.offset(), next(stream, piece.length()));
            }
            return staged.commit();
        } finally {
            staged.abandon();
        }
    }

    /**
     * Reads a stream of this format, and compares all its checksums.
     *
     * @throws MalformedCheckpointException if the stream is damaged
     */
    public static void verify(InputStream stream) throws IOException {
        for (CheckpointFile part : CheckpointManifest.decode(manifestOf(stream)).files()) {
            CRC32C found = new CRC32C();
            for (long left = part.length(); left > 0; left -= VERIFIED_BYTES) {
                found.update(next(stream, (int) Math.min(left, VERIFIED_BYTES)));
            }
            if ((int) found.getValue() != part.crc32c()) {
                throw new MalformedCheckpointException(0, "a file has a wrong checksum");
            }
        }
    }

    private static byte[] manifestOf(InputStream stream) throws IOException {
        int manifestBytes = next(stream, Integer.BYTES).getInt();
        if (manifestBytes < 0 || manifestBytes > CheckpointManifest.MAX_BYTES) {
            throw new MalformedCheckpointException(0, "the length of the manifest is invalid");
        }
        return next(stream, manifestBytes).array();
    }

    private static ByteBuffer next(InputStream stream, int count) throws IOException {
        byte[] bytes = new byte[count];
        if (stream.readNBytes(bytes, 0, count) < count) {
            throw new MalformedCheckpointException(0, "the stream is too short");
        }
        return ByteBuffer.wrap(bytes);
    }

    /** Returns the index of the last entry that the snapshot includes. */
    public long index() {
        return manifest.index();
    }

    public long length() {
        return length;
    }

    @Override
    public int read() throws IOException {
        return fill() ? Byte.toUnsignedInt(chunk.get()) : -1;
    }

    @Override
    public int read(byte[] target, int from, int most) throws IOException {
        if (most > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(most, chunk.remaining());
        chunk.get(target, from, count);
        return count;
    }

    private boolean fill() throws IOException {
        if (chunk.hasRemaining() || file == manifest.files().size()) {
            return chunk.hasRemaining();
        }
        CheckpointFile current = manifest.files().get(file);
        int count = (int) Math.min(CHUNK_BYTES, current.length() - offset);
        byte[] request = new SnapshotProtocol.Read(lease, file, offset, count).encode();
        byte[] answer =
                environment.join(READ.call(rpc, node, request)).answer().orElse(new byte[] {SnapshotProtocol.GONE});
        damaged = answer[0] == SnapshotProtocol.FAILED;
        if (answer[0] != SnapshotProtocol.OK) {
            throw new IOException(
                    "node " + node + " has stopped sending the snapshot of " + GroupName.of(manifest.group()));
        }
        crc.update(answer, 1, count);
        offset += count;
        if (offset == current.length()) {
            damaged = (int) crc.getValue() != current.crc32c();
            if (damaged) {
                throw new IOException(
                        "node " + node + " has a damaged checkpoint of " + GroupName.of(manifest.group()));
            }
            crc.reset();
            file++;
            offset = 0;
        }
        chunk = ByteBuffer.wrap(answer).position(1);
        return true;
    }

    @Override
    public void close() {
        CLOSE.send(rpc, node, new SnapshotProtocol.Close(lease, damaged).encode());
    }
}
