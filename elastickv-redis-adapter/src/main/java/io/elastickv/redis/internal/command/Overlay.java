package io.elastickv.redis.internal.command;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Limits;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The view of the keys that the commands of a Redis transaction have during one attempt. Not thread-safe.
 *
 * <p>The overlay reads stored keys through a {@link Transaction} of the store. If a command needs only a key's
 * metadata, the value is not fetched.
 *
 * <p>The overlay collects the commands' writes in memory, and later commands see those writes. For example, if a
 * command sets a key's expiry to a time in the past, the key is absent for the following commands, as in Redis.
 *
 * <p>All commands of a transaction see the same current time, preferably from the store's clock. This class cannot read
 * that clock directly, but can compute the time from any stored key with an expiry that the commands read. For example,
 * if a key expires at 12:05 and has 5 minutes left, the store's time is 12:00. If the commands read no such key, this
 * class uses the Redis adapter's own clock.
 *
 * <p>If a Redis command sets an expiry time, the store checks whether that time has already passed when the transaction
 * commits. This check always uses the store's clock, even if the transaction's commands took the current time from the
 * Redis adapter's clock.
 */
final class Overlay {

    /** The expiry time of a key that never expires. */
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * An upper bound on the overhead per entry, beyond the key and the value, that the store adds when it computes the
     * size of a read result.
     */
    private static final long ENTRY_OVERHEAD_BYTES = 64;

    /**
     * The value and the expiry of a key. If a command has set an expiry time that has already passed, the key counts as
     * absent. In all other cases, a key that has an {@code Entry} exists.
     *
     * @param value the value, or null if only the metadata has been read
     * @param valueSet whether a command has written the value
     * @param expirySet whether a command has written the expiry
     */
    private record Entry(@Nullable Bytes value, int length, Expiry expiry, boolean valueSet, boolean expirySet) {

        static Entry stored(@Nullable Bytes value, int length, Optional<Instant> expiresAt) {
            return new Entry(value, length, expiresAt.map(Expiry::at).orElse(Expiry.never()), false, false);
        }

        boolean expires() {
            return !(expiry instanceof Expiry.Never);
        }

        Expiry expiryToWrite() {
            return expirySet ? expiry : Expiry.keep();
        }
    }

    private final @Nullable Transaction source;
    private final long adapterMillis;
    private final Set<Bytes> readKeys;
    private final Set<Bytes> fetchedKeys = new LinkedHashSet<>();
    private final Map<Bytes, Optional<Entry>> written = new LinkedHashMap<>();

    private OptionalLong nowMillis = OptionalLong.empty();
    private long fetchedBytes;
    private long writtenBytes;
    private @Nullable RuntimeException readFailure;

    /**
     * Creates an overlay without writes.
     *
     * @param source the transaction from which stored keys are read, or null to treat all stored keys as absent. A
     *     trial run passes null to find out whether the commands read any stored key.
     * @param expectedReads the keys that the commands are expected to read
     * @param adapterMillis the time of the adapter's clock
     */
    Overlay(@Nullable Transaction source, Collection<Bytes> expectedReads, long adapterMillis) {
        this.source = source;
        this.readKeys = new LinkedHashSet<>(expectedReads);
        this.adapterMillis = adapterMillis;
    }

    /**
     * Returns whether the transaction depends on stored data. The result is true once a command has read a stored key.
     * It is also true if the constructor's {@code expectedReads} was not empty.
     */
    boolean needsStoredKeys() {
        return !readKeys.isEmpty();
    }

    /**
     * Returns the keys whose stored values the commands have read. A key is not included if only its metadata was read.
     */
    List<Bytes> keysOfReadValues() {
        return List.copyOf(fetchedKeys);
    }

    /**
     * Fetches the values of several keys in one request, up to the number of bytes that a transaction may read. When a
     * transaction starts, the store loads the values of its keys in advance, but only up to a smaller size limit.
     * Without this method, each remaining value would cost a separate round trip.
     */
    void prefetchValues(List<Bytes> keys) {
        if (keys.size() < 2) {
            return;
        }
        Transaction transaction = Objects.requireNonNull(source);
        List<Bytes> fitting = new ArrayList<>();
        long bytes = 0;
        for (Bytes key : keys) {
            bytes += key.length()
                    + ENTRY_OVERHEAD_BYTES
                    + transaction.metadata(key).map(KeyInfo::valueLength).orElse(0);
            if (bytes > Limits.MAX_RESULT_BYTES) {
                break;
            }
            fitting.add(key);
        }
        transaction.getAll(fitting);
    }

    /**
     * Returns the total size of the written values. If a command changes only part of a value, the size of the whole
     * value counts.
     */
    long writtenBytes() {
        return writtenBytes;
    }

    /**
     * Rethrows the exception if a read from the store has failed. A failed read must end the whole attempt at the
     * transaction, instead of becoming the error reply of just one command.
     */
    void checkReads() {
        if (readFailure != null) {
            throw readFailure;
        }
    }

    /** Passes the collected writes to the transaction that this overlay reads from. */
    void flush() {
        Transaction target = Objects.requireNonNull(source);
        written.forEach((key, state) -> state.ifPresentOrElse(
                entry -> {
                    if (entry.valueSet) {
                        target.put(key, Objects.requireNonNull(entry.value), entry.expiryToWrite());
                    } else {
                        target.expire(key, entry.expiry);
                    }
                },
                () -> target.delete(key)));
    }

    /** Returns the collected writes as a batch. The commands must not have read a stored key. */
    Batch toBatch() {
        Batch.Builder batch = Batch.builder();
        written.forEach((key, state) -> state.ifPresentOrElse(
                entry -> batch.put(
                        key,
                        Objects.requireNonNull(entry.value),
                        PutOptions.defaults().expiry(entry.expiry)),
                () -> batch.delete(key)));
        return batch.build();
    }

    boolean exists(Bytes key) {
        return find(key).isPresent();
    }

    Optional<Bytes> get(Bytes key) {
        return find(key, true)
                .map(entry -> entry.value != null ? entry.value : fetch(key).orElseThrow().value);
    }

    /** Returns the metadata of a key. The version is always 0, because no command reports versions. */
    Optional<KeyInfo> describe(Bytes key) {
        return find(key).map(entry -> {
            Optional<Long> time = entry.expires() ? Optional.of(time(entry.expiry)) : Optional.empty();
            return new KeyInfo(
                    0,
                    entry.length,
                    time.map(Instant::ofEpochMilli),
                    time.map(millis -> Duration.ofMillis(Math.max(1, millis - now()))));
        });
    }

    void put(Bytes key, Bytes value, Expiry expiry) {
        boolean keep = expiry instanceof Expiry.Keep;
        Entry before = keep ? find(key).orElse(null) : null;
        Entry entry = before != null
                ? new Entry(value, value.length(), before.expiry, true, before.expirySet)
                : new Entry(value, value.length(), keep ? Expiry.never() : expiry, true, true);
        written.put(key, Optional.of(entry));
        writtenBytes += value.length();
    }

    /** Copies the value and the expiry of a key that exists. */
    void copy(Bytes from, Bytes to) {
        put(to, get(from).orElseThrow(), find(from, true).orElseThrow().expiry);
    }

    /** Deletes a key, and returns whether the key existed. */
    boolean delete(Bytes key) {
        boolean existed = exists(key);
        if (existed) {
            written.put(key, Optional.empty());
        }
        return existed;
    }

    /** Changes the expiry of a key if the key exists and meets all conditions, and returns whether it did. */
    boolean expire(Bytes key, Expiry expiry, ExpiryCondition... conditions) {
        Entry entry = find(key).orElse(null);
        if (entry == null) {
            return false;
        }
        for (ExpiryCondition condition : conditions) {
            boolean holds = switch (condition) {
                case ALWAYS -> true;
                case IF_NONE -> !entry.expires();
                case IF_ANY -> entry.expires();
                case IF_LATER -> entry.expires() && time(expiry) > time(entry.expiry);
                case IF_EARLIER -> !entry.expires() || time(expiry) < time(entry.expiry);
            };
            if (!holds) {
                return false;
            }
        }
        written.put(key, Optional.of(new Entry(entry.value, entry.length, expiry, entry.valueSet, true)));
        return true;
    }

    private Optional<Entry> find(Bytes key) {
        return find(key, fetchedKeys.contains(key));
    }

    private Optional<Entry> find(Bytes key, boolean withValue) {
        Optional<Entry> own = written.get(key);
        if (own != null) {
            return own.filter(entry -> !hasExpired(key, entry));
        }
        return withValue
                ? fetch(key)
                : metadata(key).map(info -> Entry.stored(null, info.valueLength(), info.expiresAt()));
    }

    private boolean hasExpired(Bytes key, Entry entry) {
        if (!entry.expirySet || !(entry.expiry instanceof Expiry.At)) {
            return false;
        }
        // Add the key to readKeys so that now() can use the store's clock instead of the Redis adapter's clock. now()
        // searches readKeys for a stored key with an expiry. That key's expiry time minus its remaining time to live is
        // the store's current time.
        readKeys.add(key);
        return time(entry.expiry) <= now();
    }

    private Optional<Entry> fetch(Bytes key) {
        boolean first = fetchedKeys.add(key);
        return read(key, transaction -> {
            Optional<VersionedValue> found = transaction.getVersioned(key);
            if (first && found.isPresent()) {
                fetchedBytes += found.get().value().length();
            }
            if (fetchedBytes > Limits.MAX_RESULT_BYTES) {
                throw new CommandException("ERR transaction too large: reads values of more than "
                        + Limits.MAX_RESULT_BYTES + " bytes: not applied");
            }
            return found.map(it -> Entry.stored(it.value(), it.value().length(), it.expiresAt()));
        });
    }

    private Optional<KeyInfo> metadata(Bytes key) {
        return read(key, transaction -> transaction.metadata(key));
    }

    private <T> Optional<T> read(Bytes key, Function<Transaction, Optional<T>> read) {
        readKeys.add(key);
        try {
            return source == null ? Optional.empty() : read.apply(source);
        } catch (RuntimeException e) {
            readFailure = e;
            throw new CommandException("ERR a read of the transaction failed");
        }
    }

    private long time(Expiry expiry) {
        if (expiry instanceof Expiry.After after) {
            long millis = after.duration().toMillis();
            return millis < NEVER - now() ? now() + millis : NEVER - 1;
        }
        return expiry instanceof Expiry.At at ? at.instant().toEpochMilli() : NEVER;
    }

    private long now() {
        if (nowMillis.isEmpty()) {
            nowMillis = OptionalLong.of(storeTime().map(Instant::toEpochMilli).orElse(adapterMillis));
        }
        return nowMillis.getAsLong();
    }

    private Optional<Instant> storeTime() {
        for (Bytes key : readKeys) {
            KeyInfo info = metadata(key).orElse(null);
            if (info != null && info.expiresAt().isPresent()) {
                return info.timeToLive().map(info.expiresAt().get()::minus);
            }
        }
        return Optional.empty();
    }
}
