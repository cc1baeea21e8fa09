package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointOutput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The sessions in a checkpoint: a file of its own, written anew each time. Contents, all numbers varints: in version 2
 * first whether the log has set limits (0 or 1) and these (see {@link SessionLimits}), and the number of parts of what
 * is being taken in with each part's length and bytes (see {@link ArrivingPiece}), of which version 1 has neither; then
 * for each session, the one used longest ago first: id (0 for all that were closed, of which only the last use counts),
 * time of the last use, floor, last sequence minus floor plus one, number of results; for each result: sequence minus
 * floor, its number among the results that carry values (0 for those that carry none), length, the result as
 * {@link ResultCodec} encodes it.
 */
final class SessionsPart implements CheckpointSource.Part {

    /** What such a file holds. */
    record Contents(SessionTable sessions, ArrivingPiece arriving) {}

    /** The version whose contents begin with more than sessions. */
    private static final int VERSION = 2;

    private static final int RESULTS_PER_STEP = 4096;

    private final StateCapture owner;
    private final SlotSpan slots;
    private final long index;
    private final @Nullable SessionLimits limits;
    private final int version;

    private volatile ArrivingPiece arriving;
    private volatile List<SessionStore.Captured> sessions;
    /** Of the next session; pass only. */
    private int next;
    /** What comes before the sessions; pass only. */
    private boolean hasBegun;

    SessionsPart(
            StateCapture owner,
            SlotSpan slots,
            long index,
            List<SessionStore.Captured> sessions,
            @Nullable SessionLimits limits,
            ArrivingPiece arriving) {
        this.limits = limits;
        this.arriving = arriving;
        this.version = limits == null && arriving.parts().isEmpty() ? 1 : VERSION;
        this.owner = owner;
        this.slots = slots;
        this.index = index;
        this.sessions = sessions;
    }

    /**
     * See {@link io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest#sessionsVersion}: what the
     * contents need.
     */
    int version() {
        return version;
    }

    @Override
    public CheckpointFile.Kind kind() {
        return CheckpointFile.Kind.SESSIONS;
    }

    @Override
    public SlotSpan slots() {
        return slots;
    }

    @Override
    public long lastChange() {
        return index;
    }

    @Override
    public long keys() {
        return 0;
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
        owner.checkAlive(); // or what was taken for all was what is left after the end
        if (!more) {
            release();
        }
        return more;
    }

    @Override
    public void release() {
        sessions = List.of();
        arriving = ArrivingPiece.NOTHING;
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
            byte[] encoded = CommandCodec.encode(Envelope.of(part));
            out.putVarint(encoded.length);
            out.putBytes(encoded, 0, encoded.length);
        }
    }

    private static ArrivingPiece readArriving(CheckpointInput in) throws IOException {
        List<OwnershipCommand.AbsorbPart> parts = new ArrayList<>();
        for (long count = in.getVarint(); count > 0; count--) {
            byte[] encoded = in.getBytes(in.getLength(CommandLimits.MAX_COMMAND_BYTES));
            if (!(decode(in, CommandCodec::decode, encoded).command() instanceof OwnershipCommand.AbsorbPart part)) {
                throw in.damaged("another command than a part of slots");
            }
            parts.add(part);
        }
        return new ArrivingPiece(parts);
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
        out.putVarint(results.lastUseMillis);
        out.putVarint(results.floor);
        out.putVarint(results.last - results.floor + 1);
        out.putVarint(found.size());
        for (Result result : found) {
            byte[] encoded = ResultCodec.encode(result.result());
            out.putVarint(result.sequence() - results.floor);
            out.putVarint(result.payloadOrder());
            out.putVarint(encoded.length);
            out.putBytes(encoded, 0, encoded.length);
        }
        return found.size();
    }

    /**
     * Reads what was written into an empty table.
     *
     * @param version see {@link io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest#sessionsVersion}
     * @param first the limits that a log begins with
     */
    static Contents read(CheckpointInput in, int version, SessionLimits first) throws IOException {
        if (version > VERSION) {
            throw in.damaged("sessions of version " + version + ", known are 1 and " + VERSION);
        }
        boolean limited = version == VERSION && in.getNumber(1) == 1;
        SessionLimits limits = limited ? readLimits(in) : first;
        ArrivingPiece arriving = version == VERSION ? readArriving(in) : ArrivingPiece.NOTHING;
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
                    throw in.damaged("results out of order");
                }
                least = offset + 1;
                long payloadOrder = in.getNumber(Long.MAX_VALUE);
                CommandResult result =
                        decode(in, ResultCodec::decode, in.getBytes(in.getLength(Integer.MAX_VALUE - 8)));
                if (SessionTable.carriesValues(result) != payloadOrder > 0) {
                    throw in.damaged("a result without its place in the order, or with one that it has not");
                }
                results.put(floor + offset, result, payloadOrder);
            }
            table.restore(new SessionStore.Captured(id, results));
        }
        table.restorePayloads();
        return new Contents(table, arriving);
    }

    private static <T> T decode(CheckpointInput in, Function<byte[], T> codec, byte[] encoded) throws IOException {
        try {
            return codec.apply(encoded);
        } catch (MalformedMessageException e) {
            throw in.damaged(String.valueOf(e.getMessage()));
        }
    }
}
