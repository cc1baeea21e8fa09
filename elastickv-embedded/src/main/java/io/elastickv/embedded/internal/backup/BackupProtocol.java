package io.elastickv.embedded.internal.backup;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The RPC messages between an exporting node and the shards' leaders. Every request begins with {@code version u8 |
 * export i64 | shard i32}, every answer with {@code version u8 | granted u8}; one that is not granted goes on with
 * {@code term i64 | leader text | reason text}, a text being its length in bytes (u16) and UTF-8.
 *
 * <pre>
 * prepare:                     answer: as freeze      does it lead, and has it a majority?
 * freeze:  lease ms i32        answer: term i64 | index i64 | log time i64 | ranges u16, each: first u16, last u16
 *                                                                               stand still, and hold the state
 * release:                     answer: as freeze      it stood still until now, and led; writes go on, the
 *                      state is kept
 * fetch:   first block i64     answer: state u8 (0 more to come, 1 all) | blocks i64 | entries i64 (both: if all)
 *                                      | count i32, each: entries i32, CRC i32, length i32, payload
 * end:                         answer: nothing       the state is of no more use
 * </pre>
 */
final class BackupProtocol {

    static final int METHOD_PREPARE = 40;
    static final int METHOD_FREEZE = 41;
    static final int METHOD_RELEASE = 42;
    static final int METHOD_FETCH = 43;
    static final int METHOD_END = 44;

    /** In place of a block's number: only keeps the export from being given up. */
    static final long NO_BLOCK = -1;

    private static final int VERSION = 2;
    private static final int MAX_REASON_LENGTH = 4_000;

    private BackupProtocol() {}

    /**
     * A request.
     *
     * @param argument the lease in ms, or the first block wanted
     * @param prefix of the keys that are wanted; the rest of the message, from cluster version 2 on
     */
    record Request(long export, int shard, long argument, Bytes prefix) {
        Request(long export, int shard, long argument) {
            this(export, shard, argument, Bytes.empty());
        }
    }

    /** What was asked for is not to be had. */
    record Refusal(long term, @Nullable String leader, String reason) {}

    /** Where a shard stands still, and what it owns there; all but the term only after a freeze. */
    record Standing(long term, long index, long logTimeMillis, List<SlotRange> slots) {

        /** One that leads. */
        static Standing of(long term) {
            return new Standing(term, 0, 0, List.of());
        }
    }

    /**
     * Blocks of a shard.
     *
     * @param complete whether all of the shard's blocks are known by now
     * @param totalBlocks how many, if complete
     * @param totalEntries in all of them, if complete
     * @param blocks consecutive ones from the one asked for on; possibly none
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

    /** The parts of an answer. */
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
     * Reads whether what was asked for is granted; {@code answer} then stands behind that.
     *
     * @return null if it is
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
            throw new MalformedMessageException("a block of " + length + " bytes");
        }
        return new EntryBlock(entries, crc, ByteBuffer.wrap(in.getRaw(length)));
    }
}
