package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeyRange;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Topic;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.shared.Wrapper;
import io.elastickv.embedded.internal.transaction.draft.Draft;
import io.elastickv.embedded.internal.transaction.draft.RangeOverlay;
import io.elastickv.embedded.internal.transaction.draft.RecordedRead;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Transaction} that is passed to one run of the application's code. The writes stay in this object until the
 * code has returned, so code that throws an exception changes nothing.
 */
final class DraftTransaction
        implements Transaction, NodeInternals.InternalTransaction, FullNode.ReserveUser, EvictionMarks.Marking {

    private final TransactionAttempt attempt;
    private final Draft draft;
    private final long deadlineNanos;

    /**
     * Whether this transaction must not see the uncommitted writes of the earlier calls that will be committed together
     * with it.
     */
    private final boolean onlyCommittedData;

    private final CallSize size;
    private final Map<Bytes, Draft.Write> writes = new LinkedHashMap<>();
    private final Map<Bytes, Bytes> tombstones = new LinkedHashMap<>();

    /** The messages to publish, with their hidden keys. Unlike other tombstones, messages do not replace each other. */
    private final List<Map.Entry<Bytes, Bytes>> messages = new ArrayList<>(0);

    private final Set<Fence> fences = new LinkedHashSet<>();
    final MapAccesses maps = new MapAccesses(this);
    private boolean allowedOnFullNode;
    private boolean mayUseReserve;
    private int minMarkedBytes = Integer.MAX_VALUE;
    private boolean counting = true;
    private boolean ended;

    /** Not null while {@link #withBatchedReads} is running. */
    private @Nullable GuessedReads guesses;

    DraftTransaction(TransactionAttempt attempt, CallSize size, long deadlineNanos, boolean onlyCommittedData) {
        this.onlyCommittedData = onlyCommittedData;
        this.attempt = attempt;
        this.draft = attempt.draft;
        this.size = size;
        this.deadlineNanos = deadlineNanos;
    }

    private void checkNotEnded() {
        if (ended) {
            throw new IllegalStateException(
                    "the transaction has ended; use the Transaction object only inside the transaction body");
        }
    }

    private void use(Bytes key, int addedValueBytes) {
        checkNotEnded();
        ApiMapping.checkKey(key);
        if (counting) {
            size.add(key, addedValueBytes);
        }
    }

    private Draft.@Nullable Write latestWrite(Bytes key) {
        Draft.Write own = writes.get(key);
        Draft.Write earlier = own == null ? draft.latestWrite(key) : null;
        if (earlier != null && onlyCommittedData) {
            attempt.abortSharing();
        }
        return own != null ? own : earlier;
    }

    private @Nullable StoredValue stored(Bytes key, boolean withValue) {
        RecordedRead.OfKey guess = guesses == null ? null : guesses.guess(key, withValue);
        if (guess != null) {
            return guess.value();
        }
        attempt.read(List.of(key), withValue, deadlineNanos);
        StoredValue entry = draft.reads.value(key);
        if (guesses != null) {
            guesses.noteOrdinaryRead(key, entry);
        }
        return entry;
    }

    private boolean needsOrdinaryRead(Bytes key) {
        return latestWrite(key) == null && (guesses == null || guesses.guess(key, true) == null);
    }

    private int storedLength(Bytes key) {
        return guesses == null ? draft.reads.valueLength(key) : guesses.valueLength(key);
    }

    @Override
    public <T> T withBatchedReads(Supplier<T> code) {
        GuessedReads own = guesses == null && !hasWrites() ? attempt.guessReads(deadlineNanos) : null;
        if (own == null) {
            return code.get();
        }
        Runnable resetSize = size.mark();
        guesses = own;
        try {
            return own.run(code, () -> {
                discardWrites();
                resetSize.run();
            });
        } finally {
            guesses = null;
        }
    }

    @Override
    public void step() {
        if (guesses != null) {
            guesses.step();
        }
    }

    /** Reads a key without checking limits. The key may be a system key. */
    @Nullable
    Bytes value(Bytes key) {
        Draft.Write write = latestWrite(key);
        if (write != null && !write.keepsStoredValue()) {
            return write.value();
        }
        StoredValue stored = stored(key, true);
        return stored == null ? null : UnsafeBytes.wrap(stored.value());
    }

    @Override
    public Optional<Bytes> get(Bytes key) {
        use(key, 0);
        Bytes value = value(key);
        maps.read(key);
        return Optional.ofNullable(value);
    }

    /** Returns the expiry of a key that was read, or an empty optional if an uncommitted write replaces the entry. */
    Optional<Instant> storedExpiry(Bytes key) {
        return Optional.ofNullable(latestWrite(key) == null ? stored(key, false) : null)
                .flatMap(entry -> ApiMapping.toApiValue(entry).expiresAt());
    }

    @Override
    public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
        Map<Bytes, Bytes> values = readAll(keys);
        keys.forEach(maps::read);
        return values;
    }

    private Map<Bytes, Bytes> readAll(Collection<Bytes> keys) {
        keys.forEach(key -> use(key, 0));
        attempt.read(keys.stream().filter(this::needsOrdinaryRead).toList(), true, deadlineNanos);
        Map<Bytes, Bytes> values = new LinkedHashMap<>();
        for (Bytes key : keys) {
            Bytes value = value(key);
            if (value != null) {
                values.put(key, value);
            }
        }
        return values;
    }

    @Override
    public <K, V> Optional<V> get(DistributedMap<K, V> map, K key) {
        Bytes storeKey = map.storeKey(key);
        TransactionalMap<K, V> own = TransactionalMap.of(map);
        use(storeKey, 0);
        Bytes found = value(storeKey);
        maps.read(own, storeKey);
        return Optional.ofNullable(found).map(value -> own.decodeValue(storeKey, value));
    }

    @Override
    public <K, V> Map<K, V> getAll(DistributedMap<K, V> map, Collection<? extends K> keys) {
        TransactionalMap<K, V> own = TransactionalMap.of(map);
        Map<Bytes, K> byStoreKey = new LinkedHashMap<>();
        keys.forEach(key -> byStoreKey.put(map.storeKey(key), key));
        Map<K, V> values = new LinkedHashMap<>();
        readAll(byStoreKey.keySet())
                .forEach((storeKey, value) ->
                        values.put(Objects.requireNonNull(byStoreKey.get(storeKey)), own.decodeValue(storeKey, value)));
        byStoreKey.forEach((storeKey, key) -> maps.read(own, storeKey));
        return values;
    }

    @Override
    public Optional<VersionedValue> getVersioned(Bytes key) {
        use(key, 0);
        StoredValue entry = entry(key, true);
        maps.read(key);
        return Optional.ofNullable(entry).map(ApiMapping::toApiValue);
    }

    /** Returns the entry that a key will have after the commit. Without {@code withValue}, the value may be empty. */
    private @Nullable StoredValue entry(Bytes key, boolean withValue) {
        Draft.Write write = latestWrite(key);
        if (write == null) {
            return stored(key, withValue);
        }
        Bytes value = withValue ? value(key) : write.value();
        if (value == null) {
            return null;
        }
        StoredValue stored = write.expiry() instanceof ExpiryChange.Keep ? stored(key, false) : null;
        long expiresAtMillis = write.expiry() instanceof ExpiryChange.At at
                ? Math.max(1, at.epochMillis())
                : ExpiryChange.timeAfter(
                        write.expiry(), stored == null ? 0 : stored.expiresAtMillis(), attempt.leaderMillis(key));
        return new StoredValue(UnsafeBytes.array(value), write.version(), expiresAtMillis);
    }

    @Override
    public Optional<KeyInfo> metadata(Bytes key) {
        use(key, 0);
        StoredValue entry = entry(key, false);
        maps.read(key);
        if (entry == null) {
            return Optional.empty();
        }
        Draft.Write write = latestWrite(key);
        long expiresAtMillis = entry.expiresAtMillis();
        if (write == null && expiresAtMillis != 0) {
            attempt.measureLeaderClock(key, deadlineNanos);
        }
        return Optional.of(new KeyInfo(
                entry.version(),
                write == null || write.keepsStoredValue() ? storedLength(key) : entry.value().length,
                ApiMapping.toApiValue(entry).expiresAt(),
                expiresAtMillis == 0
                        ? Optional.empty()
                        : Optional.of(Duration.ofMillis(Math.max(1, expiresAtMillis - attempt.leaderMillis(key))))));
    }

    @Override
    public <K, V> List<Map.Entry<K, V>> list(KeyRange<K, V> range, int limit) {
        checkNotEnded();
        StoreRange<K, V> partition = StoreRange.inOnePartition(range);
        if (limit < 0) {
            throw ApiMapping.invalid("limit = " + limit + ": must not be negative");
        }
        if (onlyCommittedData && draft.hasWrites()) {
            attempt.abortSharing();
        }
        attempt.checkNotConflicted();
        KeyInterval keys = partition.keys();
        if (limit == 0 || keys.isEmpty()) {
            return List.of();
        }
        size.add(UnsafeBytes.wrap(keys.from()), 0);
        List<RangePage.Item> items = overlay()
                .list(
                        keys,
                        partition.isReversed(),
                        Math.min(limit, size.rangeEntriesLeft() + 1),
                        (rest, reverse, needed) -> attempt.readRange(rest, reverse, needed, deadlineNanos));
        size.addRangeEntries(items.size());
        List<Map.Entry<K, V>> entries = new ArrayList<>();
        for (RangePage.Item item : items) {
            Bytes key = UnsafeBytes.wrap(item.key());
            StoredValue entry = item.value() != null ? item.value() : Objects.requireNonNull(entry(key, true));
            entries.add(partition.decode(Map.entry(key, ApiMapping.toApiValue(entry))));
        }
        return Collections.unmodifiableList(entries);
    }

    private RangeOverlay overlay() {
        RangeOverlay overlay = draft.overlay();
        if (overlay == null) {
            overlay = draft.createOverlay();
            writes.forEach(overlay::update);
        }
        return overlay;
    }

    @Override
    public void put(Bytes key, Bytes value) {
        maps.put(key, value, Expiry.never(), false);
    }

    @Override
    public void put(Bytes key, Bytes value, Expiry expiry) {
        maps.put(key, value, expiry, !(expiry instanceof Expiry.Keep));
    }

    void putRaw(Bytes key, Bytes value, Expiry expiry) {
        ApiMapping.checkValue(value);
        ExpiryChange change = ApiMapping.toCommand(expiry);
        Draft.Write before = latestWrite(key);

        write(
                key,
                new Draft.Write(
                        value,
                        before != null && change instanceof ExpiryChange.Keep ? before.expiry() : change,
                        0,
                        false));
    }

    @Override
    public <K, V> void put(DistributedMap<K, V> map, K key, V value) {
        maps.put(TransactionalMap.of(map), key, value);
    }

    @Override
    public boolean expire(Bytes key, Expiry expiry) {
        ExpiryChange change = ApiMapping.toCommand(expiry);
        use(key, 0);
        StoredValue present = entry(key, false);
        if (present != null && !(change instanceof ExpiryChange.Keep)) {
            Draft.Write own = writes.get(key);
            Bytes value = UnsafeBytes.wrap(present.value());
            write(key, new Draft.Write(value, change, present.version(), own == null || own.onlyExpiry()));
            maps.expiryChanged(key, expiry);
        }
        return present != null;
    }

    @Override
    public void delete(Bytes key) {
        write(key, Draft.Write.DELETION);
    }

    @Override
    public void deleteWithTombstone(Bytes key, Bytes tombstone) {
        ApiMapping.checkValue(tombstone);
        use(key, tombstone.length());
        delete(key);
        if (HiddenKeys.spaceOf(key) == HiddenKeys.MESSAGE) {
            messages.add(Map.entry(key, tombstone));
        } else {
            tombstones.put(key, tombstone);
        }
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> void publish(Topic<T> topic, T message) {
        if (!(Wrapper.unwrap(topic) instanceof Message.Source<?> source)) {
            throw new IllegalArgumentException("the topic was not obtained from a node; use ElastickvNode.topic");
        }
        Message encoded = ((Message.Source<T>) source).forTransaction(message);
        encoded.publishIn(this, encoded.slot());
    }

    private void write(Bytes key, Draft.Write write) {
        Draft.Write replaced = writes.get(key);
        use(key, write.valueBytes() - (replaced == null ? 0 : replaced.valueBytes()));
        writes.put(key, write);
        tombstones.remove(key);
        RangeOverlay overlay = draft.overlay();
        if (overlay != null) {
            overlay.update(key, write);
        }
    }

    @Override
    public <T> long enqueue(DistributedQueue<T> queue, T message, Duration delay) {
        return enqueue(queue, message, EnqueueOptions.defaults().delay(delay)).id();
    }

    @Override
    public <T> DistributedQueue.Enqueued enqueue(DistributedQueue<T> queue, T message, EnqueueOptions options) {
        return TransactionalQueue.of(queue).enqueueIn(this, message, options);
    }

    @Override
    public boolean cancel(DistributedQueue<?> queue, long id) {
        return TransactionalQueue.of(queue).cancelIn(this, id);
    }

    @Override
    public boolean acknowledge(QueueMessage<?> message) {
        return TransactionalQueue.Message.of(message).acknowledgeIn(this);
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    /** See {@link Bookkeeping#uncounted}. */
    void uncounted(Runnable accesses) {
        counting = false;
        try {
            accesses.run();
        } finally {
            counting = true;
        }
    }

    /** Returns the number of keys that the uncommitted writes add to an interval, which may be negative. */
    long uncommittedGrowth(KeyInterval keys) {
        List<Bytes> written = Stream.concat(draft.writtenKeys().stream(), writes.keySet().stream())
                .filter(key -> keys.contains(UnsafeBytes.array(key)))
                .distinct()
                .toList();
        attempt.read(written, false, deadlineNanos);
        return written.stream().filter(key -> entry(key, false) != null).count()
                - written.stream().filter(key -> stored(key, false) != null).count();
    }

    /** See {@link TransactionAttempt#leaderMillis}. */
    long leaderMillis(Bytes key) {
        return attempt.leaderMillis(key);
    }

    /** Writes a system entry, which does not count against the limits. */
    void putSystemEntry(Bytes key, Bytes value, ExpiryChange expiry) {
        writes.put(key, new Draft.Write(value, expiry, 0, false));
    }

    @Override
    public void require(Fence fence) {
        use(Bytes.utf8(fence.name()), 0);
        ApiMapping.checkName(fence.name());
        fences.add(fence);
        if (attempt.isOverdue(fence)) {
            throw new FenceLostException(fence);
        }
    }

    @Override
    public void allowOnFullNode() {
        allowedOnFullNode = true;
    }

    @Override
    public void allowReserve() {
        mayUseReserve = true;
    }

    @Override
    public void markWrites(int minValueBytes) {
        minMarkedBytes = minValueBytes;
    }

    boolean hasWritten(Bytes key) {
        return writes.containsKey(key);
    }

    boolean hasWrites() {
        return !writes.isEmpty();
    }

    void discardWrites() {
        RangeOverlay overlay = draft.overlay();
        if (overlay != null) {
            writes.keySet().forEach(key -> overlay.update(key, draft.latestWrite(key)));
        }
        writes.clear();
        tombstones.clear();
        messages.clear();
        fences.clear();
        maps.discardWrites();
    }

    Set<Fence> fences() {
        return fences;
    }

    /** Ends the run and adds its writes to the draft. */
    void end() {
        ended = true;
        long wallMillis = attempt.wallMillis();
        messages.forEach(message -> draft.add(
                message.getKey(), new Draft.Write(message.getValue(), ExpiryChange.NEVER, 0, false), wallMillis));
        tombstones.forEach(
                (key, value) -> draft.add(key, new Draft.Write(value, ExpiryChange.NEVER, 0, false), wallMillis));
        writes.forEach((key, write) -> draft.add(
                key, write, write.expiry() instanceof ExpiryChange.At ? attempt.latestLeaderMillis(key) : wallMillis));
        draft.fences.addAll(fences);
        if (!writes.isEmpty()) {
            draft.restrict(allowedOnFullNode, mayUseReserve);
        }
        writes.forEach((key, write) -> {
            if (write.isPut() && EvictionMarks.isNeeded(key, Objects.requireNonNull(write.value()), minMarkedBytes)) {
                draft.markedKeys.add(key);
            }
        });
    }
}
