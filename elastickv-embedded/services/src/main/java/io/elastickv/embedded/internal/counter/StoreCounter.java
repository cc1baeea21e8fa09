package io.elastickv.embedded.internal.counter;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Futures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A counter in one key of the store. Every operation is one command, and keeps the key's expiry. */
public record StoreCounter(KeyValueStore store, Bytes storeKey) implements DistributedCounter {
    static final Codec<Long> NUMBERS = Codecs.int64();
    private static final PutOptions KEEP_EXPIRY = PutOptions.defaults().expiry(Expiry.keep());

    public static DistributedCounter named(KeyValueStore store, String name) {
        ApiMapping.checkName(name);
        return new StoreCounter(store, Bytes.utf8("counter:" + name));
    }

    /** Starts a batch whose first step stores 0 if the key does not exist. */
    static Batch.Builder creating(Bytes key) {
        return Batch.builder()
                .put(key, NUMBERS.encode(0L), PutOptions.defaults().when(Condition.absent()));
    }

    @Override
    public long get() {
        return decode(store.get(storeKey));
    }

    @Override
    public void set(long value) {
        store.put(storeKey, NUMBERS.encode(value), KEEP_EXPIRY);
    }

    @Override
    public long getAndSet(long value) {
        return decode(store.put(storeKey, NUMBERS.encode(value), KEEP_EXPIRY.returnPrevious())
                .previous());
    }

    @Override
    public boolean compareAndSet(long expected, long value) {
        return lastApplied(store.execute(replacing(expected, value)));
    }

    private Batch replacing(long expected, long value) {
        Batch.Builder batch = expected == 0 ? creating(storeKey) : Batch.builder();
        batch.put(storeKey, NUMBERS.encode(value), KEEP_EXPIRY.when(Condition.valueIs(NUMBERS.encode(expected))));
        return batch.build();
    }

    private static boolean lastApplied(BatchResult batch) {
        List<WriteResult> results = batch.results();
        return results.get(results.size() - 1).applied();
    }

    @Override
    public long addAndGet(long delta) {
        try {
            return store.increment(storeKey, delta);
        } catch (InvalidRequestException e) {
            throw unchanged(e);
        }
    }

    private InvalidRequestException unchanged(InvalidRequestException refusal) {
        return new InvalidRequestException(refusal.reason(), this + " is unchanged: " + refusal.getMessage());
    }

    private long decode(Optional<VersionedValue> stored) {
        return stored.isEmpty() ? 0 : Decoding.decode(NUMBERS, stored.get().value(), this::toString);
    }

    @Override
    public String toString() {
        return storeKey.toUtf8();
    }

    @Override
    public Async async() {
        return new AsyncView();
    }

    private final class AsyncView implements Async {
        @Override
        public CompletableFuture<Long> get() {
            return store.async().get(storeKey).thenApply(StoreCounter.this::decode);
        }

        @Override
        public CompletableFuture<Void> set(long value) {
            return store.async()
                    .put(storeKey, NUMBERS.encode(value), KEEP_EXPIRY)
                    .thenRun(() -> {});
        }

        @Override
        public CompletableFuture<Long> getAndSet(long value) {
            return store.async()
                    .put(storeKey, NUMBERS.encode(value), KEEP_EXPIRY.returnPrevious())
                    .thenApply(result -> decode(result.previous()));
        }

        @Override
        public CompletableFuture<Boolean> compareAndSet(long expected, long value) {
            return store.async().execute(replacing(expected, value)).thenApply(StoreCounter::lastApplied);
        }

        @Override
        public CompletableFuture<Long> addAndGet(long delta) {
            return store.async()
                    .increment(storeKey, delta)
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                            Futures.cause(failure) instanceof InvalidRequestException refusal
                                    ? unchanged(refusal)
                                    : failure));
        }
    }
}
