package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SpaceQuery;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers queries, concurrently with the apply thread.
 *
 * <p>Expiry is judged by the log time, which is the latest timestamp in the applied log entries. A value counts as
 * absent once the log time reaches its expiry time. Queries that list or count keys apply only this rule, so they may
 * include a key that has expired by the wall clock.
 *
 * <p>A value may expire by the wall clock before the log contains any entry with such a late timestamp. A linearizable
 * read must not report that value as absent yet, because a later read on a node with a slower clock could still find
 * it. The read therefore returns {@link QueryResult.NeedsTime}, which tells the caller to append a newer timestamp to
 * the log and read again. A read that is not linearizable simply reports the value as absent.
 */
final class QueryExecutor {

    /** Indicates that the log time does not need to advance. */
    private static final long NO_TIME = 0;

    private static final QueryResult TOO_LARGE = new QueryResult.TooLarge();

    private final QueryResult wrongShard;
    private final SlotRanges owned;
    private final ShardStore store;
    private final ServiceState system;
    private final LoadMeter meter;

    public QueryExecutor(long epoch, SlotRanges owned, ShardStore store, ServiceState system, LoadMeter meter) {
        this.wrongShard = new QueryResult.WrongShard(epoch);
        this.owned = owned;
        this.store = store;
        this.system = system;
        this.meter = meter;
    }

    public QueryResult execute(Query query, long readTimeMillis, boolean linearizable) {
        if (!linearizable || system.intents.isEmpty()) {
            return answer(query, readTimeMillis, linearizable);
        }
        long checkedMillis = Math.max(readTimeMillis, store.logTimeMillis());
        Blocker blocker = blocker(query, checkedMillis);
        if (blocker != null) {
            return new QueryResult.Blocked(blocker);
        }
        QueryResult result = answer(query, readTimeMillis, true);
        // A transaction with a shared lock on a key relies on that key being present. If the key expires, readers must
        // therefore wait for the transaction instead of seeing the key as absent. Expiry is judged by the log's latest
        // timestamp, so check the locks again if that timestamp has advanced during this read.
        long logMillis = store.logTimeMillis();
        blocker = logMillis > checkedMillis ? blocker(query, logMillis) : null;
        return blocker == null ? result : new QueryResult.Blocked(blocker);
    }

    private QueryResult answer(Query query, long readTimeMillis, boolean linearizable) {
        if (query instanceof Query.Get get) {
            return get(get.key(), readTimeMillis, linearizable);
        }
        if (query instanceof Query.Describe describe) {
            return describe(describe.key(), readTimeMillis, linearizable);
        }
        if (query instanceof Query.GetMany many) {
            return getMany(many.keys(), many.maxHeapBytes(), readTimeMillis, linearizable);
        }
        if (query instanceof Query.Size) {
            return new QueryResult.Count(owned.isEmpty() ? 0 : store.countKeys(owned.first(), owned.last()));
        }
        if (query instanceof Query.SlotSize size) {
            return owned.contains(size.slot())
                    ? new QueryResult.Count(store.countKeys(size.slot(), size.slot()))
                    : wrongShard;
        }
        if (query instanceof Query.SlotKeys keys) {
            return owned.contains(keys.slot())
                    ? store.read(keys.slot(), slot -> KeyListing.ofSlot(slot, keys.limit()))
                    : wrongShard;
        }
        return query instanceof SpaceQuery hidden
                ? answerInSpace(hidden.space(), hidden.query())
                : answerInSpace(HiddenKeys.VISIBLE, query);
    }

    private QueryResult answerInSpace(byte space, Query query) {
        if (query instanceof Query.Scan scan) {
            return scan(space, ScanPosition.ofCursor(scan.cursor()), scan.limit());
        }
        if (query instanceof Query.CountSlots count) {
            return count(space, count.first(), count.last());
        }
        long seed = ((Query.RandomKey) query).seed();
        return new QueryResult.Keys(
                owned.isEmpty() ? List.of() : KeyListing.randomKey(store, space, owned.first(), owned.last(), seed));
    }

    private @Nullable Blocker blocker(Query query, long readTimeMillis) {
        byte[] key = query.onlyKey();
        return key != null
                ? system.intents.blocker(key, false, readTimeMillis)
                : system.intents.blocker(query.keysRead(), false, readTimeMillis);
    }

    private QueryResult get(byte[] key, long readTimeMillis, boolean linearizable) {
        int slot = KeySlot.of(key);
        if (!owned.contains(slot)) {
            return wrongShard;
        }
        Timed<StoredValue> read = store.getTimed(slot, key);
        StoredValue value = read.value();
        meter.read(slot, key, sizeOf(key, value));
        if (value == null || Timed.isExpired(value.expiresAtMillis(), read.logTimeMillis())) {
            return new QueryResult.Value(null);
        }
        if (Timed.isExpired(value.expiresAtMillis(), readTimeMillis)) {
            return linearizable ? new QueryResult.NeedsTime(value.expiresAtMillis()) : new QueryResult.Value(null);
        }
        return new QueryResult.Value(value);
    }

    private QueryResult describe(byte[] key, long readTimeMillis, boolean linearizable) {
        int slot = KeySlot.of(key);
        if (!owned.contains(slot)) {
            return wrongShard;
        }
        Timed<EntryInfo> read =
                store.read(slot, reader -> new Timed<EntryInfo>(reader.describe(key), reader.logTimeMillis()));
        EntryInfo entry = read.value();
        meter.read(slot, key, key.length);
        if (entry == null || Timed.isExpired(entry.expiresAtMillis(), read.logTimeMillis())) {
            return new QueryResult.Described(false, 0, 0, 0, 0);
        }
        if (Timed.isExpired(entry.expiresAtMillis(), readTimeMillis)) {
            return linearizable
                    ? new QueryResult.NeedsTime(entry.expiresAtMillis())
                    : new QueryResult.Described(false, 0, 0, 0, 0);
        }
        long timeToLiveMillis = entry.expiresAtMillis() == 0
                ? 0
                : entry.expiresAtMillis() - Math.max(readTimeMillis, read.logTimeMillis());
        return new QueryResult.Described(
                true, entry.version(), entry.valueLength(), entry.expiresAtMillis(), timeToLiveMillis);
    }

    private QueryResult getMany(List<byte[]> keys, long maxHeapBytes, long readTimeMillis, boolean linearizable) {
        boolean oneSlot = true;
        int[] slots = new int[keys.size()];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = KeySlot.of(keys.get(i));
            if (!owned.contains(slots[i])) {
                return wrongShard;
            }
            oneSlot &= slots[i] == slots[0];
        }
        List<@Nullable StoredValue> values = new ArrayList<>(keys.size());
        long neededMillis = NO_TIME;
        long left = CommandLimits.MAX_ANSWER_BYTES - (long) keys.size() * CommandLimits.ANSWER_ITEM_BYTES;
        if (oneSlot && !keys.isEmpty()) {
            int slot = slots[0];
            long maxBytes = left;
            Timed<List<@Nullable StoredValue>> read =
                    store.read(slot, reader -> getAll(reader, keys, maxBytes, maxHeapBytes));
            List<@Nullable StoredValue> found = read.value();
            if (found == null) {
                return TOO_LARGE;
            }
            for (int i = 0; i < keys.size(); i++) {
                StoredValue value = found.get(i);
                meter.read(slot, keys.get(i), sizeOf(keys.get(i), value));
                neededMillis = Math.max(neededMillis, add(value, read.logTimeMillis(), readTimeMillis, values));
            }
        } else {
            long heapBytes = 0;
            for (int i = 0; i < slots.length; i++) {
                byte[] key = keys.get(i);
                int slot = slots[i];
                Timed<StoredValue> read = store.getTimed(slot, key);
                int size = sizeOf(key, read.value());
                meter.read(slot, key, size);
                // Count each byte of a key or value four times against the response size limit. A query that spans
                // several slots thus gets only a quarter of the usual limit. A caller that needs more can divide its
                // keys among several queries.
                left -= 4L * size;
                heapBytes += HeapLimits.ofArray(size);
                if (left < 0 || heapBytes > maxHeapBytes) {
                    return TOO_LARGE;
                }
                neededMillis = Math.max(neededMillis, add(read.value(), read.logTimeMillis(), readTimeMillis, values));
            }
        }
        return linearizable && neededMillis != NO_TIME
                ? new QueryResult.NeedsTime(neededMillis)
                : new QueryResult.Values(values, oneSlot);
    }

    /** Reads several keys of a slot. The result has no list if the values together exceed one of the limits. */
    private static Timed<List<@Nullable StoredValue>> getAll(
            SlotReader slot, List<byte[]> keys, long maxBytes, long maxHeapBytes) {
        long heapBytes = 0;
        long logTimeMillis = slot.logTimeMillis();
        List<@Nullable StoredValue> values = new ArrayList<>(keys.size());
        long bytes = 0;
        for (byte[] key : keys) {
            StoredValue value = slot.get(key);
            bytes += value == null ? 0 : value.value().length;
            heapBytes += value == null ? 0 : HeapLimits.ofArray(value.value().length);
            if (bytes > maxBytes || (heapBytes > maxHeapBytes && keys.size() > 1)) {
                return new Timed<>(null, logTimeMillis);
            }
            values.add(value);
        }
        return new Timed<>(values, logTimeMillis);
    }

    private static int sizeOf(byte[] key, @Nullable StoredValue value) {
        return key.length + (value == null ? 0 : value.value().length);
    }

    /**
     * Appends the value to {@code values}, or appends null if the value is absent or has expired.
     *
     * @return the value's expiry time if the value has expired by {@code readTimeMillis} but not by
     *     {@code logTimeMillis}, and {@link #NO_TIME} otherwise. Before a linearizable read may report such a value as
     *     absent, an entry with at least the returned timestamp must be appended to the log.
     */
    private static long add(
            @Nullable StoredValue value, long logTimeMillis, long readTimeMillis, List<@Nullable StoredValue> values) {
        if (value == null || Timed.isExpired(value.expiresAtMillis(), logTimeMillis)) {
            values.add(null);
            return NO_TIME;
        }
        if (Timed.isExpired(value.expiresAtMillis(), readTimeMillis)) {
            values.add(null);
            return value.expiresAtMillis();
        }
        values.add(value);
        return NO_TIME;
    }

    private QueryResult count(byte space, int first, int last) {
        if (!owned.contains(first)) {
            return wrongShard;
        }
        int end = Math.min(last, owned.endOfRun(first));
        return new QueryResult.Counted(KeyListing.count(store, space, first, end), end);
    }

    private QueryResult scan(byte space, ScanPosition from, int limit) {
        if (!owned.contains(from.slot())) {
            return wrongShard;
        }
        int behindRun = owned.endOfRun(from.slot()) + 1;
        ScanResult found = store.scan(space, from.order(), ScanPosition.order(behindRun, 0), limit);
        meter.scanned(
                from.slot(), found.keys().stream().mapToLong(key -> key.length).sum());
        int slot = (int) (found.nextOrder() >>> 32);
        long next = slot == ScanPosition.SLOTS
                ? 0
                : new ScanPosition(slot, (int) found.nextOrder(), from.scanId()).toCursor();
        return new QueryResult.Page(found.keys(), next);
    }
}
