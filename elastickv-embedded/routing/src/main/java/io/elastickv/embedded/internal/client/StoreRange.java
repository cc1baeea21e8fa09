package io.elastickv.embedded.internal.client;

import io.elastickv.api.AsyncKeyRange;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.PageReads;
import io.elastickv.embedded.internal.shared.Wrapper;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link KeyRange}. This class holds the bounds and the direction of a range, and runs the operations of
 * {@link AsyncRange} in blocking form.
 */
public final class StoreRange<K, V> implements KeyRange<K, V> {

    /** An iterator starts with a small chunk, because many callers stop after a few entries. */
    private static final int FIRST_CHUNK_ENTRIES = 64;

    private static final int MAX_CHUNK_ENTRIES = 4_096;

    private final Store store;
    final RangeSource source;
    final RangeFormat<K, V> format;
    final KeyInterval keys;
    final boolean reverse;

    /** Creates the ascending range of all keys that have the format's prefix. */
    public StoreRange(Store store, RangeSource source, RangeFormat<K, V> format) {
        this(store, source, format, KeyInterval.withPrefix(format.prefix()), false);
    }

    private StoreRange(Store store, RangeSource source, RangeFormat<K, V> format, KeyInterval keys, boolean reverse) {
        this.store = store;
        this.source = source;
        this.format = format;
        this.keys = keys;
        this.reverse = reverse;
    }

    /** Implements {@link io.elastickv.api.KeyValueStore#partition}. */
    static KeyRange<Bytes, VersionedValue> partition(Store store, Bytes prefix) {
        byte[] bytes = ApiMapping.checkKey(Objects.requireNonNull(prefix, "prefix"));
        if (!ReservedKeys.hasHashTag(bytes)) {
            throw ApiMapping.invalid("The prefix has no complete hash tag, so its keys are spread over all slots."
                    + " Use a prefix such as \"orders:{ann}:\", whose first pair of braces is not empty.");
        }
        if (KeyInterval.withPrefix(bytes).overlaps(ReservedKeys.SYSTEM_KEYS)) {
            throw ApiMapping.invalid("The prefix is reserved for the internal state of locks, watches and"
                    + " transactions. Choose another prefix.");
        }
        return new StoreRange<>(
                store,
                new PartitionSource(KeySlot.of(bytes)),
                new RangeFormat<>(
                        bytes, Codecs.of("Bytes", bound -> withoutPrefix(bound, bytes), rest -> rest), Map::entry));
    }

    private static Bytes withoutPrefix(Bytes bound, byte[] prefix) {
        if (!ReservedKeys.startsWith(UnsafeBytes.array(bound), prefix)) {
            throw ApiMapping.invalid(
                    "The bound does not start with the prefix of the partition. Pass a whole key as the bound.");
        }
        return Bytes.copyOf(UnsafeBytes.array(bound), prefix.length, bound.length() - prefix.length);
    }

    private KeyRange<K, V> narrowedTo(KeyInterval narrower) {
        return new StoreRange<>(store, source, format, narrower, reverse);
    }

    @Override
    public KeyRange<K, V> from(K key) {
        return narrowedTo(keys.atLeast(format.storeKey(key)));
    }

    @Override
    public KeyRange<K, V> after(K key) {
        return narrowedTo(keys.after(format.storeKey(key)));
    }

    @Override
    public KeyRange<K, V> to(K key) {
        return narrowedTo(keys.atMost(format.storeKey(key)));
    }

    @Override
    public KeyRange<K, V> before(K key) {
        return narrowedTo(keys.before(format.storeKey(key)));
    }

    @Override
    public KeyRange<K, V> startingWith(K prefix) {
        return withPrefix(format.withPrefix(format.bounds().encodeStart(Objects.requireNonNull(prefix, "prefix"))));
    }

    @Override
    public KeyRange<K, V> withComponents(Object... leading) {
        return withPrefix(format.withPrefix(format.bounds().encodePrefix(leading)));
    }

    /**
     * Returns the part of this range whose keys have the prefix. If the prefix contains a complete hash tag, all these
     * keys are in one slot, and only that slot is read.
     */
    private KeyRange<K, V> withPrefix(byte[] prefix) {
        RangeSource narrowed = ReservedKeys.hasHashTag(prefix) ? new PartitionSource(KeySlot.of(prefix)) : source;
        return new StoreRange<>(store, narrowed, format, keys.intersect(KeyInterval.withPrefix(prefix)), reverse);
    }

    @Override
    public StoreRange<K, V> reversed() {
        return new StoreRange<>(store, source, format, keys, !reverse);
    }

    @Override
    public AsyncKeyRange<K, V> async() {
        return new AsyncRange<>(this, store);
    }

    private <T> T await(boolean changes, Function<AsyncRange<K, V>, CompletableFuture<T>> call) {
        return store.await(changes, here -> call.apply(new AsyncRange<>(this, here)));
    }

    @Override
    public List<Map.Entry<K, V>> list(int limit) {
        return await(false, range -> range.list(limit));
    }

    @Override
    public Page<K, V> page(@Nullable String cursor, int limit) {
        return await(false, range -> range.page(cursor, limit));
    }

    @Override
    public Optional<Map.Entry<K, V>> first() {
        return await(false, AsyncRange::first);
    }

    @Override
    public Optional<Map.Entry<K, V>> last() {
        return await(false, AsyncRange::last);
    }

    @Override
    public long count() {
        return await(false, AsyncRange::count);
    }

    @Override
    public long delete() {
        return await(true, AsyncRange::delete);
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return new Entries();
    }

    /**
     * Returns a range for use in a transaction.
     *
     * @throws IllegalArgumentException if a node did not create the range
     * @throws io.elastickv.api.InvalidRequestException if the range does not lie within one partition
     */
    public static <K, V> StoreRange<K, V> inOnePartition(KeyRange<K, V> range) {
        if (!(Wrapper.unwrap(Objects.requireNonNull(range, "range")) instanceof StoreRange<K, V> own)) {
            throw new IllegalArgumentException(
                    "the range was not created by an Elastickv node; pass a range obtained from a map or the store");
        }
        if (!(own.source instanceof PartitionSource)) {
            throw ApiMapping.invalid("A transaction can read a range only within one partition, but this range spans"
                    + " a whole map. Use partition() of a PartitionedMap, or narrow the range to a prefix that"
                    + " contains a complete hash tag.");
        }
        return own;
    }

    /** Returns the stored keys that the range covers. */
    public KeyInterval keys() {
        return keys;
    }

    public boolean isReversed() {
        return reverse;
    }

    /** Returns the keys of this range that follow a cursor. */
    KeyInterval keysAfter(String cursor) {
        byte[] key = RangeCursor.decode(format.prefix(), reverse, cursor);
        // This range may cover only one partition of a map (the keys with one hash tag). The cursor's checksum does not
        // reveal that a cursor comes from another partition of the same map, so compare the partitions here.
        if (source instanceof PartitionSource && !keys.isEmpty() && !haveSamePartition(keys.from(), key)) {
            throw RangeCursor.invalid();
        }
        return keys.beyond(key, reverse);
    }

    /**
     * Returns whether {@code other} starts with the same bytes as {@code tagged}, up to the end of the hash tag. The
     * key {@code tagged} must contain a hash tag.
     */
    private static boolean haveSamePartition(byte[] tagged, byte[] other) {
        int tagEnd = ReservedKeys.hashTagEnd(tagged);
        return ReservedKeys.startsWith(other, Arrays.copyOf(tagged, tagEnd));
    }

    /** Converts a stored entry to an entry of this range. */
    public Map.Entry<K, V> decode(Map.Entry<Bytes, VersionedValue> stored) {
        return format.entry().apply(stored.getKey(), stored.getValue());
    }

    /** Reads one chunk at a time. After a failure, the caller may continue with the same iterator. */
    private final class Entries implements Iterator<Map.Entry<K, V>> {
        private final PageReads pages = PageReads.take();
        private final RangeSource.Reader reader = source.open(keys, reverse);
        private Iterator<Map.Entry<Bytes, VersionedValue>> chunk = Collections.emptyIterator();
        private int chunkEntries = FIRST_CHUNK_ENTRIES;
        private boolean ended;

        @Override
        public boolean hasNext() {
            while (!chunk.hasNext() && !ended) {
                RangeSource.Chunk next = pages.read(() -> store.await(false, here -> reader.next(here, chunkEntries)));
                chunk = next.entries().iterator();
                ended = next.resumeKey() == null;
                chunkEntries = Math.min(MAX_CHUNK_ENTRIES, 4 * chunkEntries);
            }
            return chunk.hasNext();
        }

        @Override
        public Map.Entry<K, V> next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return decode(chunk.next());
        }
    }
}
