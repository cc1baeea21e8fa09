package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Found;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.KeyState;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Verdict;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shard.LocalSlot;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys and ranges that a transaction attempt has read. Together, the reads form a consistent <em>snapshot</em>:
 * there is one point in time at which all the keys had the values that were read (ADR 0044).
 *
 * <p>All reads of a transaction attempt must reflect one point in time, the snapshot. If a newly read key last changed
 * before that time, its current value is also its value in the snapshot. The read then takes only one request.
 *
 * <p>If a newly read key has changed since the time of the snapshot, the snapshot moves forward to the time of the new
 * read. The shards are then asked to confirm that the keys read earlier still had the same values at the new time.
 *
 * <p>Only one operation at a time may use an instance. After an operation has reported a conflict, the instance must
 * not be used any more.
 */
public final class ReadSet {

    public static final int ALL_VALUES = Integer.MAX_VALUE;

    /**
     * The maximum number of times that the shards are asked to confirm the snapshot. If the snapshot is still
     * unconfirmed after that, the read counts as a conflict.
     */
    private static final int MAX_CONFIRMING_ROUNDS = 8;

    private final Map<Bytes, RecordedRead.OfKey> keys = new HashMap<>();
    private final Map<Integer, RangeReads> rangesBySlot = new LinkedHashMap<>();
    private final NavigableMap<Integer, ShardReads> shardsByFirstSlot = new TreeMap<>();

    /**
     * True while the values that the transaction has read are not known to be consistent with each other. If the
     * transaction reads key A and then finds that key B was written more recently, A's shard must confirm that A is
     * still unchanged. The flag is cleared when all shards have confirmed their keys. If a read fails before then, the
     * flag stays set.
     */
    private boolean confirming;

    /**
     * Reads further keys directly from the local replica. Set by {@link #readUnconfirmed}, and cleared as soon as a
     * read needs the regular queries.
     */
    private @Nullable LocalSlot local;

    public static boolean areInOneSlot(Collection<Bytes> keys) {
        return keys.stream().mapToInt(KeySlot::of).distinct().count() == 1;
    }

    /**
     * Returns whether the snapshot contains a key, because the key was read alone or as part of a range.
     *
     * @param withValue whether the caller needs the value, and not only the metadata
     */
    public boolean contains(Bytes key, boolean withValue) {
        return !confirming && hasFetched(key, withValue);
    }

    private boolean hasFetched(Bytes key, boolean withValue) {
        RecordedRead.OfKey read = keys.get(key);
        if (read != null) {
            return !withValue || read.isComplete();
        }
        RangeReads ranges = rangesOf(key);
        return ranges != null && ranges.isFetched(UnsafeBytes.array(key));
    }

    /** Returns the entry of a key that was read, or null if the key does not exist. The value may have been omitted. */
    public @Nullable StoredValue value(Bytes key) {
        RecordedRead.OfKey read = keys.get(key);
        return read != null ? read.value : Objects.requireNonNull(rangesOf(key)).use(UnsafeBytes.array(key));
    }

    /** Returns the entry of a key that exists and was read on its own, including its value. Otherwise returns null. */
    public @Nullable StoredValue fetchedEntry(Bytes key) {
        RecordedRead.OfKey read = keys.get(key);
        return read != null && read.isComplete() ? read.value : null;
    }

    /** Completes a key of which only the metadata was fetched. The entry must have the version that was fetched. */
    public void addValue(Bytes key, StoredValue entry) {
        Objects.requireNonNull(keys.get(key)).value = entry;
    }

    /** Returns the length of the value of a key that was read and exists. */
    public int valueLength(Bytes key) {
        RecordedRead.OfKey read = keys.get(key);
        return read != null
                ? read.valueLength
                : Objects.requireNonNull(value(key)).value().length;
    }

    /** Returns the time that the leader of a key's shard reported last, or 0 if that time is unknown. */
    public long leaderMillis(Bytes key) {
        int slot = KeySlot.of(key);
        Map.Entry<Integer, ShardReads> below = shardsByFirstSlot.floorEntry(slot);
        return below == null || below.getValue().lastSlot() < slot
                ? 0
                : below.getValue().nowMillis();
    }

    /** Returns whether a result depends on a range. */
    public boolean hasUsedRanges() {
        return rangesBySlot.values().stream().anyMatch(RangeReads::isUsed);
    }

    /** Returns the ranges that were read in the slot of a key, or null if there are none. */
    @Nullable
    RangeReads rangesOf(Bytes key) {
        return rangesBySlot.isEmpty() ? null : rangesBySlot.get(KeySlot.of(key));
    }

    /**
     * Returns the object that tracks the range reads in the interval's slot, and creates the object if necessary. The
     * interval must lie within one partition.
     */
    RangeReads rangesOf(KeyInterval interval) {
        return rangesBySlot.computeIfAbsent(KeySlot.of(interval.from()), slot -> new RangeReads(slot, interval));
    }

    /**
     * Returns the part of an interval that can be read without fetching more data. The part runs from the start of the
     * interval, in reading order, to the first gap in the fetched data. The result may be empty.
     */
    KeyInterval containedHead(KeyInterval interval, boolean reverse) {
        return confirming
                ? interval.before(interval.from())
                : rangesOf(interval).fetchedHead(interval, reverse);
    }

    /**
     * Adds keys to the snapshot. The result is false if the reads are no longer a consistent snapshot.
     *
     * @param maxValueBytes the total size of values after which a shard may return only metadata, or
     *     {@link #ALL_VALUES}
     */
    public CompletableFuture<Boolean> read(Store store, Collection<Bytes> wanted, int maxValueBytes) {
        if (!store.isActive(ClusterFeature.TRANSACTIONS)
                && areInOneSlot(wanted)
                && (shardsByFirstSlot.isEmpty() || keys.keySet().containsAll(wanted))) {
            return readPlainly(store, wanted, ReadConsistency.linearizable(), Long.MAX_VALUE);
        }
        Fetch fetch = new Fetch(store, maxValueBytes, null);
        wanted.stream()
                .filter(key -> !keys.containsKey(key) || !hasFetched(key, maxValueBytes == ALL_VALUES))
                .forEach(fetch.missingKeys::add);
        return fetch.nextRound();
    }

    /**
     * Fetches the next page of entries from a key interval, continuing where the previous page ended. The future
     * completes with false if a concurrent write has made the transaction's reads inconsistent with each other.
     *
     * @param needed the number of entries that the caller still needs
     */
    public CompletableFuture<Boolean> readRange(Store store, KeyInterval interval, boolean reverse, int needed) {
        RangeReads ranges = rangesOf(interval);
        boolean missing = ranges.fetchedHead(interval, reverse).isEmpty();
        RangeQuery.Page page = missing ? ranges.nextPage(interval, reverse, needed) : null;
        Fetch fetch = new Fetch(store, ALL_VALUES, page);
        // Use a plain range query. That query waits for cluster version 3, and fails with a suitable message if the
        // version does not become active.
        return page == null || store.isActive(ClusterFeature.RANGES)
                ? fetch.nextRound()
                : store.readRange(page, RangePage.class).thenCompose(active -> fetch.nextRound());
    }

    /**
     * Performs the transaction's first read, but fetches only the metadata of the keys and not their values. This
     * method is needed only if the cluster version is below 3 and the values are too large for one response.
     *
     * <p>The returned future completes with false if a concurrent write has changed one of the keys, which means that
     * the transaction has a conflict. To detect such a write, this method fetches the metadata of all keys twice and
     * compares the results. The comparison misses a key that changes and then changes back, so the transaction must
     * still validate the keys when it commits.
     */
    public CompletableFuture<Boolean> readMetadata(Store store, List<Bytes> wanted) {
        long deadlineNanos = store.deadlineNanos();
        return MetadataReads.read(store, wanted)
                .thenCompose(first -> MetadataReads.read(store.until(deadlineNanos), wanted)
                        .thenApply(second -> Stream.concat(first.stream(), second.stream())
                                .allMatch(read -> merge(shardOf(store, KeySlot.of(read.key)), read))));
    }

    /** Makes the first read, for keys of one slot, from a replica that may be behind. The commit validates the read. */
    public CompletableFuture<Boolean> readUnconfirmed(Store store, Collection<Bytes> wanted) {
        int slot = KeySlot.of(wanted.iterator().next());
        ShardStateMachine replica = store.shards().localReplica(slot);
        local = replica == null ? null : new LocalSlot(replica, slot);
        // If the values exceed the limit, each body fetches only the values that it uses.
        return store.letLeaderCatchUp(slot)
                .thenCompose(_ -> readPlainly(store, wanted, ReadConsistency.local(), HeapLimits.FREE_BYTES / 8));
    }

    /**
     * Tries to read further keys directly from the local replica, on the calling thread and without a request. This
     * works only if the snapshot came from {@link #readUnconfirmed}. If the result is false, the caller must use
     * {@link #read}.
     */
    public boolean tryReadLocally(Store store, List<Bytes> wanted, long clockMillis) {
        LocalSlot source = local;
        if (source == null || !wanted.stream().allMatch(key -> KeySlot.of(key) == source.slot())) {
            return false;
        }
        List<byte[]> arrays = distinctArrays(wanted);
        LocalSlot.Result result = source.read(arrays, null, this::requirements, clockMillis);
        if (result != null) {
            ShardReads shard = shardOf(store, source.slot());
            for (int i = 0; i < arrays.size(); i++) {
                add(shard, new RecordedRead.OfKey(arrays.get(i), result.values().get(i)));
            }
        }
        return result != null;
    }

    /** Like {@link #tryReadLocally}, but for {@link #readRange}. */
    public boolean tryReadRangeLocally(
            Store store, KeyInterval interval, boolean reverse, int needed, long clockMillis) {
        LocalSlot source = local;
        RangeReads ranges = rangesOf(interval);
        if (source == null || ranges.slot != source.slot() || !store.isActive(ClusterFeature.RANGES)) {
            return false;
        }
        RangeQuery.Page query = ranges.nextPage(interval, reverse, needed);
        LocalSlot.Result result = source.read(List.of(), query, this::requirements, clockMillis);
        if (result != null) {
            ranges.add(query, Objects.requireNonNull(result.page()));
            shardOf(store, ranges.slot).add(ranges);
        }
        return result != null;
    }

    private List<Command.Requirement> requirements() {
        return shardsByFirstSlot.values().stream()
                .flatMap(ShardReads::all)
                .flatMap(read -> read.requirements().stream())
                .toList();
    }

    private static List<byte[]> distinctArrays(Collection<Bytes> wanted) {
        return wanted.size() == 1
                ? List.of(UnsafeBytes.array(wanted.iterator().next()))
                : wanted.stream().distinct().map(UnsafeBytes::array).toList();
    }

    private CompletableFuture<Boolean> readPlainly(
            Store store, Collection<Bytes> wanted, ReadConsistency consistency, long maxHeapBytes) {
        List<byte[]> arrays = distinctArrays(wanted);
        int slot = KeySlot.of(arrays.get(0));
        return store.readKeys(slot, new Query.GetMany(arrays, maxHeapBytes), consistency)
                .thenApply(found -> {
                    ShardReads shard = shardOf(store, slot);
                    return IntStream.range(0, arrays.size())
                            .allMatch(i -> merge(
                                    shard,
                                    new RecordedRead.OfKey(
                                            arrays.get(i), found.values().get(i))));
                });
    }

    /** Adds a read or completes an earlier read of the same key. Returns false if the key has changed in between. */
    private boolean merge(ShardReads shard, RecordedRead.OfKey read) {
        RecordedRead.OfKey earlier = keys.get(UnsafeBytes.wrap(read.key));
        if (earlier == null) {
            add(shard, read);
        } else if (!earlier.matches(read.value)) {
            return false;
        } else if (read.isComplete()) {
            earlier.value = read.value;
        }
        return true;
    }

    private void add(ShardReads shard, RecordedRead.OfKey read) {
        keys.put(UnsafeBytes.wrap(read.key), read);
        shard.add(read);
    }

    /**
     * Returns the {@link ShardReads} that covers a slot. If there is none, creates one for the slot's shard. The new
     * instance leaves out any slots that an existing instance already covers.
     */
    private ShardReads shardOf(Store store, int slot) {
        Map.Entry<Integer, ShardReads> below = shardsByFirstSlot.floorEntry(slot);
        int firstFree = below == null ? 0 : below.getValue().lastSlot() + 1;
        if (below != null && slot < firstFree) {
            return below.getValue();
        }
        int lastFree = Objects.requireNonNullElse(shardsByFirstSlot.higherKey(slot), KeySlot.COUNT) - 1;
        ShardReads shard = new ShardReads(slot, slot);
        if (store.isActive(ClusterFeature.SHARD_READS)) {
            for (SlotRange run : store.shards().byOwner(firstFree, lastFree)) {
                if (run.first() <= slot && slot <= run.last()) {
                    shard = new ShardReads(run.first(), run.last());
                }
            }
        }
        shardsByFirstSlot.put(shard.firstSlot, shard);
        return shard;
    }

    /** Returns whether {@link #isCurrent} can be used, because one shard probably owns all the data that was read. */
    public boolean isOfOneShard() {
        return shardsByFirstSlot.size() == 1;
    }

    /** Checks with one linearizable query that none of the data that was read has changed. */
    public CompletableFuture<Boolean> isCurrent(Store store) {
        ShardReads.Request request = shardsByFirstSlot.firstEntry().getValue().requestCheckOfAll();
        return store.read(request.query(), TransactionAnswer.class)
                .thenApply(answer ->
                        answer instanceof Found found && request.shard().update(request, found) != Verdict.CHANGED);
    }

    /** Adds the conditions that the given keys, and all ranges on which a result depends, have not changed. */
    void requireUnchanged(Collection<Bytes> usedKeys, SlotBatches batches) {
        for (Bytes key : usedKeys) {
            // A key that was read as part of a range needs no separate condition, because the condition on the range
            // covers the key.
            RecordedRead.OfKey read = keys.get(key);
            if (read != null) {
                batches.require(read.key, RecordedRead.OfKey.conditionFor(read.value));
            }
        }
        for (RangeReads ranges : rangesBySlot.values()) {
            ranges.usedRequirements().forEach(required -> batches.require(required.key(), required.condition()));
        }
    }

    /**
     * One read of keys or of a range. The read repeatedly sends queries to the shards in parallel, until all data has
     * arrived and is confirmed to be a consistent snapshot.
     */
    private final class Fetch {
        final Set<Bytes> missingKeys = new LinkedHashSet<>();

        private final Store store;
        private final long deadlineNanos;
        private final int maxValueBytes;
        private final Map<Integer, Long> valueBytesBySlot = new HashMap<>();
        private RangeQuery.@Nullable Page missingPage;
        private int confirmingRounds;

        Fetch(Store store, int maxValueBytes, RangeQuery.@Nullable Page missingPage) {
            local = null;
            this.store = store;
            this.deadlineNanos = store.deadlineNanos();
            this.maxValueBytes = maxValueBytes;
            this.missingPage = missingPage;
        }

        CompletableFuture<Boolean> nextRound() {
            boolean reading = missingPage != null || !missingKeys.isEmpty();
            Map<ShardReads, List<byte[]>> groups = reading ? keysByShard() : unconfirmedShards();
            // The version can rise during the grouping, and a group of several slots needs the newer query.
            boolean perShard = missingPage != null || store.isActive(ClusterFeature.SHARD_READS);
            List<ShardReads.Request> requests = new ArrayList<>();
            groups.forEach((shard, wanted) -> requests.add(
                    perShard
                            ? shard.request(wanted, maxValueBytes, missingPage, confirming)
                            : shard.requestWithoutJournal(wanted, maxValueBytes)));
            if (requests.isEmpty()) {
                confirming = false;
                return CompletableFuture.completedFuture(true);
            } else if (!reading && ++confirmingRounds > MAX_CONFIRMING_ROUNDS) {
                return CompletableFuture.completedFuture(false);
            }
            Store inTime = store.until(deadlineNanos);
            return Futures.all(requests.stream()
                            .map(request -> perShard
                                    ? inTime.read(request.query(), TransactionAnswer.class)
                                    : SlotObservations.send(inTime, request.query())))
                    .thenCompose(answers ->
                            accept(requests, answers) ? continueRounds() : CompletableFuture.completedFuture(false));
        }

        private CompletableFuture<Boolean> continueRounds() {
            if (valueBytesBySlot.values().stream().anyMatch(bytes -> bytes > CommandLimits.MAX_ANSWER_BYTES)) {
                throw ApiMapping.invalid("the values in one slot are larger than " + CommandLimits.MAX_ANSWER_BYTES
                        + " bytes in total; request fewer keys at a time");
            }
            return nextRound();
        }

        private Map<ShardReads, List<byte[]>> keysByShard() {
            Map<ShardReads, List<byte[]>> byShard = new LinkedHashMap<>();
            if (missingPage != null) {
                byShard.put(shardOf(store, missingPage.slot()), List.of());
            }
            for (Bytes key : missingKeys) {
                byShard.computeIfAbsent(shardOf(store, KeySlot.of(key)), shard -> new ArrayList<>())
                        .add(UnsafeBytes.array(key));
            }
            return byShard;
        }

        private Map<ShardReads, List<byte[]>> unconfirmedShards() {
            Map<ShardReads, List<byte[]>> unconfirmed = new LinkedHashMap<>();
            if (confirming) {
                shardsByFirstSlot.values().stream()
                        .filter(shard -> !shard.isConfirmed())
                        .forEach(shard -> unconfirmed.put(shard, List.of()));
            }
            return unconfirmed;
        }

        /** Processes the answers to one set of parallel queries. Returns false if the answers show a conflict. */
        private boolean accept(List<ShardReads.Request> requests, List<TransactionAnswer> answers) {
            shardsByFirstSlot.values().forEach(ShardReads::beginRound);
            // Collect the shards whose answers may contain data that is newer than the transaction's snapshot. If there
            // is such a shard, the snapshot must move forward to the time at which those shards answered.
            Set<ShardReads> newer = new LinkedHashSet<>();
            for (int i = 0; i < requests.size(); i++) {
                ShardReads.Request request = requests.get(i);
                if (answers.get(i) instanceof TransactionAnswer.Divided divided) {
                    ShardReads upper = request.shard().splitAfter(divided.lastSlot());
                    shardsByFirstSlot.put(upper.firstSlot, upper);
                    continue;
                }
                Found found = (Found) answers.get(i);
                Verdict earlierReads = request.shard().update(request, found);
                Verdict newReads = addNewReads(request, found);
                if (earlierReads == Verdict.CHANGED || newReads == Verdict.CHANGED) {
                    confirming = true;
                    return false;
                }
                if (earlierReads == Verdict.EQUAL || newReads == Verdict.EQUAL) {
                    newer.add(request.shard());
                }
            }
            if (!newer.isEmpty()) {
                confirming = true;
                for (ShardReads shard : shardsByFirstSlot.values()) {
                    shard.moveSnapshot(newer.contains(shard), newer.size() == 1 && newer.contains(shard));
                }
            }
            return true;
        }

        /**
         * Adds the keys and range entries from a shard's answer to the transaction's reads. Returns {@code UNCHANGED}
         * if the answer is known to contain nothing that was written after the transaction's snapshot, so that the new
         * data is consistent with the earlier reads.
         */
        private Verdict addNewReads(ShardReads.Request request, Found found) {
            ShardReads shard = request.shard();
            boolean old = true;
            for (int i = 0; i < found.keys().size(); i++) {
                byte[] key = request.query().keys().get(i);
                KeyState state = found.keys().get(i);
                StoredValue value = state.value();
                RecordedRead.OfKey withoutValue = keys.get(UnsafeBytes.wrap(key));
                if (withoutValue == null) {
                    add(shard, new RecordedRead.OfKey(key, value, state.valueLength()));
                    old &= shard.precedesSnapshot(state.unchangedSince());
                } else if (withoutValue.matches(value)) {
                    withoutValue.value = value;
                } else {
                    return Verdict.CHANGED;
                }
                missingKeys.remove(UnsafeBytes.wrap(key));
                valueBytesBySlot.merge(KeySlot.of(key), value == null ? 0L : value.value().length, Long::sum);
            }
            RangeQuery.Page query = request.query().page();
            RangePage page = found.page();
            if (query != null && page != null) {
                RangeReads ranges = Objects.requireNonNull(rangesBySlot.get(query.slot()));
                ranges.add(query, page);
                shard.add(ranges);
                missingPage = null;
                old = false;
            }
            return old ? Verdict.UNCHANGED : Verdict.EQUAL;
        }
    }
}
