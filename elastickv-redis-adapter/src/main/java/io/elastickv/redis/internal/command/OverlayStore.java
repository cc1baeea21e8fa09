package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.MultiPutResult;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets command handlers use an {@link Overlay}, a transaction's view of the keys, as if it were a store. Every returned
 * future is already complete.
 *
 * <p>This store has these limitations:
 *
 * <ul>
 *   <li>Operations on the whole store are not supported.
 *   <li>Operations that compare versions or values are not supported.
 *   <li>A returned value has no version and no expiry time. Commands that need the expiry read the key's metadata
 *       instead.
 * </ul>
 */
record OverlayStore(Overlay overlay) implements AsyncKeyValueStore {

    private static <T> CompletableFuture<T> done(Supplier<T> operation) {
        try {
            return CompletableFuture.completedFuture(operation.get());
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private static UnsupportedOperationException unsupported() {
        return new UnsupportedOperationException("This operation is not supported in a transaction");
    }

    private Optional<VersionedValue> read(Bytes key) {
        return overlay.get(key).map(value -> new VersionedValue(value, 0, Optional.empty()));
    }

    private boolean holds(Bytes key, Condition condition) {
        if (condition instanceof Condition.Absent || condition instanceof Condition.Present) {
            return overlay.exists(key) == (condition instanceof Condition.Present);
        }
        if (condition instanceof Condition.Always) {
            return true;
        }
        throw unsupported();
    }

    private WriteResult write(Bytes key, Bytes value, PutOptions options) {
        Optional<VersionedValue> previous = options.returnsPrevious() ? read(key) : Optional.empty();
        boolean applied = holds(key, options.condition());
        if (applied) {
            overlay.put(key, value, options.expiry());
        }
        return new WriteResult(applied, 0, previous);
    }

    private WriteResult run(Batch.Action action) {
        if (action instanceof Batch.Put put) {
            return write(put.key(), put.value(), put.options());
        }
        if (action instanceof Batch.Expire expire) {
            return new WriteResult(overlay.expire(action.key(), expire.expiry()), 0, Optional.empty());
        }
        if (action instanceof Batch.Get) {
            Optional<VersionedValue> found = read(action.key());
            return new WriteResult(found.isPresent(), 0, found);
        }
        throw unsupported();
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> get(Bytes key) {
        return done(() -> read(key));
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> get(Bytes key, ReadConsistency consistency) {
        return get(key);
    }

    @Deprecated
    @Override
    public CompletableFuture<Optional<KeyInfo>> describe(Bytes key) {
        return done(() -> overlay.describe(key));
    }

    @Override
    public CompletableFuture<MultiGetResult> getAll(Collection<Bytes> keys) {
        return done(() -> {
            Map<Bytes, VersionedValue> values = new LinkedHashMap<>();
            keys.forEach(key -> read(key).ifPresent(value -> values.put(key, value)));
            return new MultiGetResult(values, true);
        });
    }

    @Override
    public CompletableFuture<Long> put(Bytes key, Bytes value) {
        return done(() -> write(key, value, PutOptions.defaults()).version());
    }

    @Override
    public CompletableFuture<WriteResult> put(Bytes key, Bytes value, PutOptions options) {
        return done(() -> write(key, value, options));
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsent(Bytes key, Bytes value) {
        PutOptions options = PutOptions.defaults().when(Condition.absent());
        return done(() -> write(key, value, options).applied());
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> getAndPut(Bytes key, Bytes value) {
        PutOptions options = PutOptions.defaults().returnPrevious();
        return done(() -> write(key, value, options).previous());
    }

    @Override
    public CompletableFuture<WriteResult> compareAndSet(Bytes key, long expectedVersion, Bytes value) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<WriteResult> compareAndSet(Bytes key, Bytes expectedValue, Bytes value) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<Boolean> delete(Bytes key) {
        return done(() -> overlay.delete(key));
    }

    @Override
    public CompletableFuture<WriteResult> delete(Bytes key, Condition condition) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> getAndDelete(Bytes key) {
        return done(() -> {
            Optional<VersionedValue> found = read(key);
            overlay.delete(key);
            return found;
        });
    }

    @Override
    public CompletableFuture<Long> increment(Bytes key, long delta) {
        return done(() -> {
            Optional<Bytes> present = overlay.get(key);
            long[] value = new long[1];
            if (present.isPresent() && !Ascii.parseLong(UnsafeBytes.array(present.get()), value)) {
                throw new InvalidRequestException(Reason.NOT_AN_INTEGER, "not a decimal 64-bit integer");
            }
            long sum = value[0] + delta;
            if (((value[0] ^ sum) & (delta ^ sum)) < 0) {
                throw new InvalidRequestException(Reason.INTEGER_OVERFLOW, "adding " + delta + " would overflow");
            }
            overlay.put(key, Bytes.utf8(Long.toString(sum)), Expiry.keep());
            return sum;
        });
    }

    @Override
    public CompletableFuture<Boolean> expire(Bytes key, Duration duration) {
        return expire(key, Expiry.after(duration), ExpiryCondition.ALWAYS);
    }

    @Override
    public CompletableFuture<Boolean> expire(Bytes key, Expiry expiry, ExpiryCondition condition) {
        return done(() -> overlay.expire(key, expiry, condition));
    }

    @Deprecated
    @Override
    public CompletableFuture<Boolean> persist(Bytes key) {
        return expire(key, Expiry.never(), ExpiryCondition.IF_ANY);
    }

    @Override
    public CompletableFuture<MultiPutResult> putAll(Map<Bytes, Bytes> entries) {
        return done(() -> {
            entries.forEach((key, value) -> overlay.put(key, value, Expiry.never()));
            return new MultiPutResult(true, entries.size());
        });
    }

    @Override
    public CompletableFuture<Long> deleteAll(Collection<Bytes> keys) {
        return done(() -> keys.stream().filter(overlay::delete).count());
    }

    @Override
    public CompletableFuture<BatchResult> execute(Batch batch) {
        return done(() -> batch.requirements().stream().allMatch(each -> holds(each.key(), each.condition()))
                ? new BatchResult(true, batch.actions().stream().map(this::run).toList())
                : new BatchResult(false, List.of()));
    }

    @Override
    public KeyValueStore blocking() {
        throw unsupported();
    }

    @Override
    public AsyncKeyValueStore withTimeout(Duration timeout) {
        return this;
    }

    @Override
    public CompletableFuture<ScanPage> scan(ScanCursor cursor, int limit) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<Long> size() {
        throw unsupported();
    }

    @Deprecated
    @Override
    public CompletableFuture<Long> sizeOfSlot(int slot) {
        throw unsupported();
    }

    @Deprecated
    @Override
    public CompletableFuture<List<Bytes>> keysOfSlot(int slot, int limit) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<Optional<Bytes>> randomKey() {
        throw unsupported();
    }

    @Override
    public CompletableFuture<@Nullable Void> clear() {
        throw unsupported();
    }
}
