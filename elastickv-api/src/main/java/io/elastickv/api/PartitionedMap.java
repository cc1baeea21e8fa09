package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * A map whose keys consist of a partition key and a sort key. The entries with the same partition key form a
 * <em>partition</em>, which is stored in one slot and sorted by the sort key. Obtain a map from
 * {@link ElastickvNode#partitionedMap}. Implementations are thread-safe.
 *
 * <pre>{@code
 * var orders = node.partitionedMap("orders", Codecs.utf8(), OrderedCodecs.int64(), Codecs.utf8());
 * orders.put("ann", 17L, "tea");
 * List<Map.Entry<Long, String>> latest = orders.partition("ann").reversed().list(20);
 * }</pre>
 *
 * <p>A partitioned map is a {@link DistributedMap} with keys of the type {@link Key}. Conditional writes, futures,
 * transactions and watches therefore work as they do for any map:
 *
 * <pre>{@code
 * orders.async().putIfAbsent(new PartitionedMap.Key<>("ann", 18L), "milk");
 * }</pre>
 *
 * <p>A partition is never divided between shards. Choose a partition key with many values, so that the data and the
 * load can spread over the cluster.
 *
 * @param <P> the type of the partition keys
 * @param <S> the type of the sort keys
 * @param <V> the type of the values
 */
public interface PartitionedMap<P, S, V> extends DistributedMap<PartitionedMap.Key<P, S>, V> {

    /**
     * The key of an entry.
     *
     * @param <P> the type of the partition key
     * @param <S> the type of the sort key
     * @param partitionKey selects the partition
     * @param sortKey identifies and orders the entry within the partition
     */
    record Key<P, S>(P partitionKey, S sortKey) {

        /**
         * Creates a key.
         *
         * @param partitionKey selects the partition
         * @param sortKey identifies and orders the entry within the partition
         * @throws NullPointerException if an argument is null
         */
        public Key {
            Objects.requireNonNull(partitionKey, "partitionKey");
            Objects.requireNonNull(sortKey, "sortKey");
        }
    }

    /**
     * Returns the entries of one partition in ascending order of their sort keys.
     *
     * @param partitionKey the partition key
     * @return the range, whose keys are the sort keys
     * @throws InvalidRequestException if the encoded partition key is too long for a key
     */
    KeyRange<S, V> partition(P partitionKey);

    /**
     * Returns the entries of all partitions, one partition after another. Within a partition, the entries are sorted by
     * sort key. The partitions themselves come in a fixed but unspecified order. A lower or upper bound would therefore
     * be meaningless, and setting a bound on the returned range throws {@link InvalidRequestException}.
     *
     * @return the range of all entries
     */
    @Override
    KeyRange<Key<P, S>, V> range();

    /**
     * Reads the value of an entry.
     *
     * @param partitionKey the partition key
     * @param sortKey the sort key
     * @return the value, or an empty optional if the map does not contain the entry
     */
    default Optional<V> get(P partitionKey, S sortKey) {
        return get(new Key<>(partitionKey, sortKey));
    }

    /**
     * Sets the value of an entry.
     *
     * @param partitionKey the partition key
     * @param sortKey the sort key
     * @param value the new value
     * @return the new version of the entry
     */
    default long put(P partitionKey, S sortKey, V value) {
        return put(new Key<>(partitionKey, sortKey), value);
    }

    /**
     * Removes an entry.
     *
     * @param partitionKey the partition key
     * @param sortKey the sort key
     * @return {@code true} if the map contained the entry
     */
    default boolean remove(P partitionKey, S sortKey) {
        return remove(new Key<>(partitionKey, sortKey));
    }

    @Override
    PartitionedMap<P, S, V> withTimeout(Duration timeout);

    @Override
    PartitionedMap<P, S, V> withExpiry(Expiry expiry);

    @Override
    PartitionedMap<P, S, V> withMaxSize(long entries);
}
