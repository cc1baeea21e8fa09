package io.elastickv.embedded.internal.raft.core.model;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.Quiesce;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.ReadIndexResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.RecoverUpTo;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.SnapshotRequired;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.TimeoutNow;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Encodes and decodes Raft messages.
 *
 * <p>A message has the layout {@code version (1 byte) | type (1 byte) | fields}. The fields are encoded as follows:
 *
 * <ul>
 *   <li>A number is an unsigned LEB128 varint.
 *   <li>The {@code context} field, which matches a response to its request, is 8 bytes in big-endian order.
 *   <li>A boolean is 0 or 1.
 *   <li>A list of entries is a count, followed by {@code term, kind (1 byte), length, payload} for each entry. An
 *       entry's index is implied by the entry's position.
 * </ul>
 *
 * <p>The decoder checks every length against the remaining bytes before it allocates memory.
 *
 * <p>Messages are self-delimiting, so one buffer may contain several consecutive messages.
 */
public final class RaftMessageCodec {

    /** The format version, which is the first byte of every message. No other version exists. */
    public static final byte VERSION = 1;

    private static final byte PRE_VOTE_REQUEST = 1;
    private static final byte PRE_VOTE_RESPONSE = 2;
    private static final byte VOTE_REQUEST = 3;
    private static final byte VOTE_RESPONSE = 4;
    private static final byte APPEND_REQUEST = 5;
    private static final byte APPEND_RESPONSE = 6;
    private static final byte TIMEOUT_NOW = 7;
    private static final byte READ_INDEX_REQUEST = 8;
    private static final byte READ_INDEX_RESPONSE = 9;
    private static final byte SNAPSHOT_REQUIRED = 10;
    private static final byte MEMORY_LOST = 11;
    private static final byte RECOVER_UP_TO = 12;
    private static final byte QUIESCE = 13;
    private static final byte COMMIT_NOTICE = 14;
    private static final byte RECEIPT_REQUEST = 15;
    private static final byte RECEIPT = 16;
    private static final byte LEASE_REQUEST = 17;
    private static final byte LEASE_GRANT = 18;
    private static final byte LEASE_REVOCATION = 19;
    private static final byte LEASE_RETURN = 20;

    /**
     * The marker byte between a message's mandatory fields and its optional fields. The marker and the optional fields
     * are written only if at least one optional field is non-zero. Release 0.0.1 does not know the optional fields and
     * stops reading before the marker.
     *
     * <p>No message starts with the marker byte. After the mandatory fields, a decoder can therefore tell from the next
     * byte whether optional fields follow or the next message begins.
     *
     * <p>In a vote response, the optional field is the highest term whose entries the voter may have lost. In a
     * ReadIndex response, the field is the released index. Earlier releases add the fields of a leader lease to append
     * requests, and those fields stay unread.
     */
    private static final byte MORE = 0;

    /** The minimum size of an encoded entry, whose term, kind and length each take at least one byte. */
    private static final int MIN_ENTRY_BYTES = 3;

    private RaftMessageCodec() {}

    /** Returns the number of bytes that {@link #encode} writes for the message. */
    public static int encodedSize(RaftMessage message) {
        return ByteWriter.sizeOf(out -> write(message, out));
    }

    /**
     * Writes a message at the buffer's position. The buffer must be big-endian.
     *
     * @throws java.nio.BufferOverflowException if fewer than {@link #encodedSize} bytes remain
     */
    public static void encode(RaftMessage message, ByteBuffer target) {
        write(message, ByteWriter.into(target));
    }

    private static void write(RaftMessage message, ByteWriter out) {
        out.putByte(VERSION);
        switch (message) {
            case AppendRequest m -> {
                out.putByte(APPEND_REQUEST).putNonNegative(m.term());
                out.putNonNegative(m.prevIndex());
                out.putNonNegative(m.prevTerm());
                out.putNonNegative(m.commitIndex());
                out.putNonNegative(m.round());
                List<LogEntry> entries = m.entries();
                int count = entries.size();
                out.putNonNegative(count);
                for (int i = 0; i < count; i++) {
                    LogEntry e = entries.get(i);
                    out.putNonNegative(e.term());
                    out.putByte(e.kind().code());
                    out.putBytes(e.payload());
                }
            }
            case AppendResponse m -> {
                out.putByte(APPEND_RESPONSE).putNonNegative(m.term());
                out.putNonNegative(m.round());
                out.putBoolean(m.matched());
                out.putNonNegative(m.matchIndex());
                out.putNonNegative(m.verifiedIndex());
                out.putNonNegative(m.rejectedIndex());
                out.putNonNegative(m.rejectHintIndex());
                out.putNonNegative(m.rejectHintTerm());
            }
            case PreVoteRequest m -> {
                out.putByte(PRE_VOTE_REQUEST).putNonNegative(m.term());
                out.putNonNegative(m.lastIndex());
                out.putNonNegative(m.lastTerm());
            }
            case PreVoteResponse m -> {
                out.putByte(PRE_VOTE_RESPONSE).putNonNegative(m.term());
                out.putNonNegative(m.campaignTerm());
                out.putBoolean(m.granted());
                putMore(out, m.forgottenUpToTerm());
            }
            case VoteRequest m -> {
                out.putByte(VOTE_REQUEST).putNonNegative(m.term());
                out.putNonNegative(m.lastIndex());
                out.putNonNegative(m.lastTerm());
                out.putBoolean(m.leadershipTransfer());
            }
            case VoteResponse m -> {
                out.putByte(VOTE_RESPONSE).putNonNegative(m.term());
                out.putBoolean(m.granted());
                putMore(out, m.forgottenUpToTerm());
            }
            case TimeoutNow m -> out.putByte(TIMEOUT_NOW).putNonNegative(m.term());
            case ReadIndexRequest m -> {
                out.putByte(READ_INDEX_REQUEST).putNonNegative(m.term());
                out.putLong(m.context());
            }
            case ReadIndexResponse m -> {
                out.putByte(READ_INDEX_RESPONSE).putNonNegative(m.term());
                out.putLong(m.context());
                out.putNonNegative(m.index());
                out.putNonNegative(m.leaderWallMillis());
                out.putBoolean(m.accepted());
                putMore(out, m.releasedIndex());
            }
            case SnapshotRequired m -> {
                out.putByte(SNAPSHOT_REQUIRED).putNonNegative(m.term());
                out.putNonNegative(m.leastIndex());
            }
            case MemoryLost m -> {
                out.putByte(MEMORY_LOST).putNonNegative(m.term());
                out.putLong(m.context());
            }
            case RecoverUpTo m -> {
                out.putByte(RECOVER_UP_TO).putNonNegative(m.term());
                out.putLong(m.context());
                out.putNonNegative(m.lastIndex());
            }
            case Quiesce m -> {
                out.putByte(QUIESCE).putNonNegative(m.term());
                out.putNonNegative(m.commitIndex());
            }
            case RaftMessage.CommitNotice m -> {
                out.putByte(COMMIT_NOTICE).putNonNegative(m.term());
                out.putNonNegative(m.commitIndex())
                        .putNonNegative(m.releasedIndex())
                        .putBoolean(m.needsReceipt());
            }
            case RaftMessage.ReceiptRequest m ->
                out.putByte(RECEIPT_REQUEST).putNonNegative(m.term()).putNonNegative(m.index());
            case RaftMessage.Receipt m ->
                out.putByte(RECEIPT).putNonNegative(m.term()).putNonNegative(m.index());
            case RaftMessage.LeaseRequest m -> {
                out.putByte(LEASE_REQUEST).putNonNegative(m.term()).putLong(m.request());
                out.putLong(m.epoch()).putNonNegative(m.configuration());
            }
            case RaftMessage.LeaseGrant m -> {
                out.putByte(LEASE_GRANT).putNonNegative(m.term()).putLong(m.request());
                out.putNonNegative(m.lastIndex()).putLong(m.wallMillis());
            }
            case RaftMessage.LeaseRevocation m ->
                out.putByte(LEASE_REVOCATION).putNonNegative(m.term()).putLong(m.request());
            case RaftMessage.LeaseReturn m ->
                out.putByte(LEASE_RETURN).putNonNegative(m.term()).putLong(m.request());
        }
    }

    /**
     * Reads one message at the buffer's position and advances the position past the message. Payloads are copied. The
     * buffer must be big-endian.
     *
     * @throws MalformedMessageException if the bytes are not a valid message; the buffer's position is then undefined
     */
    public static RaftMessage decode(ByteBuffer source) {
        return ByteReader.decodeNext("Raft message", source, RaftMessageCodec::read);
    }

    private static RaftMessage read(ByteReader in) {
        int type = in.expectVersion(VERSION).getByte();
        long term = in.getNonNegative();
        return switch (type) {
            case PRE_VOTE_REQUEST -> new PreVoteRequest(term, in.getNonNegative(), in.getNonNegative());
            case PRE_VOTE_RESPONSE -> new PreVoteResponse(term, in.getNonNegative(), in.getBoolean(), getMore(in));
            case VOTE_REQUEST -> new VoteRequest(term, in.getNonNegative(), in.getNonNegative(), in.getBoolean());
            case VOTE_RESPONSE -> new VoteResponse(term, in.getBoolean(), getMore(in));
            case APPEND_REQUEST -> decodeAppendRequest(term, in);
            case APPEND_RESPONSE ->
                new AppendResponse(
                        term,
                        in.getNonNegative(),
                        in.getBoolean(),
                        in.getNonNegative(),
                        in.getNonNegative(),
                        in.getNonNegative(),
                        in.getNonNegative(),
                        in.getNonNegative());
            case QUIESCE -> new Quiesce(term, in.getNonNegative());
            case TIMEOUT_NOW -> new TimeoutNow(term);
            case READ_INDEX_REQUEST -> new ReadIndexRequest(term, in.getLong());
            case READ_INDEX_RESPONSE ->
                new ReadIndexResponse(
                        term, in.getLong(), in.getNonNegative(), in.getNonNegative(), in.getBoolean(), getMore(in));
            case SNAPSHOT_REQUIRED -> new SnapshotRequired(term, in.getNonNegative());
            case MEMORY_LOST -> new MemoryLost(term, in.getLong());
            case RECOVER_UP_TO -> new RecoverUpTo(term, in.getLong(), in.getNonNegative());
            case COMMIT_NOTICE ->
                new RaftMessage.CommitNotice(term, in.getNonNegative(), in.getNonNegative(), in.getBoolean());
            case RECEIPT_REQUEST -> new RaftMessage.ReceiptRequest(term, in.getNonNegative());
            case RECEIPT -> new RaftMessage.Receipt(term, in.getNonNegative());
            case LEASE_REQUEST -> new RaftMessage.LeaseRequest(term, in.getLong(), in.getLong(), in.getNonNegative());
            case LEASE_GRANT -> new RaftMessage.LeaseGrant(term, in.getLong(), in.getNonNegative(), in.getLong());
            case LEASE_REVOCATION -> new RaftMessage.LeaseRevocation(term, in.getLong());
            case LEASE_RETURN -> new RaftMessage.LeaseReturn(term, in.getLong());
            default -> throw new MalformedMessageException("unknown message type " + type);
        };
    }

    private static AppendRequest decodeAppendRequest(long term, ByteReader in) {
        long prevIndex = in.getNonNegative();
        long prevTerm = in.getNonNegative();
        long commitIndex = in.getNonNegative();
        long round = in.getNonNegative();
        int count = in.getCount(MIN_ENTRY_BYTES);
        if (prevIndex > Long.MAX_VALUE - count) {
            throw new MalformedMessageException("index " + prevIndex + " leaves no room for " + count + " entries");
        }
        List<LogEntry> entries = count == 0 ? List.of() : decodeEntries(prevIndex, count, in);
        return new AppendRequest(term, prevIndex, prevTerm, commitIndex, round, entries);
    }

    private static List<LogEntry> decodeEntries(long prevIndex, int count, ByteReader in) {
        LogEntry[] entries = new LogEntry[count];
        for (int i = 0; i < entries.length; i++) {
            long entryTerm = in.getNonNegative();
            EntryKind kind = EntryKind.ofCode((byte) in.getByte());
            byte[] payload = in.getBytes(Integer.MAX_VALUE);
            entries[i] = new LogEntry(prevIndex + 1 + i, entryTerm, kind, payload);
        }
        return Collections.unmodifiableList(Arrays.asList(entries));
    }

    private static void putMore(ByteWriter out, long value) {
        if (value != 0) {
            out.putByte(MORE);
            out.putNonNegative(value);
        }
    }

    private static long getMore(ByteReader in) {
        if (!in.skipIf(MORE)) {
            return 0;
        }
        long value = in.getNonNegative();
        if (value == 0) {
            throw new MalformedMessageException("an optional field has the value 0, but must be omitted in that case");
        }
        return value;
    }
}
