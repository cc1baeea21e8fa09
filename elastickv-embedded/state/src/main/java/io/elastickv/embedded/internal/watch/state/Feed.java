package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The recorded changes of one watch on a shard. A feed normally has one {@link History}.
 *
 * <p>After shards have merged, the changes of one watch may be kept in several {@link History} objects, one for each
 * range of slots. The reason is that the former shards may have kept their changes for different lengths of time. Each
 * {@code History} therefore has its own <em>floor</em>, which is the position after which no change is missing.
 */
final class Feed {
    static final Changes UNWATCHED = new Changes(Changes.Status.UNWATCHED, List.of());

    /** The time for which a registration lasts. */
    static final long RETENTION_MILLIS = 15 * 60_000;

    /**
     * Once a watch's registration has reached this age, the shard answers a query for changes by asking the caller to
     * renew the registration.
     */
    private static final long RENEWAL_MILLIS = 60_000;

    private static final long PART_BYTES = 256 << 10;
    private static final long ANSWER_BYTES = 4 << 20;

    /** The number of histories is limited because each history adds a part to every response. */
    private static final int MAX_HISTORIES = 16;

    /** The histories by their first slots. */
    final TreeMap<Integer, History> histories = new TreeMap<>();

    final UUID id;
    final KeySelector keys;

    /** No history of this feed expires before this time. */
    long nextExpiryMillis;

    Feed(UUID id, KeySelector keys) {
        this.id = id;
        this.keys = keys;
    }

    /** Returns the history that covers a slot, or null if there is none. */
    @Nullable
    History at(int slot) {
        Map.Entry<Integer, History> found = histories.floorEntry(slot);
        return found == null || found.getValue().lastSlot < slot ? null : found.getValue();
    }

    /**
     * Joins the histories of adjacent slot ranges. Each history is complete only from a certain position on, called its
     * floor.
     *
     * <p>Two adjacent slot ranges are always joined if their recorded changes reach back to the same position, because
     * no change is lost in that case. Ranges that a merge has brought from the same shard usually meet this condition.
     *
     * <p>If a watch has more than {@link #MAX_HISTORIES} slot ranges, even ranges whose recorded changes reach back to
     * different positions are joined. For example, joining a range that reaches back to position 100 with one that
     * reaches back to 130 gives a range that starts at 130. The changes between 100 and 130 can then no longer be read.
     * To lose few changes, the method first joins the two ranges whose start positions are closest.
     */
    void joinHistories() {
        while (true) {
            History closest = null;
            long leastLoss = histories.size() > MAX_HISTORIES ? Long.MAX_VALUE : 1;
            for (History history : histories.values()) {
                History next = histories.get(history.lastSlot + 1);
                if (next != null && lossOfJoin(history, next) < leastLoss) {
                    leastLoss = lossOfJoin(history, next);
                    closest = history;
                }
            }
            if (closest == null) {
                return;
            }
            closest.join(Objects.requireNonNull(histories.remove(closest.lastSlot + 1)));
        }
    }

    private static long lossOfJoin(History one, History other) {
        return one.floor.equals(other.floor) ? 0 : 1 + Math.abs(one.floor.version() - other.floor.version());
    }

    long bytes() {
        long sum = 0;
        for (History history : histories.values()) {
            sum += history.bytes();
        }
        return sum;
    }

    /**
     * Drops the oldest changes until the feed has at most the given size. The changes may come from different shards'
     * logs, whose version numbers do not show which change is older. This method therefore compares the changes' log
     * timestamps.
     */
    void trimTo(long maxBytes) {
        Set<History> trimmed = new LinkedHashSet<>();
        for (long excess = bytes() - maxBytes; excess > 0; ) {
            History oldest = Collections.min(histories.values(), Comparator.comparingLong(History::oldestMillis));
            excess -= oldest.dropOldest(histories.size() == 1 ? excess : 0);
            trimmed.add(oldest);
        }
        trimmed.forEach(History::save);
    }

    /**
     * Returns the current end of the recorded changes. All past changes are before this position, and all future
     * changes are after it.
     */
    ChangePosition head() {
        ChangePosition head = ChangePosition.NOW;
        for (History history : histories.values()) {
            head = head.max(history.head());
        }
        return head;
    }

    /**
     * Answers a query for changes.
     *
     * @param lastOwned the last slot that the shard owns
     * @param version the version of the last applied command
     */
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
                if (history == null || history.expiresAtMillis - nowMillis < RETENTION_MILLIS - RENEWAL_MILLIS) {
                    return UNWATCHED;
                }
                // Also reject a cursor whose version is higher than the shard's version. That can happen if the shard
                // was restarted from an old copy of its data directories.
                if (from.compareTo(history.floor) < 0 || from.version() > version) {
                    return new Changes(Changes.Status.TOO_OLD, List.of());
                }
                Changes.Part part = history.read(
                        new CursorRange(slot, Math.min(range.last(), history.lastSlot), from),
                        head,
                        query.large() ? left : Math.min(left, PART_BYTES));
                parts.add(withoutHiddenKeys(part));
                left -= ByteWriter.sizeOf(part);
                news |= !part.next().position().equals(range.position());
                slot = history.lastSlot + 1;
            }
        }
        return new Changes(news ? Changes.Status.NEWS : Changes.Status.NOTHING_NEW, parts);
    }

    /**
     * A range delete, such as clearing a queue, records its hidden keys even for a watch on all ordinary keys. The
     * recorded changes are replicated state that all releases must compute alike, so they are filtered when read.
     */
    private Changes.Part withoutHiddenKeys(Changes.Part part) {
        if (keys.bytes().length >= ReservedKeys.SYSTEM_PREFIX_BYTES) {
            return part;
        }
        return new Changes.Part(
                part.changes().stream()
                        .filter(change -> !HiddenKeys.isHidden(change.key()))
                        .toList(),
                part.next());
    }
}
