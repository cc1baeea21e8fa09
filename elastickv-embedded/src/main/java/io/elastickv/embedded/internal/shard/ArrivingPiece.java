package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbSlots;
import io.elastickv.embedded.internal.command.Piece;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What has come so far of slots that have too much for one entry of the log: kept as it came until the last part is
 * there, so that nobody sees a half of it. Immutable.
 *
 * @param parts from the first one on, all of one attempt
 */
record ArrivingPiece(List<AbsorbPart> parts) {

    static final ArrivingPiece NOTHING = new ArrivingPiece(List.of());

    ArrivingPiece {
        parts = List.copyOf(parts);
    }

    /**
     * With another part; as it is if it has that already. The first part of another attempt takes the place of what is
     * left of the one before. Null if it is not the next one.
     */
    @Nullable
    ArrivingPiece with(AbsorbPart part) {
        boolean continues = !parts.isEmpty() && part.continues(parts.get(0));
        if (continues && part.number() < parts.size()) {
            return this;
        }
        if (part.number() > 0 && (!continues || part.number() > parts.size())) {
            return null;
        }
        List<AbsorbPart> more = new ArrayList<>(continues ? parts : List.of());
        more.add(part);
        return new ArrivingPiece(more);
    }

    /** All parts as one; there is one at least. */
    AbsorbSlots whole() {
        AbsorbSlots first = parts.get(0).slots();
        List<Piece.Entry> entries = new ArrayList<>();
        List<Piece.Session> sessions = new ArrayList<>();
        for (AbsorbPart part : parts) {
            entries.addAll(part.slots().piece().entries());
            sessions.addAll(part.slots().piece().sessions());
        }
        Piece piece = new Piece(first.piece().logTimeMillis(), first.piece().versionFloor(), entries, sessions);
        return new AbsorbSlots(first.from(), first.epoch(), first.first(), first.last(), piece);
    }
}
