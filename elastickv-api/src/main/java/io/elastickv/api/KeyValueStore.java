package io.elastickv.api;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The store, blocking: each call returns its result or throws. {@link #async()} is the same store with futures.
 *
 * <p>Single-key operations, and multi-key operations within one slot, are linearizable from any node unless a weaker
 * {@link ReadConsistency} is named. Each call ends in exactly one of: its result; a {@link NotAppliedException}
 * ({@link UnavailableException}, {@link OverloadedException}, {@link InvalidRequestException}); an
 * {@link OutcomeUnknownException}. Retries inside the library take effect at most once. A call lasts at most the
 * {@linkplain #withTimeout(Duration) timeout}. Keys have 1 byte to {@link Limits#MAX_KEY_BYTES}, values up to
 * {@link Limits#MAX_VALUE_BYTES}. An interrupted thread gets an {@link OutcomeUnknownException} (for a read an
 * {@link UnavailableException}) and keeps its interrupt flag. Thread-safe.
 */
public interface KeyValueStore {

    /** The same store with futures. */
    AsyncKeyValueStore async();

    /**
     * The same store with another limit on the time that each call may take.
     *
     * @throws IllegalArgumentException if {@code timeout} is not positive
     */
    KeyValueStore withTimeout(Duration timeout);

    /**
     * Reads a key, linearizably.
     *
     * @return the value with its version; empty if the key does not exist
     */
    Optional<VersionedValue> get(Bytes key);

    /**
     * Reads a key as fresh as {@code consistency} says.
     *
     * @return the value with its version; empty if the key does not exist
     */
    Optional<VersionedValue> get(Bytes key, ReadConsistency consistency);

    /**
     * Reads version, length and expiry of a key, linearizably, without its value.
     *
     * @return empty if the key does not exist
     */
    default Optional<KeyInfo> metadata(Bytes key) {
        return describe(key);
    }

    /** @deprecated use {@link #metadata} */
    @Deprecated
    Optional<KeyInfo> describe(Bytes key);

    /** Reads several keys, each linearizably; all at one point in time if they share a slot, as the result says. */
    MultiGetResult getAll(Collection<Bytes> keys);

    /**
     * Writes a key, whether or not it exists, without expiry.
     *
     * @return the new version
     */
    long put(Bytes key, Bytes value);

    /** Writes a key as {@code options} say. */
    WriteResult put(Bytes key, Bytes value, PutOptions options);

    /**
     * Writes a key if it does not exist.
     *
     * @return whether it was written
     */
    boolean putIfAbsent(Bytes key, Bytes value);

    /**
     * Writes a key, without expiry, and returns what it had.
     *
     * @return the previous value; empty if the key did not exist
     */
    Optional<VersionedValue> getAndPut(Bytes key, Bytes value);

    /**
     * Writes a key if it exists with {@code expectedVersion}; version 0 stands for "does not exist". The expiry stays.
     */
    WriteResult compareAndSet(Bytes key, long expectedVersion, Bytes value);

    /**
     * Writes a key if it exists with {@code expectedValue}. The expiry stays. The key and both values may have 31 MiB
     * together.
     */
    WriteResult compareAndSet(Bytes key, Bytes expectedValue, Bytes value);

    /**
     * Deletes a key.
     *
     * @return whether it existed
     */
    boolean delete(Bytes key);

    /**
     * Deletes a key if {@code condition} holds.
     *
     * @return whether it existed and was deleted; {@code previous} is empty
     */
    WriteResult delete(Bytes key, Condition condition);

    /** Deletes a key and returns what it had. */
    Optional<VersionedValue> getAndDelete(Bytes key);

    /**
     * Adds {@code delta} to the decimal 64-bit integer that the key holds as text; a key that does not exist counts as
     * 0. The expiry stays.
     *
     * @return the new value; {@link InvalidRequestException} says if the value is no integer or the result does not fit
     */
    long increment(Bytes key, long delta);

    /**
     * As {@link #increment(Bytes, long)}, but a key that does not exist is made with {@code expiryOfNew}, in the same
     * step: so a counter of a period, such as a rate limiter's, always ends. The expiry of a key that exists stays.
     *
     * <p>{@link UnavailableException} says if a node of the cluster runs a version that does not understand it.
     *
     * @return the new value
     * @throws UnsupportedOperationException by a store that was written before there was this method
     */
    default long increment(Bytes key, long delta, Expiry expiryOfNew) {
        throw new UnsupportedOperationException("increment with an expiry");
    }

    /**
     * Lets a key expire after {@code duration}.
     *
     * @return whether the key exists
     */
    boolean expire(Bytes key, Duration duration);

    /**
     * Changes the expiry of a key if {@code condition} holds; an expiry in the past deletes the key.
     *
     * @return whether the key existed and the condition held
     */
    boolean expire(Bytes key, Expiry expiry, ExpiryCondition condition);

    /**
     * Removes the expiry of a key.
     *
     * @return whether the key exists and had one
     */
    default boolean removeExpiry(Bytes key) {
        return persist(key);
    }

    /** @deprecated use {@link #removeExpiry} */
    @Deprecated
    boolean persist(Bytes key);

    /**
     * Writes several keys, without expiry; all at one point in time if they share a slot, as the result says. If it
     * fails after a part was written, {@link OutcomeUnknownException} says so.
     */
    MultiPutResult putAll(Map<Bytes, Bytes> entries);

    /**
     * Deletes several keys; all at one point in time if they share a slot. If it fails after a part was deleted,
     * {@link OutcomeUnknownException} says so.
     *
     * @return how many of them existed
     */
    long deleteAll(Collection<Bytes> keys);

    /**
     * Runs conditions and steps on keys of one slot as one atomic step. {@link InvalidRequestException} with
     * {@code CROSS_SLOT} says if the keys are in different slots
     */
    BatchResult execute(Batch batch);

    /**
     * Runs {@code body} as one strictly serializable transaction over keys of any slots, and returns what it returns.
     * After a conflict it runs again, so it must have no side effects. What it throws is passed on, and nothing is
     * written.
     *
     * @throws OverloadedException if it has not got through within the timeout
     */
    default <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
        throw new UnsupportedOperationException("transact");
    }

    /**
     * Reads up to {@link Transaction#MAX_KEYS} keys of any slots at one moment. Their writers may have to wait for it.
     */
    default Map<Bytes, VersionedValue> snapshot(Collection<Bytes> keys) {
        throw new UnsupportedOperationException("snapshot");
    }

    /**
     * Returns about {@code limit} keys (1 to 10,000) from {@code cursor} on; see {@link ScanCursor} for what a scan
     * promises.
     */
    ScanPage scan(ScanCursor cursor, int limit);

    /**
     * All keys, in no particular order. Each iterator is a {@link #scan} of its own, with the promises of
     * {@link ScanCursor}, and holds one page at a time. It throws what {@code scan} throws, and may be asked again
     * afterwards.
     */
    default Iterable<Bytes> keys() {
        return () -> new KeyIterator(this);
    }

    /**
     * Counts the keys: linearizable for each shard, not at one point in time over all of them. Keys that expired within
     * about the last second may still be counted.
     */
    long size();

    /** The keys of one slot; {@link KeySlot} says which slot a key is in. */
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

    /** @deprecated use {@link #slot} */
    @Deprecated
    long sizeOfSlot(int slot);

    /** @deprecated use {@link #slot} */
    @Deprecated
    List<Bytes> keysOfSlot(int slot, int limit);

    /** Returns some key, chosen at random but not uniformly; empty if there is none. */
    Optional<Bytes> randomKey();

    /**
     * Deletes all keys: at one point in time for each shard, not over all of them. If it fails after a part was
     * deleted, {@link OutcomeUnknownException} says so.
     */
    void clear();
}
