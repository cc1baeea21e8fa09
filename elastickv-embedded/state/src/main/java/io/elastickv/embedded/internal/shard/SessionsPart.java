package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shard.session.SessionResults;
import io.elastickv.embedded.internal.shard.session.SessionStore;
import io.elastickv.embedded.internal.shard.session.SessionTable;
import io.elastickv.embedded.internal.storage.checkpoint.AbstractPart;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointOutput;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The file of a checkpoint that stores the client sessions. The file is rewritten for every checkpoint. All numbers are
 * varints.
 *
 * <p>Version 2 starts with two sections that version 1 lacks:
 *
 * <ul>
 *   <li>A flag (0 or 1) for whether a log entry has set the {@link SessionLimits}, followed by the limits if it has.
 *   <li>The data that an unfinished shard merge has sent to this shard so far, in parts (see {@link ArrivingChunk}).
 *       The number of parts comes first, followed by each part's length and bytes.
 * </ul>
 *
 * <p>Version 3 of the file is written only while a shard merge is copying slots to this shard. This version adds a
 * third section, which holds the progress of the copy (see {@link PartialCopy}):
 *
 * <ul>
 *   <li>the length of the copy's ID, followed by the ID;
 *   <li>the number of parts of the copy that have been applied;
 *   <li>the log time (the latest applied timestamp) of the latest part;
 *   <li>the number of client sessions received from the other shard;
 *   <li>those sessions, each preceded by its length.
 * </ul>
 *
 * <p>Next, the file lists the shard's client sessions, least recently used first. A special session with the ID 0
 * represents all closed sessions. In that special session, only the time of last use is meaningful. Each session
 * consists of:
 *
 * <ul>
 *   <li>the session's ID and its time of last use;
 *   <li>the lowest sequence number whose result has not been discarded, called the floor;
 *   <li>the count of sequence numbers from that lowest number to the highest number seen, inclusive;
 *   <li>the number of results, followed by the results.
 * </ul>
 *
 * <p>Each result consists of:
 *
 * <ul>
 *   <li>the result's sequence number, relative to the session's lowest retained sequence number;
 *   <li>an order number. Results that contain values from the store, such as a key's previous value, have positive
 *       numbers that grow in log order. All other results have the number 0;
 *   <li>the length of the result's {@link ResultCodec} encoding, followed by the encoding.
 * </ul>
 */
final class SessionsPart extends AbstractPart {

    /** The contents of a sessions file. */
    record Contents(
            SessionTable sessions,
            ArrivingChunk arriving,
            @Nullable PartialCopy copy) {}

    /** The first format version that contains the session limits and the buffered parts of a merge chunk. */
    private static final int LIMITS_VERSION = 2;

    /** The newest format version, which contains the progress of a copy. */
    static final int COPY_VERSION = 3;

    private static final int RESULTS_PER_STEP = 4096;

    private final StateCapture owner;
    private final @Nullable SessionLimits limits;
    private final @Nullable PartialCopy copy;
    private final int version;

    private volatile ArrivingChunk arriving;
    private volatile List<SessionStore.Captured> sessions;
    /** The index of the next session to write. Used only by the thread that writes the checkpoint. */
    private int next;
    /** Whether the sections before the sessions are written. Used only by the thread that writes the checkpoint. */
    private boolean hasBegun;

    SessionsPart(StateCapture owner, SlotSpan slots, long index, Contents contents) {
        super(CheckpointFile.Kind.SESSIONS, slots, index, 0);
        this.copy = contents.copy();
        this.limits = contents.sessions().limitsOfLog();
        this.arriving = contents.arriving();
        int withoutCopy = limits == null && arriving.parts().isEmpty() ? 1 : LIMITS_VERSION;
        this.version = copy == null ? withoutCopy : COPY_VERSION;
        this.owner = owner;
        this.sessions = contents.sessions().capture();
    }

    /**
     * Returns the lowest format version that can represent the contents. See
     * {@link io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest#sessionsVersion}.
     */
    int version() {
        return version;
    }

    @Override
    public boolean step(CheckpointOutput out) throws IOException {
        List<SessionStore.Captured> all = sessions;
        if (!hasBegun) {
            hasBegun = true;
            begin(arriving.parts(), out);
        }
        int results = 0;
        while (next < all.size() && results < RESULTS_PER_STEP) {
            results += 1 + write(all.get(next++), out);
        }
        boolean more = next < all.size();
        // If another thread closes the snapshot, the session list becomes empty, which looks as if all sessions had
        // been written. Fail in that case instead of writing an incomplete file.
        owner.checkAlive();
        if (!more) {
            release();
        }
        return more;
    }

    @Override
    public void release() {
        sessions = List.of();
        arriving = ArrivingChunk.NOTHING;
    }

    private void begin(List<OwnershipCommand.AbsorbPart> parts, CheckpointOutput out) throws IOException {
        if (version == 1) {
            return;
        }
        SessionLimits set = limits;
        out.putVarint(set == null ? 0 : 1);
        if (set != null) {
            out.putVarint(set.maxSessions());
            out.putVarint(set.idleMillis());
            out.putVarint(set.maxResultsPerSession());
            out.putVarint(set.maxPayloadBytes());
            out.putVarint(set.maxHeapBytes());
        }
        out.putVarint(parts.size());
        for (OwnershipCommand.AbsorbPart part : parts) {
            putBytes(CommandCodec.encode(Envelope.of(part)), out);
        }
        if (copy != null) {
            putBytes(ByteWriter.encode(copy.id()), out);
            out.putVarint(copy.parts());
            out.putVarint(copy.lastPartMillis());
            out.putVarint(copy.sessions().size());
            for (MergeChunk.Session session : copy.sessions()) {
                putBytes(ByteWriter.encode(session), out);
            }
        }
    }

    private static void putBytes(byte[] bytes, CheckpointOutput out) throws IOException {
        out.putVarint(bytes.length);
        out.putBytes(bytes, 0, bytes.length);
    }

    private static PartialCopy readCopy(CheckpointInput in) throws IOException {
        CopyId id = readRecord(in, CopyId::read);
        int parts = (int) in.getNumber(Integer.MAX_VALUE);
        long lastPartMillis = in.getNumber(Long.MAX_VALUE);
        List<MergeChunk.Session> sessions = new ArrayList<>();
        for (long count = in.getVarint(); count > 0; count--) {
            sessions.add(readRecord(in, MergeChunk.Session::read));
        }
        return new PartialCopy(id, parts, lastPartMillis, sessions);
    }

    private static <T> T readRecord(CheckpointInput in, Function<ByteReader, T> fields) throws IOException {
        byte[] encoded = in.getBytes(in.getLength(CommandLimits.MAX_COMMAND_BYTES));
        return decode(in, bytes -> ByteReader.decode("the progress of a merge", bytes, fields), encoded);
    }

    private static ArrivingChunk readArriving(CheckpointInput in) throws IOException {
        List<OwnershipCommand.AbsorbPart> parts = new ArrayList<>();
        for (long count = in.getVarint(); count > 0; count--) {
            byte[] encoded = in.getBytes(in.getLength(CommandLimits.MAX_COMMAND_BYTES));
            if (!(decode(in, CommandCodec::decode, encoded).command() instanceof OwnershipCommand.AbsorbPart part)) {
                throw in.damaged("expected a merge chunk part, but found another command");
            }
            parts.add(part);
        }
        return new ArrivingChunk(parts);
    }

    private static SessionLimits readLimits(CheckpointInput in) throws IOException {
        try {
            return new SessionLimits(
                    (int) in.getNumber(Integer.MAX_VALUE),
                    in.getNumber(Long.MAX_VALUE),
                    (int) in.getNumber(Integer.MAX_VALUE),
                    in.getNumber(Long.MAX_VALUE),
                    in.getNumber(Long.MAX_VALUE));
        } catch (IllegalArgumentException e) {
            throw in.damaged(String.valueOf(e.getMessage()));
        }
    }

    private static int write(SessionStore.Captured session, CheckpointOutput out) throws IOException {
        record Result(long sequence, long payloadOrder, CommandResult result) {}
        SessionResults results = session.results();
        List<Result> found = new ArrayList<>();
        results.forEach((sequence, result, order) -> found.add(new Result(sequence, order, result)));
        out.putVarint(session.id());
        out.putVarint(results.lastUseMillis());
        out.putVarint(results.floor());
        out.putVarint(results.last() - results.floor() + 1);
        out.putVarint(found.size());
        for (Result result : found) {
            out.putVarint(result.sequence() - results.floor());
            out.putVarint(result.payloadOrder());
            putBytes(ResultCodec.encode(result.result()), out);
        }
        return found.size();
    }

    /**
     * Reads a sessions file into a new session table.
     *
     * @param version see {@link io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest#sessionsVersion}
     * @param first the limits that apply if no log entry has set any
     */
    static Contents read(CheckpointInput in, int version, SessionLimits first) throws IOException {
        if (version > COPY_VERSION) {
            throw in.damaged("the sessions file has format version " + version
                    + ", but the supported versions are 1 to " + COPY_VERSION);
        }
        boolean limited = version >= LIMITS_VERSION && in.getNumber(1) == 1;
        SessionLimits limits = limited ? readLimits(in) : first;
        ArrivingChunk arriving = version >= LIMITS_VERSION ? readArriving(in) : ArrivingChunk.NOTHING;
        PartialCopy copy = version == COPY_VERSION ? readCopy(in) : null;
        SessionTable table = new SessionTable(limits, limited);
        while (in.hasMore()) {
            long id = in.getNumber(Long.MAX_VALUE);
            long lastUseMillis = in.getNumber(Long.MAX_VALUE);
            long floor = in.getNumber(Long.MAX_VALUE - limits.maxResultsPerSession());
            long span = in.getNumber(limits.maxResultsPerSession());
            SessionResults results = new SessionResults(0, lastUseMillis, floor, floor + span - 1);
            long count = in.getNumber(span);
            long least = 0;
            for (long i = 0; i < count; i++) {
                long offset = in.getNumber(span - 1);
                if (offset < least) {
                    throw in.damaged("the results of a session are out of order");
                }
                least = offset + 1;
                long payloadOrder = in.getNumber(Long.MAX_VALUE);
                CommandResult result =
                        decode(in, ResultCodec::decode, in.getBytes(in.getLength(Integer.MAX_VALUE - 8)));
                if (SessionTable.carriesValues(result) != payloadOrder > 0) {
                    throw in.damaged("a stored result of a client session has fields that contradict each other");
                }
                results.put(floor + offset, result, payloadOrder);
            }
            table.restore(new SessionStore.Captured(id, results));
        }
        table.restorePayloads();
        return new Contents(table, arriving, copy);
    }

    private static <T> T decode(CheckpointInput in, Function<byte[], T> codec, byte[] encoded) throws IOException {
        try {
            return codec.apply(encoded);
        } catch (MalformedMessageException e) {
            throw in.damaged(String.valueOf(e.getMessage()));
        }
    }
}
