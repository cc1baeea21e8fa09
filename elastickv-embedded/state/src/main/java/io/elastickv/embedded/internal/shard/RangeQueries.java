package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers a {@link RangeQuery}, on any thread.
 *
 * <p>A query in one slot is linearizable. Writes to the slot wait while the query runs, so the query sees one
 * consistent state: which entries exist, which of them have expired, and which keys transactions have locked.
 *
 * <p>A query in one slot cannot miss the writes of a committed transaction. A transaction releases its key locks only
 * after its writes are visible. The query therefore either sees the writes, or finds a lock and reports that it is
 * blocked.
 */
final class RangeQueries {

    /** The maximum number of expired keys that one page skips. The limit bounds the time for which writes wait. */
    static final int MAX_SKIPPED_KEYS = 2_000;

    /** The maximum number of keys that are fetched from the index at a time. A key may have 64 KiB. */
    private static final int BATCH_KEYS = 64;

    private final AppliedState state;
    private final KeyInterval range;
    private final long readTimeMillis;

    private RangeQueries(AppliedState state, KeyInterval range, long readTimeMillis) {
        this.range = range;
        this.state = state;
        this.readTimeMillis = readTimeMillis;
    }

    /**
     * Answers a query.
     *
     * @param readTimeMillis the leader's clock at the time when the leader confirmed the read index
     */
    public static QueryResult answer(AppliedState state, RangeQuery query, long readTimeMillis, LoadMeter meter) {
        if (!state.owned.contains(query.slot())) {
            return new QueryResult.WrongShard(state.epoch);
        }
        KeyInterval range = KeyRanges.accessible(query.keys());
        QueryResult result;
        if (query instanceof RangeQuery.InSlot inSlot) {
            RangeQueries queries = new RangeQueries(state, range, readTimeMillis);
            do {
                result = state.store.<@Nullable QueryResult>read(
                        query.slot(), reader -> queries.answerIfCurrent(reader, inSlot));
            } while (result == null);
        } else if (query instanceof RangeQuery.MapPage page) {
            result = new MapRangeQueries(state, range, readTimeMillis).page(page);
        } else {
            result = new MapRangeQueries(state, range, readTimeMillis).count((RangeQuery.MapCount) query);
        }
        long bytes = result instanceof RangePage page
                ? page.items().stream().mapToLong(RangePage.Item::bytes).sum()
                : 0;
        meter.scanned(query.slot(), bytes);
        return result;
    }

    private QueryResult answer(SlotReader reader, RangeQuery.InSlot query) {
        long clockMillis = query.asOfMillis() == 0 ? readTimeMillis : query.asOfMillis();
        long logMillis = reader.logTimeMillis();
        long now = Math.max(clockMillis, logMillis);
        return query instanceof RangeQuery.Page page
                ? page(reader, page, logMillis, now)
                : count(reader, query, logMillis, now);
    }

    private QueryResult count(SlotReader reader, RangeQuery query, long logMillis, long now) {
        QueryResult blocked = blocked(query.slot(), range);
        if (blocked != null) {
            return blocked;
        }
        if (range.isEmpty()) {
            return new QueryResult.Count(0);
        }
        long expired = reader.mayHaveExpired(now) ? reader.countExpired(range, now) : 0;
        if (expired > 0 && now > logMillis && expired > reader.countExpired(range, logMillis)) {
            return new QueryResult.NeedsTime(now);
        }
        return new QueryResult.Count(reader.count(range) - expired);
    }

    private QueryResult page(SlotReader reader, RangeQuery.Page query, long logMillis, long now) {
        List<RangePage.Item> items = new ArrayList<>();
        long bytes = 0;
        int skipped = 0;
        byte[] lastKey = null;
        boolean mayHaveExpired = reader.mayHaveExpired(now);
        KeyInterval rest = range;
        while (!rest.isEmpty()) {
            // One key beyond the limit shows whether another page follows.
            int wanted = Math.min(BATCH_KEYS, query.limit() - items.size() + skipped + 1);
            List<byte[]> keys = reader.keys(rest, query.reverse(), wanted);
            for (byte[] key : keys) {
                if (items.size() == query.limit()
                        || bytes >= RangeQuery.Page.MAX_BYTES
                        || skipped == MAX_SKIPPED_KEYS) {
                    return checked(query, items, lastKey);
                }
                lastKey = key;
                long expiresAtMillis = mayHaveExpired ? expiryOf(reader, key) : 0;
                if (Timed.isExpired(expiresAtMillis, logMillis)) {
                    skipped++;
                } else if (Timed.isExpired(expiresAtMillis, now)) {
                    return new QueryResult.NeedsTime(now);
                } else {
                    StoredValue value = Objects.requireNonNull(reader.get(key));
                    items.add(new RangePage.Item(key, value));
                    bytes += key.length + value.value().length;
                }
            }
            if (keys.size() < wanted) {
                break;
            }
            rest = rest.beyond(keys.get(wanted - 1), query.reverse());
        }
        return checked(query, items, null);
    }

    private static long expiryOf(SlotReader reader, byte[] key) {
        EntryInfo entry = Objects.requireNonNull(reader.describe(key));
        return entry.expiresAtMillis();
    }

    /** Returns the page, unless a transaction may write a key in the part of the range that the page covers. */
    private QueryResult checked(RangeQuery.Page query, List<RangePage.Item> items, byte @Nullable [] resumeKey) {
        KeyInterval covered = range;
        if (resumeKey != null) {
            covered = query.reverse() ? covered.atLeast(resumeKey) : covered.atMost(resumeKey);
        }
        QueryResult blocked = blocked(query.slot(), covered);
        return blocked != null ? blocked : new RangePage(items, resumeKey, query.slot());
    }

    private @Nullable QueryResult blocked(int slot, KeyInterval keys) {
        Blocker blocker =
                state.system.intents.blocker(slot, keys, false, Math.max(readTimeMillis, state.store.logTimeMillis()));
        return blocker == null ? null : new QueryResult.Blocked(blocker);
    }

    /**
     * Answers a query, or returns null if the query needs a newer view. While a store reads from its disk, a prepared
     * transaction can write its keys and release its locks. The view would then have the old values, and no lock would
     * reveal that. So the locks are also checked while the view is still current.
     */
    private @Nullable QueryResult answerIfCurrent(SlotReader reader, RangeQuery.InSlot query) {
        QueryResult blockedAtFirst = state.store.disk() == null ? null : blocked(query.slot(), range);
        if (!reader.isCurrent()) {
            return null;
        }
        QueryResult result = answer(reader, query);
        return blockedAtFirst == null || reader.isCurrent() ? result : blockedAtFirst;
    }
}
