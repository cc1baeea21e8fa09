package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The blocking interface to the cluster's keys and values. Obtain a store from {@link ElastickvNode#store()}.
 * {@link #async()} offers the same operations with futures. Implementations are thread-safe.
 *
 * <pre>{@code
 * KeyValueStore store = node.store();
 * Bytes key = Bytes.utf8("greeting");
 * long version = store.put(key, Bytes.utf8("hello"));
 * boolean replaced = store.compareAndSet(key, version, Bytes.utf8("hi")).applied();
 * String text = store.get(key).orElseThrow().value().toUtf8();
 * }</pre>
 *
 * <h2>Consistency</h2>
 *
 * <p>Operations on a single key are linearizable, regardless of the node on which they are called. Operations on
 * several keys are linearizable if all the keys are in the same {@linkplain KeySlot slot}. A read has a weaker
 * guarantee only if you request that with a {@link ReadConsistency}.
 *
 * <h2>Failures</h2>
 *
 * <p>Every operation ends within the {@linkplain #withTimeout(Duration) timeout}, in exactly one of three ways:
 *
 * <ul>
 *   <li>The operation returns its result.
 *   <li>The operation throws a subclass of {@link NotAppliedException} and has no effect. {@link UnavailableException}
 *       means that the cluster could not be reached. {@link OverloadedException} means that there was no capacity.
 *       {@link InvalidRequestException} means that the request is invalid.
 *   <li>The operation throws an {@link OutcomeUnknownException} and may or may not take effect.
 * </ul>
 *
 * <p>The general failures that are listed above apply to every method, and the documentation of each method does not
 * repeat them. The library retries operations internally, but an operation never takes effect more than once.
 *
 * <p>If the calling thread is interrupted, a write throws {@link OutcomeUnknownException} and a read throws
 * {@link UnavailableException}. The thread's interrupt status remains set.
 *
 * <h2>Limits</h2>
 *
 * <p>A key has between 1 and {@link Limits#MAX_KEY_BYTES} bytes. A value has at most {@link Limits#MAX_VALUE_BYTES}
 * bytes. A key or value outside these limits causes an {@link InvalidRequestException}.
 */
public interface KeyValueStore {

    /**
     * Returns a view of this store whose operations return futures.
     *
     * @return the asynchronous view, which has the same timeout
     */
    AsyncKeyValueStore async();

    /**
     * Returns a view of this store with a different timeout. This store is not changed.
     *
     * @param timeout the maximum duration of each operation
     * @return a view with the given timeout
     * @throws IllegalArgumentException if {@code timeout} is not positive
     */
    KeyValueStore withTimeout(Duration timeout);

    /**
     * Reads the value of a key. The read is linearizable.
     *
     * @param key the key to read
     * @return the value with its version and expiry, or an empty optional if the key does not exist
     */
    Optional<VersionedValue> get(Bytes key);

    /**
     * Reads the value of a key with the given consistency.
     *
     * @param key the key to read
     * @param consistency how up to date the value must be
     * @return the value with its version and expiry, or an empty optional if the key does not exist
     */
    Optional<VersionedValue> get(Bytes key, ReadConsistency consistency);

    /**
     * Reads the version, value length and expiry of a key without transferring the value. The read is linearizable.
     *
     * @param key the key to read
     * @return the key's metadata, or an empty optional if the key does not exist
     */
    default Optional<KeyInfo> metadata(Bytes key) {
        return describe(key);
    }

    /**
     * Reads the version, value length and expiry of a key without transferring the value.
     *
     * @param key the key to read
     * @return the key's metadata, or an empty optional if the key does not exist
     * @deprecated Use {@link #metadata} instead.
     */
    @Deprecated
    Optional<KeyInfo> describe(Bytes key);

    /**
     * Reads the values of several keys. Each key is read linearizably. If all keys are in the same slot, they are read
     * atomically; see {@link MultiGetResult#atomic()}. To read keys of different slots atomically, use
     * {@link #snapshot}.
     *
     * @param keys the keys to read
     * @return the values of the keys that exist
     */
    MultiGetResult getAll(Collection<Bytes> keys);

    /**
     * Sets the value of a key and removes any expiry. The key is created if it does not exist.
     *
     * @param key the key to write
     * @param value the new value
     * @return the new version of the key
     */
    long put(Bytes key, Bytes value);

    /**
     * Sets the value of a key, using the condition and expiry in the given options.
     *
     * @param key the key to write
     * @param value the new value
     * @param options the condition, the expiry, and whether to return the previous value
     * @return the result, which reports whether the value was written
     */
    WriteResult put(Bytes key, Bytes value, PutOptions options);

    /**
     * Creates a key if the key does not exist. The new key does not expire.
     *
     * @param key the key to create
     * @param value the value
     * @return {@code true} if the key was created, or {@code false} if the key already existed
     */
    boolean putIfAbsent(Bytes key, Bytes value);

    /**
     * Sets the value of a key, removes any expiry, and returns the previous value.
     *
     * @param key the key to write
     * @param value the new value
     * @return the previous value, or an empty optional if the key did not exist
     */
    Optional<VersionedValue> getAndPut(Bytes key, Bytes value);

    /**
     * Sets the value of a key if the key has the expected version. The key keeps its expiry.
     *
     * @param key the key to write
     * @param expectedVersion the version that the key must have, or 0 if the key must not exist
     * @param value the new value
     * @return the result, which reports whether the value was written
     */
    WriteResult compareAndSet(Bytes key, long expectedVersion, Bytes value);

    /**
     * Sets the value of a key if the key exists and has the expected value. The key keeps its expiry.
     *
     * @param key the key to write
     * @param expectedValue the value that the key must have
     * @param value the new value
     * @return the result, which reports whether the value was written
     * @throws InvalidRequestException if the key and the two values together are larger than 31 MiB
     */
    WriteResult compareAndSet(Bytes key, Bytes expectedValue, Bytes value);

    /**
     * Deletes a key.
     *
     * @param key the key to delete
     * @return {@code true} if the key existed
     */
    boolean delete(Bytes key);

    /**
     * Deletes a key if a condition holds. The result does not contain the previous value.
     *
     * @param key the key to delete
     * @param condition the condition that the key must meet
     * @return the result, which reports whether the key existed and was deleted
     */
    WriteResult delete(Bytes key, Condition condition);

    /**
     * Deletes a key and returns its previous value.
     *
     * @param key the key to delete
     * @return the previous value, or an empty optional if the key did not exist
     */
    Optional<VersionedValue> getAndDelete(Bytes key);

    /**
     * Atomically adds a number to a counter. A counter is a key whose value is a signed 64-bit integer written as
     * decimal text. A key that does not exist counts as 0. The key keeps its expiry.
     *
     * @param key the key of the counter
     * @param delta the number to add, which may be negative
     * @return the new value of the counter
     * @throws InvalidRequestException if the value is not such an integer, or the result would overflow
     */
    long increment(Bytes key, long delta);

    /**
     * Atomically adds a number to a counter and sets an expiry if the counter is new. An existing key keeps its expiry.
     * In all other respects, this method behaves like {@link #increment(Bytes, long)}.
     *
     * <p>The key is created and its expiry is set in one atomic step. A counter for a time window, as used by a rate
     * limiter, is therefore never left without an expiry.
     *
     * @param key the key of the counter
     * @param delta the number to add, which may be negative
     * @param expiryOfNew the expiry to set if the key does not exist
     * @return the new value of the counter
     * @throws InvalidRequestException if the value is not a decimal 64-bit integer, or the result would overflow
     * @throws UnavailableException if a node of the cluster runs an older release that does not support this operation
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default long increment(Bytes key, long delta, Expiry expiryOfNew) {
        throw new UnsupportedOperationException("increment with an expiry");
    }

    /**
     * Sets a key to expire after the given duration.
     *
     * @param key the key to change
     * @param duration the time to live, at least one millisecond
     * @return {@code true} if the key exists
     */
    boolean expire(Bytes key, Duration duration);

    /**
     * Changes the expiry of a key if a condition holds. An expiry in the past deletes the key.
     *
     * @param key the key to change
     * @param expiry the new expiry, which must not be {@link Expiry#keep()}
     * @param condition the condition that the key's current expiry must meet
     * @return {@code true} if the key existed and the condition held
     * @throws InvalidRequestException if {@code expiry} is {@link Expiry#keep()}
     */
    boolean expire(Bytes key, Expiry expiry, ExpiryCondition condition);

    /**
     * Removes the expiry of a key, so that the key does not expire.
     *
     * @param key the key to change
     * @return {@code true} if the key exists and had an expiry
     */
    default boolean removeExpiry(Bytes key) {
        return persist(key);
    }

    /**
     * Removes the expiry of a key, so that the key does not expire.
     *
     * @param key the key to change
     * @return {@code true} if the key exists and had an expiry
     * @deprecated Use {@link #removeExpiry} instead.
     */
    @Deprecated
    boolean persist(Bytes key);

    /**
     * Sets the values of several keys and removes any expiries. The keys are written atomically only if they are all in
     * the same slot.
     *
     * @param entries the keys and their new values
     * @return the result, which reports the number of keys written and whether the write was atomic
     * @throws OutcomeUnknownException if the operation failed after some of the keys may have been written
     */
    MultiPutResult putAll(Map<Bytes, Bytes> entries);

    /**
     * Deletes several keys. The keys are deleted atomically only if they are all in the same slot.
     *
     * @param keys the keys to delete
     * @return the number of keys that existed
     * @throws OutcomeUnknownException if the operation failed after some of the keys may have been deleted
     */
    long deleteAll(Collection<Bytes> keys);

    /**
     * Executes a batch of conditions and steps atomically. All keys of the batch must be in the same slot.
     *
     * @param batch the batch to execute
     * @return the result, which reports whether the batch was applied and the result of each step
     * @throws InvalidRequestException with reason {@code CROSS_SLOT} if the keys are in different slots, or with reason
     *     {@code INVALID_ARGUMENT} if the batch exceeds the {@link Limits}
     */
    BatchResult execute(Batch batch);

    /**
     * Runs a function as a strictly serializable transaction. The transaction may use keys in any slots. See
     * {@link Transaction} for an example.
     *
     * <p>The function must not have side effects, because the function runs again after a conflict with another
     * operation. The store's timeout applies to all attempts together. If the function throws an exception, nothing is
     * written and the exception propagates to the caller.
     *
     * @param <T> the type of the function's result
     * @param body the function that reads and writes through the given transaction
     * @return the result of the attempt that committed
     * @throws OverloadedException if conflicts prevented the transaction from committing within the timeout
     * @throws InvalidRequestException if the transaction exceeds {@link Transaction#MAX_KEYS} or
     *     {@link Transaction#MAX_BYTES}. Also thrown if a lock, permit or leadership that the transaction
     *     {@linkplain Transaction#require requires} is no longer held.
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
        throw new UnsupportedOperationException("transact");
    }

    /**
     * Runs a transaction whose keys are declared in advance. The declared keys are fetched together before the body
     * runs.
     *
     * <p>Declaring the keys keeps transactions fast under contention. Transactions on this node that declare the same
     * key run in the order of arrival and are committed together. Keep the body short, because the later transactions
     * have to wait.
     *
     * <p>The body may also use keys that were not declared. If all keys are in one slot, the {@link Limits} of a batch
     * apply instead of the limits of a transaction. In all other respects, this method behaves like
     * {@link #transact(Function)}.
     *
     * @param <T> the type of the function's result
     * @param keys the keys that the body is expected to use; see {@link DistributedMap#storeKey} for the keys of maps
     * @param body the function that reads and writes through the given transaction
     * @return the result of the run that committed
     * @throws OverloadedException if conflicts or other transactions on the same keys used up the timeout
     * @throws InvalidRequestException if the transaction exceeds a limit. Also thrown if a lock, permit or leadership
     *     that the transaction {@linkplain Transaction#require requires} is no longer held.
     */
    default <T extends @Nullable Object> T transact(Collection<Bytes> keys, Function<Transaction, T> body) {
        return transact(body);
    }

    /**
     * Reads a consistent snapshot of several keys, which may be in different slots. If the keys change frequently, this
     * method locks the keys briefly. Writes to the locked keys have to wait.
     *
     * @param keys the keys to read, at most {@link Transaction#MAX_KEYS}
     * @return an unmodifiable map of the keys that exist and their values
     * @throws InvalidRequestException if the keys exceed {@link Transaction#MAX_KEYS} or {@link Transaction#MAX_BYTES}
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Map<Bytes, VersionedValue> snapshot(Collection<Bytes> keys) {
        throw new UnsupportedOperationException("snapshot");
    }

    /**
     * Returns a range of the keys that start with a prefix, in ascending order. The prefix must contain a complete
     * {@linkplain KeySlot hash tag}, such as <code>{user1}</code>, so that all matching keys are in one slot.
     *
     * <p>The range returns whole keys, including the prefix. If you narrow the range with a bound, the bound must also
     * include the prefix.
     *
     * <pre>{@code
     * KeyRange<Bytes, VersionedValue> log = store.partition(Bytes.utf8("log:{ann}:"));
     * long removed = log.before(Bytes.utf8("log:{ann}:2024")).delete();
     * }</pre>
     *
     * @param prefix the prefix of the keys
     * @return the range of all keys with the prefix
     * @throws InvalidRequestException if the prefix has no complete hash tag, or is too long for a key
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default KeyRange<Bytes, VersionedValue> partition(Bytes prefix) {
        throw new UnsupportedOperationException("partition");
    }

    /**
     * Reads one page of a scan over all keys. See {@link ScanCursor} for the guarantees of a scan and for an example.
     *
     * @param cursor {@link ScanCursor#START} for the first page, or else {@link ScanPage#next()} of the previous page
     * @param limit the approximate number of keys to return, from 1 to 10,000
     * @return the keys of this page and the cursor for the next page
     * @throws InvalidRequestException if {@code limit} is out of range or the cursor is invalid
     */
    ScanPage scan(ScanCursor cursor, int limit);

    /**
     * Returns all keys, in no particular order. Each iterator performs its own {@link #scan} and holds one page in
     * memory at a time. See {@link ScanCursor} for the guarantees of a scan.
     *
     * <p>The iterator's methods throw the same exceptions as {@code scan}. After an exception, you can call the
     * iterator again to continue.
     *
     * @return an iterable that fetches the keys on demand
     */
    default Iterable<Bytes> keys() {
        return () -> new KeyIterator(this);
    }

    /**
     * Counts the keys in the store. The count is linearizable for each shard, but the shards are counted at different
     * times. Keys that expired within about the last second may still be counted.
     *
     * @return the number of keys
     */
    long size();

    /**
     * Returns a view of the keys in one slot. Use {@link KeySlot} to find the slot of a key.
     *
     * @param slot the slot, from 0 to 16383
     * @return a view of the slot
     */
    default SlotView slot(int slot) {
        return new SlotView() {
            @Override
            public long size() {
                return sizeOfSlot(slot);
            }

            @Override
            public List<Bytes> keys(int limit) {
                return keysOfSlot(slot, limit);
            }
        };
    }

    /**
     * Counts the keys in one slot.
     *
     * @param slot the slot, from 0 to 16383
     * @return the number of keys
     * @deprecated Use {@link #slot} and {@link SlotView#size()} instead.
     */
    @Deprecated
    long sizeOfSlot(int slot);

    /**
     * Lists the keys in one slot.
     *
     * @param slot the slot, from 0 to 16383
     * @param limit the maximum number of keys to return
     * @return up to {@code limit} keys
     * @deprecated Use {@link #slot} and {@link SlotView#keys(int)} instead.
     */
    @Deprecated
    List<Bytes> keysOfSlot(int slot, int limit);

    /**
     * Picks a random key. The keys are not all equally likely to be picked.
     *
     * @return a key, or an empty optional if the store is empty
     */
    Optional<Bytes> randomKey();

    /**
     * Deletes all keys, including all maps, sets, work queues and Redis databases. Each shard is cleared atomically,
     * but the shards are cleared at different times. The nodes free the memory in the background, so a full node may
     * still refuse writes for a moment afterwards.
     *
     * @throws OutcomeUnknownException if the operation failed after some of the keys may have been deleted
     */
    void clear();
}
