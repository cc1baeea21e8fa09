package io.elastickv.api;

import java.io.Serializable;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Finds the entries of a map by a <em>term</em> that is computed from each value. An instance only describes a query:
 * each operation reads the current data. Instances are immutable and thread-safe.
 *
 * <pre>{@code
 * var byUser = tickets.index("user", OrderedCodecs.string(), Ticket::user);
 * List<Map.Entry<String, Ticket>> found = byUser.equalTo("ann").list(100);
 * long removed = byUser.in(List.of("bob", "eve")).delete();
 * }</pre>
 *
 * <p>Entries are sorted by their encoded term, and then by their encoded key. An entry with several matching terms is
 * returned and counted once, at its first matching term. As in a {@link KeyRange}, each condition narrows the query,
 * and {@linkplain #reversed() reversing} does not swap the bounds. Bounds need a codec that
 * {@linkplain Codec#preservesOrder preserves order}, and otherwise cause an {@link InvalidRequestException}.
 *
 * <h2>Consistency</h2>
 *
 * <p>A query sees every write that was acknowledged before the query began, and never returns an entry that does not
 * match. A query is not a consistent snapshot, and is never part of a transaction. An entry whose term changes between
 * two pages may be returned twice or not at all. A query does not restart an entry's time to idle.
 *
 * <h2>Failures</h2>
 *
 * <p>A term that its codec cannot encode, or that has more than 1 MiB, matches no query. The node logs a warning with
 * the number of such entries.
 *
 * <p>Operations fail as described in {@link KeyValueStore}, and the map's timeout applies to each page. In addition:
 *
 * <ul>
 *   <li>A {@link CodecException} names an entry whose value cannot be decoded, or for which the function throws or
 *       hangs. The entry might match, so queries fail until the entry is replaced or removed.
 *   <li>An {@link OverloadedException} reports that the index does not fit into memory.
 *   <li>An {@link UnavailableException} reports that the index could not be built within the timeout.
 * </ul>
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 * @param <T> the type of the terms
 */
public interface MapIndex<K, V, T> extends Iterable<Map.Entry<K, V>> {

    /**
     * Computes the term or terms of a value. The function must be thread-safe, and its result must depend only on the
     * value. The function runs on the node's threads, and on the caller's thread to check the results of a query.
     *
     * <p>A node uses another node's index only if both have the same version of the function. By default, the version
     * is a hash of the function's code and of the fields and constants that the code reads. If such a field changes
     * after the declaration, or if the function reads anything else, such as a system property, queries scan the shards
     * that have no replica on the caller's node, unless you {@linkplain #versioned state a version}.
     *
     * <p>This interface is serializable only so that a node can identify a lambda. The function is never sent or
     * stored, and may capture objects that are not serializable.
     *
     * @param <V> the type of the values
     * @param <R> the type of the result
     */
    @FunctionalInterface
    interface Extractor<V, R> extends Serializable {

        /**
         * Computes the term or terms of a value.
         *
         * @param value the value of an entry
         * @return the result, or null to leave the entry out of the index
         */
        @Nullable
        R apply(V value);

        /** {@return the version that the application has stated, or null if the node derives the version} */
        default @Nullable String version() {
            return null;
        }

        /**
         * Returns a function with a stated version. Use this method if the terms depend on mutable settings, on the
         * configuration of a serializer or on subclasses of the values, or if different applications share an index.
         *
         * @param <V> the type of the values
         * @param <R> the type of the result
         * @param version a text that you change whenever the function or a codec gives other results
         * @param function the function
         * @return the function with the given version
         */
        static <V, R> Extractor<V, R> versioned(String version, Extractor<V, R> function) {
            record Stated<A, B>(String version, Extractor<A, B> function) implements Extractor<A, B> {
                @Override
                public @Nullable B apply(A value) {
                    return function.apply(value);
                }
            }
            return new Stated<>(
                    Objects.requireNonNull(version, "version"), Objects.requireNonNull(function, "function"));
        }
    }

    /**
     * Selects the entries with a term that equals the given term.
     *
     * @param term the term
     * @return the narrowed query
     */
    MapIndex<K, V, T> equalTo(T term);

    /**
     * Selects the entries with a term that equals one of the given terms.
     *
     * @param terms at most 10,000 terms, of 1 MiB in total
     * @return the narrowed query
     */
    MapIndex<K, V, T> in(Collection<? extends T> terms);

    /**
     * Selects the entries with a term that is greater than or equal to a bound.
     *
     * @param term the inclusive lower bound
     * @return the narrowed query
     */
    MapIndex<K, V, T> from(T term);

    /**
     * Selects the entries with a term that is greater than a bound.
     *
     * @param term the exclusive lower bound
     * @return the narrowed query
     */
    MapIndex<K, V, T> after(T term);

    /**
     * Selects the entries with a term that is less than or equal to a bound.
     *
     * @param term the inclusive upper bound
     * @return the narrowed query
     */
    MapIndex<K, V, T> to(T term);

    /**
     * Selects the entries with a term that is less than a bound.
     *
     * @param term the exclusive upper bound
     * @return the narrowed query
     */
    MapIndex<K, V, T> before(T term);

    /**
     * Selects the entries with a term that starts with a prefix.
     *
     * @param prefix the beginning of a string or of bytes
     * @return the narrowed query
     */
    MapIndex<K, V, T> startingWith(T prefix);

    /**
     * Selects the entries with a term that starts with the given components.
     *
     * @param leading the first components of a record or tuple, as in {@link KeyRange#withComponents}
     * @return the narrowed query
     */
    MapIndex<K, V, T> withComponents(Object... leading);

    /** {@return a query for the same entries in the opposite order} */
    MapIndex<K, V, T> reversed();

    /** {@return a view of this query whose operations return futures} */
    Async<K, V> async();

    /**
     * Reads the first matching entries.
     *
     * @param limit the maximum number of entries, which must not be negative
     * @return an unmodifiable list, which is shorter than {@code limit} only if no more entries match
     */
    List<Map.Entry<K, V>> list(int limit);

    /**
     * Reads the keys of the first matching entries, without transferring the values.
     *
     * @param limit the maximum number of keys, which must not be negative
     * @return an unmodifiable list, which is shorter than {@code limit} only if no more entries match
     */
    List<K> keys(int limit);

    /**
     * Reads one page, which has at most 1,000 entries and about 1 MiB. A cursor is a URL-safe string that is valid on
     * every node. The cursor reveals the last term and key of the previous page.
     *
     * @param cursor the {@code nextCursor} of the previous page, or null to read the first page
     * @param limit the maximum number of entries, which must be positive
     * @return the page, which may be shorter than {@code limit} although more entries follow
     * @throws InvalidRequestException if the cursor is malformed, or belongs to another index or direction
     */
    KeyRange.Page<K, V> page(@Nullable String cursor, int limit);

    /** {@return the first matching entry, or an empty optional if no entry matches} */
    Optional<Map.Entry<K, V>> first();

    /** {@return the first entry of the reversed query, or an empty optional if no entry matches} */
    Optional<Map.Entry<K, V>> last();

    /** {@return the number of matching entries} */
    long count();

    /**
     * Removes the matching entries from the map. Each entry is removed only if it matches at that moment. The operation
     * as a whole is not atomic, so entries that are added or get another term meanwhile may remain.
     *
     * @return the number of removed entries
     * @throws OutcomeUnknownException if the operation failed after some entries may have been removed
     */
    long delete();

    /**
     * Drops the whole index on this node, whatever the conditions of this query, and frees its memory. The entries of
     * the map remain. Like the declaration, this method sends no request, so call it on every instance that has
     * declared the index. Dropping an index twice has no further effect.
     *
     * <p>All queries that stem from earlier declarations on this node then fail with an
     * {@link InvalidRequestException}. A new declaration builds the index again.
     *
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default void drop() {
        throw new UnsupportedOperationException("drop");
    }

    /** {@return an iterator that reads page by page, needs no closing, and can continue after an exception} */
    @Override
    Iterator<Map.Entry<K, V>> iterator();

    /** {@return a sequential stream that reads the matching entries page by page} */
    default Stream<Map.Entry<K, V>> stream() {
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED | Spliterator.NONNULL), false);
    }

    /**
     * The asynchronous view of a query. Futures complete on the node's callback executor.
     *
     * @param <K> the type of the keys
     * @param <V> the type of the values
     */
    interface Async<K, V> {

        /**
         * Starts {@link MapIndex#list}.
         *
         * @param limit the maximum number of entries
         * @return a future of the entries
         */
        CompletableFuture<List<Map.Entry<K, V>>> list(int limit);

        /**
         * Starts {@link MapIndex#keys}.
         *
         * @param limit the maximum number of keys
         * @return a future of the keys
         */
        CompletableFuture<List<K>> keys(int limit);

        /**
         * Starts {@link MapIndex#page}.
         *
         * @param cursor the cursor from the previous page, or null to read the first page
         * @param limit the maximum number of entries
         * @return a future of the page
         */
        CompletableFuture<KeyRange.Page<K, V>> page(@Nullable String cursor, int limit);

        /** {@return a future of the first matching entry} */
        CompletableFuture<Optional<Map.Entry<K, V>>> first();

        /** {@return a future of the first entry of the reversed query} */
        CompletableFuture<Optional<Map.Entry<K, V>>> last();

        /** {@return a future of the number of matching entries} */
        CompletableFuture<Long> count();

        /**
         * Starts {@link MapIndex#delete}.
         *
         * @return a future of the number of removed entries
         */
        CompletableFuture<Long> delete();
    }
}
