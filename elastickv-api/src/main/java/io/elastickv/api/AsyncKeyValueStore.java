package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous interface to the cluster's keys and values. Obtain a store from {@link ElastickvNode#asyncStore()}.
 * Implementations are thread-safe.
 *
 * <pre>{@code
 * AsyncKeyValueStore store = node.asyncStore();
 * Bytes key = Bytes.utf8("greeting");
 * CompletableFuture<String> text = store.put(key, Bytes.utf8("hello"))
 *         .thenCompose(version -> store.get(key))
 *         .thenApply(found -> found.orElseThrow().value().toUtf8());
 * }</pre>
 *
 * <p>The guarantees and limits of {@link KeyValueStore} also apply to this interface. An operation reports every
 * failure, including an invalid argument, by completing its future exceptionally. Cancelling a future does not stop the
 * operation. Operations that are in flight together may take effect in any order.
 *
 * <p>Futures complete on the node's callback executor, never on the threads that do the node's internal work. A slow
 * dependent stage therefore does not delay the node, but can delay other callbacks.
 */
public interface AsyncKeyValueStore {

    /**
     * Returns a view of this store whose operations block.
     *
     * @return the blocking view, which has the same timeout
     */
    KeyValueStore blocking();

    /**
     * Returns a view of this store with a different timeout. This store is not changed.
     *
     * @param timeout the maximum duration of each operation
     * @return a view with the given timeout
     * @throws IllegalArgumentException if {@code timeout} is not positive
     */
    AsyncKeyValueStore withTimeout(Duration timeout);

    /**
     * Reads the value of a key. This method is the asynchronous form of {@link KeyValueStore#get(Bytes)}.
     *
     * @param key the key to read
     * @return a future of the key's value, version and expiry. If the key does not exist, the future completes with an
     *     empty optional.
     */
    CompletableFuture<Optional<VersionedValue>> get(Bytes key);

    /**
     * Reads the value of a key with the given consistency. This method is the asynchronous form of
     * {@link KeyValueStore#get(Bytes, ReadConsistency)}.
     *
     * @param key the key to read
     * @param consistency how up to date the value must be
     * @return a future of the key's value, version and expiry. If the key does not exist, the future completes with an
     *     empty optional.
     */
    CompletableFuture<Optional<VersionedValue>> get(Bytes key, ReadConsistency consistency);

    /**
     * Reads the version, value length and expiry of a key without transferring the value. This method is the
     * asynchronous form of {@link KeyValueStore#metadata(Bytes)}.
     *
     * @param key the key to read
     * @return a future that completes with the key's metadata, or an empty optional if the key does not exist
     */
    default CompletableFuture<Optional<KeyInfo>> metadata(Bytes key) {
        return describe(key);
    }

    /**
     * Reads the version, value length and expiry of a key without transferring the value.
     *
     * @param key the key to read
     * @return a future that completes with the key's metadata, or an empty optional if the key does not exist
     * @deprecated Use {@link #metadata} instead.
     */
    @Deprecated
    CompletableFuture<Optional<KeyInfo>> describe(Bytes key);

    /**
     * Reads the values of several keys. This method is the asynchronous form of
     * {@link KeyValueStore#getAll(Collection)}.
     *
     * @param keys the keys to read
     * @return a future that completes with the values of the keys that exist
     */
    CompletableFuture<MultiGetResult> getAll(Collection<Bytes> keys);

    /**
     * Sets the value of a key and removes any expiry. This method is the asynchronous form of
     * {@link KeyValueStore#put(Bytes, Bytes)}.
     *
     * @param key the key to write
     * @param value the new value
     * @return a future that completes with the new version of the key
     */
    CompletableFuture<Long> put(Bytes key, Bytes value);

    /**
     * Sets the value of a key, using the condition and expiry in the given options. This method is the asynchronous
     * form of {@link KeyValueStore#put(Bytes, Bytes, PutOptions)}.
     *
     * @param key the key to write
     * @param value the new value
     * @param options the condition, the expiry, and whether to return the previous value
     * @return a future that completes with the result, which reports whether the value was written
     */
    CompletableFuture<WriteResult> put(Bytes key, Bytes value, PutOptions options);

    /**
     * Creates a key if the key does not exist. This method is the asynchronous form of
     * {@link KeyValueStore#putIfAbsent(Bytes, Bytes)}.
     *
     * @param key the key to create
     * @param value the value
     * @return a future that completes with {@code true} if the key was created, or {@code false} if the key already
     *     existed
     */
    CompletableFuture<Boolean> putIfAbsent(Bytes key, Bytes value);

    /**
     * Sets the value of a key, removes any expiry, and returns the previous value. This method is the asynchronous form
     * of {@link KeyValueStore#getAndPut(Bytes, Bytes)}.
     *
     * @param key the key to write
     * @param value the new value
     * @return a future that completes with the previous value, or an empty optional if the key did not exist
     */
    CompletableFuture<Optional<VersionedValue>> getAndPut(Bytes key, Bytes value);

    /**
     * Sets the value of a key if the key has the expected version. This method is the asynchronous form of
     * {@link KeyValueStore#compareAndSet(Bytes, long, Bytes)}.
     *
     * @param key the key to write
     * @param expectedVersion the version that the key must have, or 0 if the key must not exist
     * @param value the new value
     * @return a future that completes with the result, which reports whether the value was written
     */
    CompletableFuture<WriteResult> compareAndSet(Bytes key, long expectedVersion, Bytes value);

    /**
     * Sets the value of a key if the key exists and has the expected value. This method is the asynchronous form of
     * {@link KeyValueStore#compareAndSet(Bytes, Bytes, Bytes)}.
     *
     * @param key the key to write
     * @param expectedValue the value that the key must have
     * @param value the new value
     * @return a future that completes with the result, which reports whether the value was written
     */
    CompletableFuture<WriteResult> compareAndSet(Bytes key, Bytes expectedValue, Bytes value);

    /**
     * Deletes a key. This method is the asynchronous form of {@link KeyValueStore#delete(Bytes)}.
     *
     * @param key the key to delete
     * @return a future that completes with {@code true} if the key existed
     */
    CompletableFuture<Boolean> delete(Bytes key);

    /**
     * Deletes a key if a condition holds. This method is the asynchronous form of {@link KeyValueStore#delete(Bytes,
     * Condition)}.
     *
     * @param key the key to delete
     * @param condition the condition that the key must meet
     * @return a future that completes with the result, which reports whether the key existed and was deleted
     */
    CompletableFuture<WriteResult> delete(Bytes key, Condition condition);

    /**
     * Deletes a key and returns its previous value. This method is the asynchronous form of
     * {@link KeyValueStore#getAndDelete(Bytes)}.
     *
     * @param key the key to delete
     * @return a future that completes with the previous value, or an empty optional if the key did not exist
     */
    CompletableFuture<Optional<VersionedValue>> getAndDelete(Bytes key);

    /**
     * Atomically adds a number to a counter. This method is the asynchronous form of
     * {@link KeyValueStore#increment(Bytes, long)}.
     *
     * @param key the key of the counter
     * @param delta the number to add, which may be negative
     * @return a future that completes with the new value of the counter
     */
    CompletableFuture<Long> increment(Bytes key, long delta);

    /**
     * Atomically adds a number to a counter and sets an expiry if the counter is new. This method is the asynchronous
     * form of {@link KeyValueStore#increment(Bytes, long, Expiry)}.
     *
     * @param key the key of the counter
     * @param delta the number to add, which may be negative
     * @param expiryOfNew the expiry to set if the key does not exist
     * @return a future that completes with the new value of the counter
     */
    default CompletableFuture<Long> increment(Bytes key, long delta, Expiry expiryOfNew) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("increment with an expiry"));
    }

    /**
     * Sets a key to expire after the given duration. This method is the asynchronous form of
     * {@link KeyValueStore#expire(Bytes, Duration)}.
     *
     * @param key the key to change
     * @param duration the time to live, at least one millisecond
     * @return a future that completes with {@code true} if the key exists
     */
    CompletableFuture<Boolean> expire(Bytes key, Duration duration);

    /**
     * Changes the expiry of a key if a condition holds. This method is the asynchronous form of
     * {@link KeyValueStore#expire(Bytes, Expiry, ExpiryCondition)}.
     *
     * @param key the key to change
     * @param expiry the new expiry, which must not be {@link Expiry#keep()}
     * @param condition the condition that the key's current expiry must meet
     * @return a future that completes with {@code true} if the key existed and the condition held
     */
    CompletableFuture<Boolean> expire(Bytes key, Expiry expiry, ExpiryCondition condition);

    /**
     * Removes the expiry of a key, so that the key does not expire. This method is the asynchronous form of
     * {@link KeyValueStore#removeExpiry(Bytes)}.
     *
     * @param key the key to change
     * @return a future that completes with {@code true} if the key exists and had an expiry
     */
    default CompletableFuture<Boolean> removeExpiry(Bytes key) {
        return persist(key);
    }

    /**
     * Removes the expiry of a key, so that the key does not expire.
     *
     * @param key the key to change
     * @return a future that completes with {@code true} if the key exists and had an expiry
     * @deprecated Use {@link #removeExpiry} instead.
     */
    @Deprecated
    CompletableFuture<Boolean> persist(Bytes key);

    /**
     * Sets the values of several keys and removes any expiries. This method is the asynchronous form of
     * {@link KeyValueStore#putAll(Map)}.
     *
     * @param entries the keys and their new values
     * @return a future that completes with the result, which reports the number of keys written and whether the write
     *     was atomic
     */
    CompletableFuture<MultiPutResult> putAll(Map<Bytes, Bytes> entries);

    /**
     * Deletes several keys. This method is the asynchronous form of {@link KeyValueStore#deleteAll(Collection)}.
     *
     * @param keys the keys to delete
     * @return a future that completes with the number of keys that existed
     */
    CompletableFuture<Long> deleteAll(Collection<Bytes> keys);

    /**
     * Executes a batch of conditions and steps atomically. This method is the asynchronous form of
     * {@link KeyValueStore#execute(Batch)}.
     *
     * @param batch the batch to execute
     * @return a future that completes with the result, which reports whether the batch was applied and the result of
     *     each step
     */
    CompletableFuture<BatchResult> execute(Batch batch);

    /**
     * Reads one page of a scan over all keys. This method is the asynchronous form of
     * {@link KeyValueStore#scan(ScanCursor, int)}.
     *
     * @param cursor {@link ScanCursor#START} for the first page, or else {@link ScanPage#next()} of the previous page
     * @param limit the approximate number of keys to return, from 1 to 10,000
     * @return a future that completes with the keys of this page and the cursor for the next page
     */
    CompletableFuture<ScanPage> scan(ScanCursor cursor, int limit);

    /**
     * Counts the keys in the store. This method is the asynchronous form of {@link KeyValueStore#size()}.
     *
     * @return a future that completes with the number of keys
     */
    CompletableFuture<Long> size();

    /**
     * Returns a view of the keys in one slot. Use {@link KeySlot} to find the slot of a key.
     *
     * @param slot the slot, from 0 to 16383
     * @return an asynchronous view of the slot
     */
    default AsyncSlotView slot(int slot) {
        return new AsyncSlotView() {
            @Override
            public CompletableFuture<Long> size() {
                return sizeOfSlot(slot);
            }

            @Override
            public CompletableFuture<List<Bytes>> keys(int limit) {
                return keysOfSlot(slot, limit);
            }
        };
    }

    /**
     * Counts the keys in one slot.
     *
     * @param slot the slot, from 0 to 16383
     * @return a future that completes with the number of keys
     * @deprecated Use {@link #slot} instead.
     */
    @Deprecated
    CompletableFuture<Long> sizeOfSlot(int slot);

    /**
     * Lists the keys in one slot.
     *
     * @param slot the slot, from 0 to 16383
     * @param limit the maximum number of keys to return
     * @return a future that completes with up to {@code limit} keys
     * @deprecated Use {@link #slot} instead.
     */
    @Deprecated
    CompletableFuture<List<Bytes>> keysOfSlot(int slot, int limit);

    /**
     * Picks a random key. This method is the asynchronous form of {@link KeyValueStore#randomKey()}.
     *
     * @return a future that completes with a key, or an empty optional if the store is empty
     */
    CompletableFuture<Optional<Bytes>> randomKey();

    /**
     * Deletes all keys, including the entries of all maps. This method is the asynchronous form of
     * {@link KeyValueStore#clear()}.
     *
     * @return a future that completes when the operation has finished
     */
    CompletableFuture<@Nullable Void> clear();

    /**
     * Runs a function, called the body, as a strictly serializable transaction. This method is the asynchronous form of
     * {@link KeyValueStore#transact(Function)}.
     *
     * <p>The transaction's body runs on one of the node's threads, and each read in the body blocks that thread. A node
     * runs at most 64 bodies of asynchronous transactions at a time. Further bodies wait for their turn.
     *
     * @param <T> the type of the function's result
     * @param body the function that reads and writes through the given transaction
     * @return a future of the value that the body returned in the attempt that committed. If the body throws an
     *     exception, the future fails with that exception.
     */
    default <T extends @Nullable Object> CompletableFuture<T> transact(Function<Transaction, T> body) {
        return transact(List.of(), body);
    }

    /**
     * Runs a transaction whose keys are known in advance. This method is the asynchronous form of
     * {@link KeyValueStore#transact(Collection, Function)}. The body runs on one of the node's threads.
     *
     * @param <T> the type of the function's result
     * @param keys the keys that the body is expected to use
     * @param body the function that reads and writes through the given transaction
     * @return a future of the value that the body returned in the attempt that committed. If the body throws an
     *     exception, the future fails with that exception.
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default <T extends @Nullable Object> CompletableFuture<T> transact(
            Collection<Bytes> keys, Function<Transaction, T> body) {
        throw new UnsupportedOperationException("transact");
    }
}
