package io.elastickv.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous view of a {@link KeyRange}, obtained from {@link KeyRange#async()} after the bounds and the
 * direction have been set. Implementations are thread-safe.
 *
 * <pre>{@code
 * CompletableFuture<List<Map.Entry<Long, String>>> latest = orders.partition("ann").reversed().async().list(20);
 * }</pre>
 *
 * <p>An operation reports a failure by completing its future exceptionally. Futures complete on the node's callback
 * executor.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface AsyncKeyRange<K, V> {

    /**
     * Returns a view of this range whose operations block.
     *
     * @return the blocking view
     */
    KeyRange<K, V> blocking();

    /**
     * Reads the first entries of this range. This method is the asynchronous form of {@link KeyRange#list}.
     *
     * @param limit the maximum number of entries
     * @return a future that completes with an unmodifiable list of entries
     */
    CompletableFuture<List<Map.Entry<K, V>>> list(int limit);

    /**
     * Reads one page of this range. This method is the asynchronous form of {@link KeyRange#page}.
     *
     * @param cursor the cursor from the previous page, or null to read the first page
     * @param limit the maximum number of entries
     * @return a future that completes with the page
     */
    CompletableFuture<KeyRange.Page<K, V>> page(@Nullable String cursor, int limit);

    /**
     * Reads the first entry in the order of this range. This method is the asynchronous form of {@link KeyRange#first}.
     *
     * @return a future that completes with the entry, or an empty optional if the range is empty
     */
    CompletableFuture<Optional<Map.Entry<K, V>>> first();

    /**
     * Reads the last entry in the order of this range. This method is the asynchronous form of {@link KeyRange#last}.
     *
     * @return a future that completes with the entry, or an empty optional if the range is empty
     */
    CompletableFuture<Optional<Map.Entry<K, V>>> last();

    /**
     * Counts the entries of this range. This method is the asynchronous form of {@link KeyRange#count}.
     *
     * @return a future that completes with the number of entries
     */
    CompletableFuture<Long> count();

    /**
     * Deletes all entries of this range. This method is the asynchronous form of {@link KeyRange#delete}.
     *
     * @return a future that completes with the number of deleted entries
     */
    CompletableFuture<Long> delete();
}
