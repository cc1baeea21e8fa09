package io.elastickv.embedded.internal.backup;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.backup.file.BackupFormat;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The RPC messages between an exporting node and the shard leaders.
 *
 * <p>Every request has the layout {@code version u8 | export i64 | shard i32 | argument i64 | key prefix}, where
 * {@code export} identifies the export and the prefix selects the keys to export.
 *
 * <p>The response to an <i>end</i> request is empty. Every other response starts with {@code version u8 | granted u8}.
 * If the request was refused, the response continues with {@code term i64 | leader text | reason text}, where a text is
 * a length in bytes (u16) followed by UTF-8.
 *
 * <ul>
 *   <li>A <i>prepare</i> request checks that the replica is the leader and can reach a majority. The response is laid
 *       out like the <i>freeze</i> response below. The argument is normally the export's start time in milliseconds
 *       since 1970. If several exports compete for the shard, the earliest goes first, so {@link Long#MAX_VALUE} means
 *       "last". The special argument {@link #AWAIT_TURN} makes the request wait in the {@link CutQueue}, which lets
 *       only one export at a time pause the cluster's writes.
 *   <li>A <i>freeze</i> request pauses the shard's writes and captures its state. The argument is the freeze timeout in
 *       milliseconds. The response is {@code term i64 | index i64 | log time i64 | range count u16}, followed by
 *       {@code first u16 | last u16} for each slot range.
 *   <li>A <i>release</i> request resumes the shard's writes, which a <i>freeze</i> request has paused. The captured
 *       state is kept. The request is granted only if the writes stayed paused and the replica remained the leader. The
 *       response has the same layout as the response to <i>freeze</i>.
 *   <li>A <i>fetch</i> request reads blocks. The argument is the number of the first block. The response is
 *       {@code complete u8 | total blocks i64 | total entries i64 | count i32}, followed by {@code entries i32 | CRC
 *       i32 | length i32 | payload} for each block. The totals are final only if {@code complete} is 1. A block may be
 *       fetched again until the export ends.
 *   <li>An <i>end</i> request has two uses, depending on the ID in its {@code export} field. With the ID of an export,
 *       the shard discards the state that it captured for that export. With the ID of an export's turn in the
 *       {@link CutQueue}, only that turn ends, so the next export may pause the writes. The response is empty.
 * </ul>
 *
 * <p>For a <i>prepare</i> request, a node of cluster version 2 uses neither the export ID field nor the argument field.
 * Such a node sends 0 in both fields, and ignores both fields when it receives the request.
 */
final class BackupProtocol {

    /**
     * A special block number for a fetch request. A request with this number returns no blocks, and serves only to keep
     * the export from expiring.
     */
    static final long NO_BLOCK = -1;

    /**
     * A special argument for a prepare request. The request then waits in the {@link CutQueue}, which lets only one
     * export at a time pause the cluster's writes.
     */
    static final long AWAIT_TURN = -1;

    private static final int VERSION = 2;
    private static final int MAX_REASON_LENGTH = 4_000;

    private BackupProtocol() {}

    /**
     * A request to a shard leader.
     *
     * @param argument a number whose meaning depends on the kind of request
     * @param prefix the prefix of the keys to export, which fills the rest of the message (since cluster version 2)
     */
    record Request(long export, int shard, long argument, Bytes prefix) {
        Request(long export, int shard, long argument) {
            this(export, shard, argument, Bytes.empty());
        }
    }

    /** The response to a request that was not granted. */
    record Refusal(long term, @Nullable String leader, String reason) {
        /**
         * Returns whether another export or a checkpoint is using the shard. The response has no error code, so this
         * method must match the wording of every release.
         */
        boolean isCollision() {
            return reason.contains("is frozen already") || reason.contains("state cannot be");
        }
    }

    /**
     * The log position at which a shard has paused its writes for an export, and the slots that the shard owns at that
     * position.
     *
     * <p>Three responses use this record. The response to <i>freeze</i>, the request that pauses the writes, sets all
     * fields. The responses to <i>prepare</i> and <i>release</i> set only {@code term}, the Raft term of the shard's
     * leader.
     */
    record Standing(long term, long index, long logTimeMillis, List<SlotRange> slots) {

        /** Returns a response that only confirms leadership in {@code term}. */
        static Standing of(long term) {
            return new Standing(term, 0, 0, List.of());
        }
    }

    /**
     * The response to a fetch request.
     *
     * @param complete whether the leader has finished writing the shard's blocks
     * @param totalBlocks the total number of blocks, if complete
     * @param totalEntries the total number of entries in all blocks, if complete
     * @param blocks consecutive blocks, starting with the requested block; may be empty
     */
    record Fetched(boolean complete, long totalBlocks, long totalEntries, List<EntryBlock> blocks) {}

    static byte[] encode(Request request) {
        return ByteWriter.encode(out -> out.putByte(VERSION)
                .putLong(request.export)
                .putInt(request.shard)
                .putLong(request.argument)
                .putRaw(UnsafeBytes.array(request.prefix)));
    }

    static Request request(ByteBuffer payload) {
        return ByteReader.decode(
                "a request",
                payload,
                in -> new Request(
                        in.expectVersion(VERSION).getLong(),
                        in.getInt(),
                        in.getLong(),
                        UnsafeBytes.wrap(in.getRest())));
    }

    static byte[] encode(Refusal refusal) {
        String reason = refusal.reason.substring(0, Math.min(refusal.reason.length(), MAX_REASON_LENGTH));
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putBoolean(false).putLong(refusal.term);
            out.putUtf8(refusal.leader == null ? "" : refusal.leader).putUtf8(reason);
        });
    }

    static byte[] encode(Standing standing) {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putBoolean(true).putLong(standing.term);
            out.putLong(standing.index).putLong(standing.logTimeMillis).putShort(standing.slots.size());
            standing.slots.forEach(range -> out.putShort(range.first()).putShort(range.last()));
        });
    }

    /** Encodes a fetch response as a sequence of byte arrays. */
    static byte[][] encode(Fetched fetched) {
        List<byte[]> parts = new ArrayList<>();
        parts.add(ByteWriter.encode(out -> {
            out.putByte(VERSION).putBoolean(true).putBoolean(fetched.complete);
            out.putLong(fetched.totalBlocks).putLong(fetched.totalEntries).putInt(fetched.blocks.size());
        }));
        for (EntryBlock block : fetched.blocks) {
            ByteBuffer payload = block.payload().duplicate().position(0);
            parts.add(ByteWriter.encode(out -> out.putInt(block.entries())
                    .putInt(block.crc())
                    .putInt(payload.remaining())
                    .putRaw(payload)));
        }
        return parts.toArray(new byte[0][]);
    }

    /**
     * Reads whether the request was granted, and advances {@code answer} past the bytes that were read.
     *
     * @return the refusal, or null if the request was granted
     */
    static @Nullable Refusal refusal(ByteBuffer answer) {
        if (ByteReader.decodeNext(
                "an answer", answer, in -> in.expectVersion(VERSION).getBoolean())) {
            return null;
        }
        return ByteReader.decodeNext("a refusal", answer, in -> {
            long term = in.getLong();
            String leader = in.getUtf8();
            return new Refusal(term, leader.isEmpty() ? null : leader, in.getUtf8());
        });
    }

    static Standing standing(ByteBuffer answer) {
        return ByteReader.decodeNext(
                "an answer",
                answer,
                in -> new Standing(
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.getList(in.getShort(), () -> new SlotRange(in.getShort(), in.getShort()))));
    }

    static Fetched fetched(ByteBuffer answer) {
        return ByteReader.decodeNext(
                "an answer",
                answer,
                in -> new Fetched(
                        in.getBoolean(), in.getLong(), in.getLong(), in.getList(in.getInt(), () -> readBlock(in))));
    }

    private static EntryBlock readBlock(ByteReader in) {
        int entries = in.getInt();
        int crc = in.getInt();
        int length = in.getInt();
        if (length > BackupFormat.MAX_PAYLOAD_BYTES) {
            throw new MalformedMessageException("a block is too large (" + length + " bytes)");
        }
        return new EntryBlock(entries, crc, ByteBuffer.wrap(in.getRaw(length)));
    }
}
