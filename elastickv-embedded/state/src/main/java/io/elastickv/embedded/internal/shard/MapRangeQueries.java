package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers the queries for a key range of a map, whose keys are spread over many slots. A page comes from the map's
 * index if there is one, and otherwise from a k-way merge of the sorted slots.
 *
 * <p>A page is not a consistent snapshot, because writes continue while the slots are read one after another. A query
 * may visit every slot that holds keys of the map, and must not run on an event loop.
 */
final class MapRangeQueries {

    private static final int MAX_SKIPPED_KEYS = 100_000;
    private static final int KEYS_PER_READ = 32;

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
        forEachSlot(
                query, lastSlot, slot -> total[0] += store.read(slot, reader -> reader.countLive(range, nowMillis)));
        return new QueryResult.Counted(total[0], lastSlot);
    }

    QueryResult page(RangeQuery.MapPage query) {
        int lastSlot = Math.min(query.lastSlot(), state.owned.endOfRun(query.slot()));
        Candidates candidates = candidates(query, lastSlot);
        List<RangePage.Item> items = new ArrayList<>();
        long bytes = 0;
        int skipped = 0;
        byte[] lastKey = null;
        while (!candidates.isEmpty()
                && items.size() < query.limit()
                && bytes < query.maxBytes()
                && skipped < MAX_SKIPPED_KEYS) {
            lastKey = candidates.poll();
            int slot = KeySlot.of(lastKey);
            RangePage.Item item = slot < query.slot() || slot > lastSlot ? null : item(query, slot, lastKey);
            if (item == null) {
                skipped++;
            } else {
                items.add(item);
                bytes += item.bytes();
            }
        }
        store.checkKept(lastSlot);
        return new RangePage(items, candidates.isEmpty() && !candidates.isTruncated() ? null : lastKey, lastSlot);
    }

    private Candidates candidates(RangeQuery.MapPage query, int lastSlot) {
        Indexed indexed = new Indexed(query);
        if (!indexed.isTruncated()) {
            return indexed;
        }
        Heads heads = new Heads(query);
        forEachSlot(query, lastSlot, slot -> heads.offer(slot, null));
        return heads;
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

    /** Supplies keys in the order of the page. */
    private interface Candidates {
        boolean isEmpty();

        byte[] poll();

        /** Returns whether the range may have more keys than this object supplies. */
        boolean isTruncated();
    }

    /** Reads the map's index, which the store may drop at any time. */
    private final class Indexed implements Candidates {
        private final RangeQuery.MapPage query;
        private final Queue<byte[]> keys = new ArrayDeque<>();
        private boolean truncated;

        Indexed(RangeQuery.MapPage query) {
            this.query = query;
            read(range);
        }

        private void read(KeyInterval rest) {
            List<byte[]> found = rest.isEmpty()
                    ? List.of()
                    : store.orderedKeys(rest, query.reverse(), Math.min(KEYS_PER_READ, query.limit() + 1));
            if (found == null) {
                truncated = true;
            } else {
                keys.addAll(found);
            }
        }

        @Override
        public boolean isEmpty() {
            return keys.isEmpty();
        }

        @Override
        public byte[] poll() {
            byte[] key = keys.remove();
            if (keys.isEmpty()) {
                read(range.beyond(key, query.reverse()));
            }
            return key;
        }

        @Override
        public boolean isTruncated() {
            return truncated;
        }
    }

    /**
     * The candidates for the page's next key: one key from each slot, sorted in the order of the page.
     *
     * <p>If there are more candidate keys than the page can use, the candidate that sorts last is dropped. The page
     * must then contain only keys that sort before the dropped key. Otherwise, paging would skip the dropped key.
     */
    private final class Heads implements Candidates {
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

        @Override
        public boolean isTruncated() {
            return truncated;
        }

        @Override
        public boolean isEmpty() {
            return slotsByKey.isEmpty();
        }

        @Override
        public byte[] poll() {
            Map.Entry<byte[], Integer> first = Objects.requireNonNull(slotsByKey.pollFirstEntry());
            keyBytes -= first.getKey().length;
            offer(first.getValue(), first.getKey());
            return first.getKey();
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
