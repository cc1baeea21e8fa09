package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbSlots;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a chunk that has arrived only in part. A chunk is the data of some slots that a merge moves to this shard. A
 * chunk arrives in parts if it is too large for one log entry. The parts are buffered until the last part arrives, so
 * that readers never see a partial chunk. Immutable.
 *
 * @param parts consecutive parts of a single transfer attempt, starting with the first part
 */
record ArrivingChunk(List<AbsorbPart> parts) {

    static final ArrivingChunk NOTHING = new ArrivingChunk(List.of());

    ArrivingChunk {
        parts = List.copyOf(parts);
    }

    /**
     * Returns the parts received so far, including {@code part}. There are three special cases:
     *
     * <ul>
     *   <li>If {@code part} is a duplicate, the result is this instance.
     *   <li>If {@code part} is the first part of a new transfer attempt, the result contains only that part.
     *   <li>If an earlier part of the same attempt is missing, the result is null.
     * </ul>
     */
    @Nullable
    ArrivingChunk with(AbsorbPart part) {
        boolean continues = !parts.isEmpty() && part.continues(parts.get(0));
        if (continues && part.number() < parts.size()) {
            return this;
        }
        if (part.number() > 0 && (!continues || part.number() > parts.size())) {
            return null;
        }
        List<AbsorbPart> more = new ArrayList<>(continues ? parts : List.of());
        more.add(part);
        return new ArrivingChunk(more);
    }

    /** Combines all parts into one command. There must be at least one part. */
    AbsorbSlots whole() {
        AbsorbSlots first = parts.get(0).slots();
        List<MergeChunk.Entry> entries = new ArrayList<>();
        List<MergeChunk.Session> sessions = new ArrayList<>();
        for (AbsorbPart part : parts) {
            entries.addAll(part.slots().piece().entries());
            sessions.addAll(part.slots().piece().sessions());
        }
        MergeChunk piece =
                new MergeChunk(first.piece().logTimeMillis(), first.piece().versionFloor(), entries, sessions);
        return new AbsorbSlots(first.from(), first.epoch(), first.first(), first.last(), piece);
    }
}
