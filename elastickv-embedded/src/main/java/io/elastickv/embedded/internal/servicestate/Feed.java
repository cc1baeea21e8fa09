package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.SlotQuery;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The histories of one watch on a shard: several after merges, as their floors come from different logs. */
final class Feed {
    static final Changes UNWATCHED = new Changes(Changes.Status.UNWATCHED, List.of());
    static final long RETENTION_MILLIS = 15 * 60_000;

    private static final long RENEWAL_MILLIS = 60_000;
    private static final long PART_BYTES = 256 << 10;
    private static final long ANSWER_BYTES = 4 << 20;

    /** Each adds a part to every answer. */
    private static final int MAX_HISTORIES = 16;

    /** By their first slots. */
    final TreeMap<Integer, History> histories = new TreeMap<>();

    @Nullable
    History at(int slot) {
        Map.Entry<Integer, History> found = histories.floorEntry(slot);
        return found == null || found.getValue().last < slot ? null : found.getValue();
    }

    /**
     * Joins neighbours with the same floor, as the pieces of one shard mostly are, which loses nothing. While there are
     * too many, it also joins those whose floors are closest, which loses least.
     */
    void joinHistories() {
        while (true) {
            History closest = null;
            long leastLoss = histories.size() > MAX_HISTORIES ? Long.MAX_VALUE : 1;
            for (History history : histories.values()) {
                History next = histories.get(history.last + 1);
                if (next != null && lossOfJoin(history, next) < leastLoss) {
                    leastLoss = lossOfJoin(history, next);
                    closest = history;
                }
            }
            if (closest == null) {
                return;
            }
            closest.join(Objects.requireNonNull(histories.remove(closest.last + 1)));
        }
    }

    private static long lossOfJoin(History one, History other) {
        return one.floor.equals(other.floor) ? 0 : 1 + Math.abs(one.floor.version() - other.floor.version());
    }

    long bytes() {
        long sum = 0;
        for (History history : histories.values()) {
            sum += history.bytes;
        }
        return sum;
    }

    /** Drops the oldest changes, by their times: versions of different logs say nothing of that. */
    void trimTo(long mostBytes) {
        Set<History> trimmed = new LinkedHashSet<>();
        for (long excess = bytes() - mostBytes; excess > 0; ) {
            History oldest = Collections.min(histories.values(), Comparator.comparingLong(History::oldestMillis));
            excess -= oldest.dropOldest();
            trimmed.add(oldest);
        }
        trimmed.forEach(History::save);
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
