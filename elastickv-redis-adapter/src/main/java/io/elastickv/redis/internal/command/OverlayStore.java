package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.MultiPutResult;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Presents an {@link Overlay} to command handlers as a store. Every returned future is already complete. Operations on
 * the whole store are not supported.
 */
final class OverlayStore implements AsyncKeyValueStore {

    private final Overlay overlay;

    OverlayStore(Overlay overlay) {
        this.overlay = overlay;
    }

    private static <T> CompletableFuture<T> done(Supplier<T> operation) {
        try {
            return CompletableFuture.completedFuture(operation.get());
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private static UnsupportedOperationException wholeStore() {
        return new UnsupportedOperationException("Operations on the whole store are not supported in a transaction");
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> get(Bytes key) {
        return done(() -> overlay.get(key));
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
            overlay.ensureRead(keys, true);
            Map<Bytes, VersionedValue> values = new LinkedHashMap<>();
            keys.forEach(key -> overlay.get(key).ifPresent(value -> values.put(key, value)));
            return new MultiGetResult(values, true);
        });
    }

    @Override
    public CompletableFuture<Long> put(Bytes key, Bytes value) {
        return done(() -> overlay.put(key, value, PutOptions.defaults()).version());
    }

    @Override
    public CompletableFuture<WriteResult> put(Bytes key, Bytes value, PutOptions options) {
        return done(() -> overlay.put(key, value, options));
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsent(Bytes key, Bytes value) {
        PutOptions options = PutOptions.defaults().when(Condition.absent());
        return done(() -> overlay.put(key, value, options).applied());
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> getAndPut(Bytes key, Bytes value) {
        PutOptions options = PutOptions.defaults().returnPrevious();
        return done(() -> overlay.put(key, value, options).previous());
    }

    @Override
    public CompletableFuture<WriteResult> compareAndSet(Bytes key, long expectedVersion, Bytes value) {
        Condition expected = expectedVersion == 0 ? Condition.absent() : Condition.versionIs(expectedVersion);
        return put(key, value, PutOptions.defaults().when(expected).expiry(Expiry.keep()));
    }

    @Override
    public CompletableFuture<WriteResult> compareAndSet(Bytes key, Bytes expectedValue, Bytes value) {
        Condition expected = Condition.valueIs(expectedValue);
        return put(key, value, PutOptions.defaults().when(expected).expiry(Expiry.keep()));
    }

    @Override
    public CompletableFuture<Boolean> delete(Bytes key) {
        return done(() -> overlay.delete(key, Condition.always()).applied());
    }

    @Override
    public CompletableFuture<WriteResult> delete(Bytes key, Condition condition) {
        return done(() -> overlay.delete(key, condition));
    }

    @Override
    public CompletableFuture<Optional<VersionedValue>> getAndDelete(Bytes key) {
        return done(() -> {
            Optional<VersionedValue> found = overlay.get(key);
            overlay.delete(key, Condition.always());
            return found;
        });
    }

    @Override
    public CompletableFuture<Long> increment(Bytes key, long delta) {
        return done(() -> overlay.increment(key, delta));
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
            entries.forEach((key, value) -> overlay.put(key, value, PutOptions.defaults()));
            return new MultiPutResult(true, entries.size());
        });
    }

    @Override
    public CompletableFuture<Long> deleteAll(Collection<Bytes> keys) {
        return done(() -> {
            overlay.ensureRead(keys, false);
            return new LinkedHashSet<>(keys)
                    .stream()
                            .filter(key ->
                                    overlay.delete(key, Condition.always()).applied())
                            .count();
        });
    }

    @Override
    public CompletableFuture<BatchResult> execute(Batch batch) {
        return done(() -> overlay.execute(batch));
    }

    @Override
    public KeyValueStore blocking() {
        throw wholeStore();
    }

    @Override
    public AsyncKeyValueStore withTimeout(Duration timeout) {
        return this;
    }

    @Override
    public CompletableFuture<ScanPage> scan(ScanCursor cursor, int limit) {
        throw wholeStore();
    }

    @Override
    public CompletableFuture<Long> size() {
        throw wholeStore();
    }

    @Deprecated
    @Override
    public CompletableFuture<Long> sizeOfSlot(int slot) {
        throw wholeStore();
    }

    @Deprecated
    @Override
    public CompletableFuture<List<Bytes>> keysOfSlot(int slot, int limit) {
        throw wholeStore();
    }

    @Override
    public CompletableFuture<Optional<Bytes>> randomKey() {
        throw wholeStore();
    }

    @Override
    public CompletableFuture<@Nullable Void> clear() {
        throw wholeStore();
    }
}
