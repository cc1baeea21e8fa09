package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a transaction on the keys of one slot, using only store methods that every release has had. The
 * attempt fetches the keys, runs the transaction's body on the fetched state, and commits the writes in one
 * {@link Batch}. The batch requires that the keys that the body has read are unchanged.
 *
 * <p>Reads do not see the transaction's own writes. The Redis commands do not need that, because they keep their
 * changes in memory and write them only after the last read. This class is not thread-safe.
 */
final class BatchTransaction implements Transaction {

    private static final int FAN_OUT = 64;

    /** Stops a body that needs a value that has not been fetched. The body runs again after the fetch. */
    private static final class NotFetched extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final transient Bytes key;

        NotFetched(Bytes key) {
            super(null, null, false, false);
            this.key = key;
        }
    }

    private final AsyncKeyValueStore store;
    private final Map<Bytes, Optional<KeyInfo>> infos = new LinkedHashMap<>();
    private final Map<Bytes, Bytes> values = new HashMap<>();

    /** The store's time, which is known only if a fetched key has an expiry. */
    private @Nullable Instant storeTime;

    // The remaining fields belong to the current run of the body.
    private final Set<Bytes> read = new LinkedHashSet<>();
    private Batch.Builder batch = Batch.builder();
    private boolean wrote;

    BatchTransaction(AsyncKeyValueStore store) {
        this.store = store;
    }

    /** Runs the body and commits. The result is empty if a key changed in between, so that nothing was written. */
    <T> CompletableFuture<Optional<T>> attempt(List<Bytes> keys, Function<Transaction, T> body) {
        return fetchMetadata(keys).thenCompose(fetched -> run(body));
    }

    private CompletableFuture<?> fetchMetadata(List<Bytes> keys) {
        List<Bytes> part = keys.subList(0, Math.min(FAN_OUT, keys.size()));
        List<CompletableFuture<Optional<KeyInfo>>> reads =
                part.stream().map(store::metadata).toList();
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenCompose(done -> {
                    for (int i = 0; i < part.size(); i++) {
                        Optional<KeyInfo> info = reads.get(i).join();
                        infos.put(part.get(i), info);
                        info.ifPresent(this::noteStoreTime);
                    }
                    return part.size() == keys.size()
                            ? CompletableFuture.completedFuture(null)
                            : fetchMetadata(keys.subList(part.size(), keys.size()));
                });
    }

    private void noteStoreTime(KeyInfo info) {
        if (info.expiresAt().isPresent() && info.timeToLive().isPresent()) {
            storeTime = info.expiresAt().get().minus(info.timeToLive().get());
        }
    }

    /** Fetches one value, together with as many other values as fit a moderately sized request. */
    private CompletableFuture<?> fetchValues(Bytes needed) {
        List<Bytes> keys = new ArrayList<>(List.of(needed));
        long bytes = 0;
        for (Map.Entry<Bytes, Optional<KeyInfo>> entry : infos.entrySet()) {
            Bytes key = entry.getKey();
            int length = entry.getValue().map(KeyInfo::valueLength).orElse(-1);
            if (length >= 0 && bytes + length <= MAX_BYTES && !values.containsKey(key) && !key.equals(needed)) {
                keys.add(key);
                bytes += length;
            }
        }
        return store.getAll(keys).thenAccept(result -> {
            for (Bytes key : keys) {
                Optional<VersionedValue> found =
                        Optional.ofNullable(result.values().get(key));
                infos.put(key, found.map(this::infoOf));
                found.ifPresent(entry -> values.put(key, entry.value()));
            }
        });
    }

    private KeyInfo infoOf(VersionedValue entry) {
        Instant now = storeTime;
        Optional<Duration> timeToLive =
                now == null ? Optional.empty() : entry.expiresAt().map(end -> Duration.between(now, end));
        return new KeyInfo(entry.version(), entry.value().length(), entry.expiresAt(), timeToLive);
    }

    private <T> CompletableFuture<Optional<T>> run(Function<Transaction, T> body) {
        read.clear();
        batch = Batch.builder();
        wrote = false;
        T result;
        try {
            result = body.apply(this);
        } catch (NotFetched missing) {
            return fetchValues(missing.key).thenCompose(fetched -> run(body));
        }
        if (!wrote && read.size() <= 1) {
            return CompletableFuture.completedFuture(Optional.of(result)); // A read of one key is atomic by itself.
        }
        for (Bytes key : read) {
            Optional<KeyInfo> info = Objects.requireNonNull(infos.get(key));
            batch.require(key, info.map(Condition::unchanged).orElse(Condition.absent()));
        }
        return store.execute(batch.build())
                .thenApply(BatchResult::applied)
                .thenApply(applied -> applied ? Optional.of(result) : Optional.empty());
    }

    @Override
    public Optional<KeyInfo> metadata(Bytes key) {
        if (!infos.containsKey(key)) {
            throw new NotFetched(key);
        }
        read.add(key);
        return infos.get(key);
    }

    @Override
    public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
        Map<Bytes, Bytes> found = new LinkedHashMap<>();
        for (Bytes key : keys) {
            if (metadata(key).isPresent()) {
                Bytes value = values.get(key);
                if (value == null) {
                    throw new NotFetched(key);
                }
                found.put(key, value);
            }
        }
        return found;
    }

    @Override
    public boolean expire(Bytes key, Expiry expiry) {
        wrote = true;
        batch.expire(key, expiry);
        return metadata(key).isPresent();
    }

    @Override
    public void put(Bytes key, Bytes value, Expiry expiry) {
        wrote = true;
        batch.put(key, value, PutOptions.defaults().expiry(expiry));
    }

    @Override
    public <K, V> void put(DistributedMap<K, V> map, K key, V value) {
        throw new UnsupportedOperationException("Redis commands do not use maps");
    }

    @Override
    public void delete(Bytes key) {
        wrote = true;
        batch.delete(key);
    }

    @Override
    public <K, V> Optional<V> get(DistributedMap<K, V> map, K key) {
        throw new UnsupportedOperationException("Redis commands do not use maps");
    }

    @Override
    public void require(Fence fence) {
        throw new UnsupportedOperationException("Redis commands do not use fences");
    }
}
