package io.elastickv.embedded.internal.system;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.SlotQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The histories of one watch on a shard: several after merges, whose versions come from different logs. */
final class Feed {
    static final Changes UNWATCHED = new Changes(Changes.Status.UNWATCHED, List.of());
    static final long RETENTION_MILLIS = 15 * 60_000;

    private static final long RENEWAL_MILLIS = 60_000;
    private static final long PART_BYTES = 256 << 10;
    private static final long ANSWER_BYTES = 4 << 20;

    /** By their first slots. */
    final TreeMap<Integer, History> histories = new TreeMap<>();

    @Nullable
    History at(int slot) {
        Map.Entry<Integer, History> found = histories.floorEntry(slot);
        return found == null || found.getValue().last < slot ? null : found.getValue();
    }

    /** No change so far is behind it, and all later ones are. */
    ChangePosition head() {
        return histories.values().stream().map(History::head).reduce(ChangePosition.NOW, ChangePosition::max);
    }

    Changes read(SlotQuery.Changes query, int lastOwned, long version, long nowMillis) {
        List<CursorRange> ranges = query.ranges();
        ChangePosition head = head();
        List<Changes.Part> parts = new ArrayList<>();
        boolean news = ranges.get(ranges.size() - 1).last() > lastOwned;
        long left = ANSWER_BYTES;
        for (CursorRange range : ranges) {
            ChangePosition from = range.position().equals(ChangePosition.NOW) ? head : range.position();
            for (int slot = range.first(); slot <= Math.min(range.last(), lastOwned); ) {
                History history = at(slot);
                if (history == null || history.untilMillis - nowMillis < RETENTION_MILLIS - RENEWAL_MILLIS) {
                    return UNWATCHED;
                }
                // A cursor is ahead of its shard that was started from old copies of its directories.
                if (from.compareTo(history.floor) < 0 || from.version() > version) {
                    return new Changes(Changes.Status.TOO_OLD, List.of());
                }
                Changes.Part part = history.read(
                        new CursorRange(slot, Math.min(range.last(), history.last), from),
                        head,
                        query.large() ? left : Math.min(left, PART_BYTES));
                parts.add(part);
                left -= ByteWriter.sizeOf(part);
                news |= !part.next().position().equals(range.position());
                slot = history.last + 1;
            }
        }
        return new Changes(news ? Changes.Status.NEWS : Changes.Status.NOTHING_NEW, parts);
    }
}
