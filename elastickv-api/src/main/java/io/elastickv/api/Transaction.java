package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes keys in any slots as part of a transaction. {@link KeyValueStore#transact} passes an instance to the
 * transaction's body. Use the instance only inside the body and only on the thread that runs the body.
 *
 * <pre>{@code
 * DistributedMap<String, Long> accounts = node.map("accounts", Codecs.utf8(), Codecs.int64());
 * long balance = node.store().transact(tx -> {
 *     long remaining = tx.get(accounts, "ann").orElse(0L) - 30;
 *     tx.put(accounts, "ann", remaining);
 *     tx.put(accounts, "bob", tx.get(accounts, "bob").orElse(0L) + 30);
 *     return remaining;
 * });
 * }</pre>
 *
 * <p>All reads of a transaction see one consistent snapshot, plus the transaction's own writes. Writes are buffered
 * until the transaction commits.
 *
 * <p>The first read of each key in a transaction waits for a response from the key's shard. To read many keys,
 * {@link #getAll} is therefore faster than separate reads.
 *
 * <p>A read may discover that another operation has changed data that the transaction read earlier. The read then
 * throws a {@link java.util.concurrent.CancellationException} to abort the attempt, and the transaction's body runs
 * again.
 *
 * <p>The methods of a transaction throw {@link InvalidRequestException} if the transaction exceeds {@link #MAX_KEYS} or
 * {@link #MAX_BYTES}. After the transaction's body has returned, the methods throw {@link IllegalStateException}.
 *
 * <p>A transaction normally locks its keys only after three conflicts, but locks them from the first attempt if other
 * calls on the node have just had conflicts on these keys. The node also learns the keys of short transactions from
 * their failed attempts, and then runs and commits the transactions on one key in turn. Unlike transactions with
 * declared keys, these transactions see only committed data, and share a commit only if they use different keys.
 *
 * <p>Other callers can read a key that a committing transaction has only read. If that key expires during the commit,
 * however, readers wait for the commit before they see the key as expired. A blocked request writes nothing to the log,
 * and may lose its position after a leader change, a split or a merge. A time to live starts at some moment during the
 * commit. A node that is being closed first ends its own commits.
 */
public interface Transaction {
    /** The maximum number of distinct keys that a transaction may read or write. */
    int MAX_KEYS = 1_000;

    /** The maximum total size, in bytes, of a transaction's keys and of the values that it writes (4 MiB). */
    int MAX_BYTES = 4 << 20;

    /** The maximum total number of entries that the calls of {@link #list} may return in one transaction. */
    int MAX_RANGE_ENTRIES = 10_000;

    /**
     * Reads the value of a key.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key does not exist
     */
    default Optional<Bytes> get(Bytes key) {
        return Optional.ofNullable(getAll(List.of(key)).get(key));
    }

    /**
     * Reads an entry of a map.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map a map obtained from {@link ElastickvNode#map}
     * @param key the key of the entry
     * @return the value, or an empty optional if the map does not contain the key
     * @throws CodecException if the stored value cannot be decoded
     */
    <K, V> Optional<V> get(DistributedMap<K, V> map, K key);

    /**
     * Reads the values of several keys.
     *
     * @param keys the keys to read
     * @return the keys that exist and their values
     */
    Map<Bytes, Bytes> getAll(Collection<Bytes> keys);

    /**
     * Reads several entries of a map with one request to each shard.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map the map to read from
     * @param keys the keys to read
     * @return the entries that exist, in the order of the given keys
     */
    default <K, V> Map<K, V> getAll(DistributedMap<K, V> map, Collection<? extends K> keys) {
        Map<K, V> values = new LinkedHashMap<>();
        keys.forEach(key -> get(map, key).ifPresent(value -> values.put(key, value)));
        return values;
    }

    /**
     * Reads the value of a key together with the version and the expiry time.
     *
     * <p>This method can return an uncommitted value. The writer of that value is either this transaction or an earlier
     * transaction that will be committed together with this transaction. An uncommitted value has the version 0, and
     * its expiry time is an estimate.
     *
     * @param key the key to read
     * @return the value, or an empty optional if the key does not exist
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Optional<VersionedValue> getVersioned(Bytes key) {
        throw new UnsupportedOperationException("getVersioned");
    }

    /**
     * Reads the version, value length and expiry of a key, without needing to transfer the value.
     *
     * <p>A transaction can see uncommitted values: its own writes, and the writes of earlier transactions that will be
     * committed together with it. An uncommitted value has the version 0, and its expiry time is an estimate.
     *
     * @param key the key to read
     * @return the metadata, or an empty optional if the key does not exist
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Optional<KeyInfo> metadata(Bytes key) {
        throw new UnsupportedOperationException("metadata");
    }

    /**
     * Reads the first entries of a range within one partition. The result includes the transaction's own puts and
     * deletes.
     *
     * <p>The transaction commits only if no other operation has added, changed or removed an entry in the part of the
     * range that was read. If {@code list} returns {@code limit} entries, that part ends at the last returned entry. If
     * {@code list} returns fewer entries, that part is the whole range.
     *
     * <p>A range read counts as one key towards {@link #MAX_KEYS}. Several range reads that start at the same position
     * count only once.
     *
     * @param <K> the type of the range's keys
     * @param <V> the type of the range's values
     * @param range a range within one partition, such as {@link PartitionedMap#partition} returns
     * @param limit the maximum number of entries
     * @return an unmodifiable list of the entries, in the order of the range
     * @throws InvalidRequestException if the range spans several partitions, if the limit is negative, or if the
     *     transaction would exceed {@link #MAX_RANGE_ENTRIES}
     * @throws IllegalArgumentException if the range was not obtained from a node
     * @throws CodecException if a stored entry cannot be decoded
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <K, V> List<Map.Entry<K, V>> list(KeyRange<K, V> range, int limit) {
        throw new UnsupportedOperationException("list");
    }

    /**
     * Reads the first entry of a range within one partition, like {@link #list} with a limit of one.
     *
     * @param <K> the type of the range's keys
     * @param <V> the type of the range's values
     * @param range a range within one partition; pass a {@linkplain KeyRange#reversed reversed} range for the last
     *     entry
     * @return the entry, or an empty optional if the range is empty
     * @throws InvalidRequestException if the range spans several partitions
     */
    default <K, V> Optional<Map.Entry<K, V>> first(KeyRange<K, V> range) {
        return list(range, 1).stream().findFirst();
    }

    /**
     * Changes the expiry of a key, and keeps its value and version.
     *
     * @param key the key to change
     * @param expiry the new expiry
     * @return whether the key exists
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean expire(Bytes key, Expiry expiry) {
        throw new UnsupportedOperationException("expire");
    }

    /**
     * Sets the value of a key and removes any expiry.
     *
     * @param key the key to write
     * @param value the new value
     */
    default void put(Bytes key, Bytes value) {
        put(key, value, Expiry.never());
    }

    /**
     * Sets the value and the expiry of a key.
     *
     * @param key the key to write
     * @param value the new value
     * @param expiry the expiry of the key
     */
    void put(Bytes key, Bytes value, Expiry expiry);

    /**
     * Writes an entry of a map. The map's expiry and maximum size apply as they do for {@link DistributedMap#put}.
     *
     * @param <K> the type of the map's keys
     * @param <V> the type of the map's values
     * @param map a map obtained from {@link ElastickvNode#map}
     * @param key the key of the entry
     * @param value the new value
     * @throws IllegalArgumentException if the map was not obtained from a node
     */
    <K, V> void put(DistributedMap<K, V> map, K key, V value);

    /**
     * Deletes a key.
     *
     * @param key the key to delete
     */
    void delete(Bytes key);

    /**
     * Deletes a key, and tells watches why the key was deleted. The reason is passed as a value, the tombstone. A watch
     * first sees a put of the tombstone and then the deletion. Only watches see the tombstone; a read never returns it.
     *
     * @param key the key to delete
     * @param tombstone the value that watches see before the deletion
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default void deleteWithTombstone(Bytes key, Bytes tombstone) {
        throw new UnsupportedOperationException("deleteWithTombstone");
    }

    /**
     * Removes an entry from a map.
     *
     * @param <K> the type of the map's keys
     * @param map the map
     * @param key the key of the entry
     */
    default <K> void delete(DistributedMap<K, ?> map, K key) {
        delete(map.storeKey(key));
    }

    /**
     * Adds a message to a queue when this transaction commits.
     *
     * @param <T> the type of the queue's messages
     * @param queue a queue obtained from {@link ElastickvNode#queue}
     * @param message the message
     * @return the ID that the message will have if this attempt of the transaction commits
     * @throws IllegalArgumentException if the queue was not obtained from a node
     */
    default <T> long enqueue(DistributedQueue<T> queue, T message) {
        return enqueue(queue, message, Duration.ZERO);
    }

    /**
     * Adds a delayed message to a queue when this transaction commits.
     *
     * @param <T> the type of the queue's messages
     * @param queue a queue obtained from {@link ElastickvNode#queue}
     * @param message the message
     * @param delay the time after which the message can be received; zero or a negative value means no delay
     * @return the ID that the message will have if this attempt of the transaction commits
     * @throws IllegalArgumentException if the queue was not obtained from a node
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T> long enqueue(DistributedQueue<T> queue, T message, Duration delay) {
        throw new UnsupportedOperationException("enqueue");
    }

    /**
     * Adds a message to a queue when this transaction commits, unless another message holds the deduplication key that
     * the options name.
     *
     * @param <T> the type of the queue's messages
     * @param queue a queue obtained from {@link ElastickvNode#queue}
     * @param message the message
     * @param options the delay and the deduplication key
     * @return the message's ID and whether the message is a duplicate, if this attempt of the transaction commits
     * @throws IllegalArgumentException if the queue was not obtained from a node
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T> DistributedQueue.Enqueued enqueue(DistributedQueue<T> queue, T message, EnqueueOptions options) {
        throw new UnsupportedOperationException("enqueue");
    }

    /**
     * Deletes a message by its ID when this transaction commits, like {@link DistributedQueue#cancel}.
     *
     * @param queue a queue obtained from {@link ElastickvNode#queue}
     * @param id the message's {@linkplain QueueMessage#id ID}
     * @return true if the commit will delete the message, or false if the queue has no such message
     * @throws IllegalArgumentException if the queue was not obtained from a node
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean cancel(DistributedQueue<?> queue, long id) {
        throw new UnsupportedOperationException("cancel");
    }

    /**
     * Deletes a received message from its queue when this transaction commits. At most one acknowledgement of a message
     * succeeds. A transaction that writes only if this method returns true therefore processes the message exactly
     * once.
     *
     * @param message a message received from a queue
     * @return true if the commit will delete the message, or false if the delivery is {@linkplain QueueMessage stale}
     * @throws IllegalArgumentException if the message was not received from a node's queue
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean acknowledge(QueueMessage<?> message) {
        throw new UnsupportedOperationException("acknowledge");
    }

    /**
     * Publishes a message if the transaction commits. The messages of one topic arrive in the order of these calls.
     * Each topic counts as one key towards {@link #MAX_KEYS}, and each message counts towards {@link #MAX_BYTES}.
     *
     * @param <T> the type of the topic's messages
     * @param topic a topic obtained from {@link ElastickvNode#topic}
     * @param message the message
     * @throws InvalidRequestException if the message exceeds {@link Topic#MAX_MESSAGE_BYTES}
     * @throws IllegalArgumentException if the topic was not obtained from a node
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T> void publish(Topic<T> topic, T message) {
        throw new UnsupportedOperationException("publish");
    }

    /**
     * Makes the commit depend on a lock, permit or leadership. If the lock, permit or leadership is not held when the
     * transaction commits, nothing is written and {@link KeyValueStore#transact} throws
     * {@link InvalidRequestException}.
     *
     * @param fence the fencing token of the lock, permit or leadership that must be held
     */
    void require(Fence fence);
}
