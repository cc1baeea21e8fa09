package io.elastickv.api;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A range of entries, sorted by key. A range only describes a query: the range holds no entries, and each operation
 * reads the current data. Ranges are immutable and thread-safe.
 *
 * <pre>{@code
 * var orders = node.partitionedMap("orders", Codecs.utf8(), OrderedCodecs.int64(), Codecs.utf8());
 * List<Map.Entry<Long, String>> latest = orders.partition("ann").reversed().list(20);
 * long archived = orders.partition("ann").before(1_000L).delete();
 * }</pre>
 *
 * <p>Keys are compared by their encoded bytes, as unsigned numbers. {@link #from} and {@link #after} always set the
 * lower bound, and {@link #to} and {@link #before} always set the upper bound. {@linkplain #reversed() Reversing} a
 * range does not swap these meanings.
 *
 * <p>A new bound can narrow a range but never widen it. If the lower bound is above the upper bound, the range is
 * empty.
 *
 * <p>The bounds of a range refer to the sort order of the key codec, not to the numeric order. For example, a
 * {@linkplain OrderedCodecs#descending descending} codec sorts larger numbers first. With that codec,
 * {@code before(5L)} selects the keys that sort before 5, which are 6, 7 and so on.
 *
 * <h2>Consistency</h2>
 *
 * <p>A <em>partition</em> is a set of keys with the same {@linkplain KeySlot hash tag}. A range from
 * {@link PartitionedMap#partition} or {@link KeyValueStore#partition} lies in one partition. For such a range,
 * {@link #count}, {@link #delete} and the read of a single page are linearizable. An operation that reads several pages
 * may see changes that happen between the pages.
 *
 * <p>A range from {@link DistributedMap#range} spans all shards, and reading such a range does not give a consistent
 * snapshot. The guarantees are:
 *
 * <ul>
 *   <li>The keys are returned in order, and each key at most once.
 *   <li>An entry that exists during the whole operation is returned.
 *   <li>An entry that is added or removed during the operation may or may not be returned.
 * </ul>
 *
 * <p>You can get stronger guarantees by narrowing a map's range with {@link #startingWith} or {@link #withComponents}.
 * If the prefix contains a complete hash tag, all matching keys are in one slot. The narrowed range then has the same
 * guarantees as a range from {@link PartitionedMap#partition}.
 *
 * <h2>Failures</h2>
 *
 * <p>Operations fail as described in {@link KeyValueStore}. The timeout of the store or map applies to each request to
 * a shard. A bound that exceeds {@link Limits#MAX_KEY_BYTES} causes an {@link InvalidRequestException}. During a
 * rolling upgrade from a release without ranges, operations throw {@link UnavailableException} until all nodes are
 * upgraded.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface KeyRange<K, V> extends Iterable<Map.Entry<K, V>> {

    /**
     * One page of a range, as returned by {@link KeyRange#page}.
     *
     * @param <K> the type of the keys
     * @param <V> the type of the values
     * @param entries an unmodifiable list of entries, which can be empty only in the last page
     * @param nextCursor the cursor for the next page, or null if this is the last page
     */
    record Page<K, V>(
            List<Map.Entry<K, V>> entries, @Nullable String nextCursor) {

        /**
         * Returns whether this is the last page of the range.
         *
         * @return {@code true} if no more pages follow
         */
        public boolean isLast() {
            return nextCursor == null;
        }
    }

    /**
     * Returns the part of this range whose keys are greater than or equal to a key.
     *
     * @param key the inclusive lower bound
     * @return the narrowed range
     */
    KeyRange<K, V> from(K key);

    /**
     * Returns the part of this range whose keys are greater than a key.
     *
     * @param key the exclusive lower bound
     * @return the narrowed range
     */
    KeyRange<K, V> after(K key);

    /**
     * Returns the part of this range whose keys are less than or equal to a key.
     *
     * @param key the inclusive upper bound
     * @return the narrowed range
     */
    KeyRange<K, V> to(K key);

    /**
     * Returns the part of this range whose keys are less than a key.
     *
     * @param key the exclusive upper bound
     * @return the narrowed range
     */
    KeyRange<K, V> before(K key);

    /**
     * Returns the part of this range whose encoded keys start with an encoded prefix. This method is meant for keys
     * that are strings or bytes.
     *
     * @param prefix the prefix, which is encoded with {@link Codec#encodeStart}
     * @return the narrowed range
     */
    KeyRange<K, V> startingWith(K prefix);

    /**
     * Returns the part of this range whose keys start with the given components. The keys must be
     * {@linkplain OrderedCodecs#record(Class) records} or {@linkplain OrderedCodecs#tuple tuples}.
     *
     * <pre>{@code
     * record Reading(String sensor, Instant time) {}
     *
     * var readings = node.map("readings", OrderedCodecs.record(Reading.class), Codecs.int64());
     * long count = readings.range().withComponents("boiler").count();
     * }</pre>
     *
     * @param leading the values of the first components, in order
     * @return the narrowed range
     * @throws IllegalArgumentException if there are too many components, or a component has the wrong type
     * @throws UnsupportedOperationException if the keys have no components
     */
    KeyRange<K, V> withComponents(Object... leading);

    /**
     * Returns a range with the same entries in the opposite order.
     *
     * @return the reversed range
     */
    KeyRange<K, V> reversed();

    /**
     * Returns a view of this range whose operations return futures.
     *
     * @return the asynchronous view, which has the same bounds, direction and timeout
     */
    AsyncKeyRange<K, V> async();

    /**
     * Reads the first entries of this range. The method reads as many {@linkplain #page pages} as necessary.
     *
     * @param limit the maximum number of entries
     * @return an unmodifiable list, which is shorter than {@code limit} only if the range has no more entries
     * @throws InvalidRequestException if {@code limit} is negative
     */
    List<Map.Entry<K, V>> list(int limit);

    /**
     * Reads one page of this range. A page has at most 1,000 entries and ends once its keys and values reach 4 MiB. A
     * page may therefore be shorter than {@code limit} although more entries follow.
     *
     * <pre>{@code
     * String cursor = null;
     * do {
     *     KeyRange.Page<Long, String> page = orders.partition("ann").page(cursor, 100);
     *     page.entries().forEach(System.out::println);
     *     cursor = page.nextCursor();
     * } while (cursor != null);
     * }</pre>
     *
     * <p>A cursor is a URL-safe string that never expires and is valid on every node. The cursor contains the last key
     * of the previous page and is not encrypted.
     *
     * @param cursor the {@link Page#nextCursor() nextCursor} of the previous page, or null to read the first page
     * @param limit the maximum number of entries
     * @return the page
     * @throws InvalidRequestException if {@code limit} is not positive or the cursor is invalid. A cursor is invalid if
     *     it is malformed. A cursor is also invalid if it comes from a range with a different partition, map or
     *     direction.
     */
    Page<K, V> page(@Nullable String cursor, int limit);

    /**
     * Reads the first entry in the order of this range.
     *
     * @return the entry, or an empty optional if the range is empty
     */
    Optional<Map.Entry<K, V>> first();

    /**
     * Reads the last entry in the order of this range.
     *
     * @return the entry, or an empty optional if the range is empty
     */
    Optional<Map.Entry<K, V>> last();

    /**
     * Counts the entries of this range without reading them.
     *
     * @return the number of entries
     */
    long count();

    /**
     * Deletes all entries of this range. If the range lies in one partition (its keys share a hash tag), any number of
     * entries is deleted atomically. A range from {@link DistributedMap#range} is deleted page by page, so entries that
     * are written concurrently may remain.
     *
     * @return the number of deleted entries
     */
    long delete();

    /**
     * Returns an iterator that reads the entries page by page. The iterator needs no closing and does not support
     * {@link Iterator#remove}. After an exception, you can call the iterator again to continue.
     *
     * @return an iterator over the entries in the order of this range
     */
    @Override
    Iterator<Map.Entry<K, V>> iterator();

    /**
     * Returns a sequential stream that reads the entries page by page.
     *
     * @return a stream of the entries in the order of this range
     */
    default Stream<Map.Entry<K, V>> stream() {
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED | Spliterator.NONNULL), false);
    }
}
