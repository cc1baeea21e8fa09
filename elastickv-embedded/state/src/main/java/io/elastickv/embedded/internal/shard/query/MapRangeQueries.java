package io.elastickv.embedded.internal.shard.query;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.AppliedState;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers the queries for a key range of a map, whose keys are spread over many slots. Each slot is sorted by key, so a
 * page is built by a k-way merge of the slots.
 *
 * <p>A page is not a consistent snapshot, because writes continue while the slots are read one after another. A query
 * visits every slot that holds keys of the map, and must not run on an event loop.
 */
final class MapRangeQueries {

    private static final int MAX_SKIPPED_KEYS = 100_000;

    private final AppliedState state;
    private final ShardStore store;
    private final KeyInterval range;
    private final long nowMillis;

    /** Whether the page has left out a large value. From then on, a value's length is checked before it is copied. */
    private boolean foundLargeValue;

    MapRangeQueries(AppliedState state, KeyInterval range, long readTimeMillis) {
        this.range = range;
        this.state = state;
        this.store = state.store;
        this.nowMillis = Math.max(readTimeMillis, store.logTimeMillis());
    }

    QueryResult count(RangeQuery.MapCount query) {
        int lastSlot = Math.min(query.lastSlot(), state.owned.endOfRun(query.slot()));
        long[] total = {0};
        forEachSlot(query, lastSlot, slot -> total[0] += store.read(slot, reader -> countLive(reader, range)));
        return new QueryResult.Counted(total[0], lastSlot);
    }

    private long countLive(SlotReader reader, KeyInterval keys) {
        return reader.count(keys) - (reader.mayHaveExpired(nowMillis) ? reader.countExpired(keys, nowMillis) : 0);
    }

    QueryResult page(RangeQuery.MapPage query) {
        int lastSlot = Math.min(query.lastSlot(), state.owned.endOfRun(query.slot()));
        Heads heads = new Heads(query);
        forEachSlot(query, lastSlot, slot -> heads.offer(slot, null));
        List<RangePage.Item> items = new ArrayList<>();
        long bytes = 0;
        int skipped = 0;
        byte[] lastKey = null;
        while (!heads.isEmpty()
                && items.size() < query.limit()
                && bytes < query.maxBytes()
                && skipped < MAX_SKIPPED_KEYS) {
            Map.Entry<byte[], Integer> head = heads.poll();
            lastKey = head.getKey();
            RangePage.Item item = item(query, head.getValue(), lastKey);
            if (item == null) {
                skipped++;
            } else {
                items.add(item);
                bytes += item.bytes();
            }
            heads.offer(head.getValue(), lastKey);
        }
        return new RangePage(items, heads.isEmpty() && !heads.truncated ? null : lastKey, lastSlot);
    }

    /** Returns null if the key has expired or has just been deleted. */
    private RangePage.@Nullable Item item(RangeQuery.MapPage query, int slot, byte[] key) {
        if (!query.withValues() || foundLargeValue) {
            EntryInfo entry = store.describe(slot, key);
            if (entry == null || Timed.isExpired(entry.expiresAtMillis(), nowMillis)) {
                return null;
            }
            if (!query.withValues() || entry.valueLength() > query.maxBytes()) {
                return new RangePage.Item(key, null);
            }
        }
        StoredValue value = store.get(slot, key);
        if (value == null) {
            return null;
        }
        boolean isLarge = value.value().length > query.maxBytes();
        foundLargeValue |= isLarge;
        return Timed.isExpired(value.expiresAtMillis(), nowMillis)
                ? null
                : new RangePage.Item(key, isLarge ? null : value);
    }

    private void forEachSlot(RangeQuery query, int lastSlot, IntConsumer action) {
        if (range.isEmpty()) {
            return;
        }
        byte[] from = range.from();
        byte[] mapPrefix = Arrays.copyOf(from, ReservedKeys.groupLength(from));
        for (int slot = store.nextSlot(query.slot(), mapPrefix);
                slot <= lastSlot;
                slot = store.nextSlot(slot + 1, mapPrefix)) {
            action.accept(slot);
        }
        store.checkKept(lastSlot);
    }

    /**
     * The candidates for the page's next key: one key from each slot, sorted in the order of the page.
     *
     * <p>If there are more candidate keys than the page can use, the candidate that sorts last is dropped. The page
     * must then contain only keys that sort before the dropped key. Otherwise, paging would skip the dropped key.
     */
    private final class Heads {
        private final RangeQuery.MapPage query;
        private final TreeMap<byte[], Integer> slotsByKey;
        private KeyInterval usable;
        private long keyBytes;
        private boolean truncated;

        Heads(RangeQuery.MapPage query) {
            this.query = query;
            this.slotsByKey = new TreeMap<>(KeyInterval.order(query.reverse()));
            this.usable = range;
        }

        boolean isEmpty() {
            return slotsByKey.isEmpty();
        }

        Map.Entry<byte[], Integer> poll() {
            Map.Entry<byte[], Integer> first = Objects.requireNonNull(slotsByKey.pollFirstEntry());
            keyBytes -= first.getKey().length;
            return first;
        }

        /** Adds the slot's key that follows {@code previous}, or the slot's first key if {@code previous} is null. */
        void offer(int slot, byte @Nullable [] previous) {
            KeyInterval keys = previous == null ? usable : usable.beyond(previous, query.reverse());
            if (keys.isEmpty()) {
                return;
            }
            for (byte[] key : store.read(slot, reader -> reader.keys(keys, query.reverse(), 1))) {
                slotsByKey.put(key, slot);
                keyBytes += key.length;
            }
            // Keep more candidate keys than the page needs, so that the page still fills up if many of the first keys
            // have expired.
            while (slotsByKey.size() > query.limit() + RangeQueries.MAX_SKIPPED_KEYS
                    || keyBytes > RangeQuery.Page.MAX_BYTES) {
                byte[] dropped =
                        Objects.requireNonNull(slotsByKey.pollLastEntry()).getKey();
                keyBytes -= dropped.length;
                usable = usable.beyond(dropped, !query.reverse());
                truncated = true;
            }
        }
    }
}
