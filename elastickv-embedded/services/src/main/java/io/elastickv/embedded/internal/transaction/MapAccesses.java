package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Futures;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies the expiry and size limits of maps to one run of a transaction's code. Not thread-safe. */
final class MapAccesses {
    private final DraftTransaction transaction;
    private final Map<TransactionalMap<?, ?>, Integer> putsByMap = new LinkedHashMap<>();
    private final Map<String, TransactionalMap<Bytes, Bytes>> foundMaps = new HashMap<>();
    private final Map<Bytes, CompletableFuture<Boolean>> extensions = new LinkedHashMap<>();
    private TransactionalMap.Finder finder = key -> null;

    MapAccesses(DraftTransaction transaction) {
        this.transaction = transaction;
    }

    void findWith(TransactionalMap.Finder maps) {
        finder = maps;
    }

    private @Nullable TransactionalMap<Bytes, Bytes> mapOf(Bytes key) {
        TransactionalMap<Bytes, Bytes> map = finder.mapOf(key);
        return map == null ? null : foundMaps.computeIfAbsent(map.name(), name -> map);
    }

    void read(Bytes key) {
        TransactionalMap<Bytes, Bytes> map = mapOf(key);
        if (map != null) {
            read(map, key);
        }
    }

    void read(TransactionalMap<?, ?> map, Bytes key) {
        CompletableFuture<Boolean> extension = map.recordRead(key, transaction.storedExpiry(key));
        if (extension.getNow(true)) {
            extensions.put(key, extension);
        }
    }

    /** Writes a key of the store. A policy replaces {@code expiry} unless the expiry is {@code explicit}. */
    void put(Bytes key, Bytes value, Expiry expiry, boolean explicit) {
        TransactionalMap<Bytes, Bytes> map = mapOf(key);
        if (map == null) {
            transaction.putRaw(key, value, expiry);
        } else {
            TransactionalMap.of(explicit ? map.withExpiry(expiry) : map)
                    .putIn(transaction, key, value, expiry, transaction.deadlineNanos());
            putsByMap.merge(map, 1, Integer::sum);
        }
    }

    <K, V> void put(TransactionalMap<K, V> map, K key, V value) {
        map.putIn(transaction, map.storeKey(key), value, Expiry.never(), transaction.deadlineNanos());
        putsByMap.merge(map, 1, Integer::sum);
    }

    void expiryChanged(Bytes key, Expiry expiry) {
        TransactionalMap<Bytes, Bytes> map = mapOf(key);
        if (map != null) {
            map.fixExpiryIn(transaction, key, expiry, transaction.deadlineNanos());
        }
    }

    /**
     * Waits for the urgent extensions, so that the caller gets no result that is based on an entry that has expired.
     */
    void beforeCommit(TransactionAttempt attempt) {
        extensions.keySet().removeIf(transaction::hasWritten);
        // The attempt's own locks would block an extension.
        if (!extensions.isEmpty() && !attempt.isLocking()) {
            attempt.repeatIf(
                    Futures.all(extensions.values().stream()).thenApply(expired -> expired.contains(true)),
                    transaction.deadlineNanos());
            extensions.clear();
        }
    }

    void discardWrites() {
        putsByMap.clear();
    }

    /** Waits until eviction has made room in the size-limited maps, and until the remaining extensions have ended. */
    CompletableFuture<?> afterCommit(Store store) {
        long deadlineNanos = transaction.deadlineNanos();
        return Futures.all(Stream.concat(
                putsByMap.entrySet().stream().map(puts -> puts.getKey().written(store, puts.getValue(), deadlineNanos)),
                extensions.values().stream()
                        .map(extension -> Timeouts.succeedsWithin(
                                store, Math.max(0, deadlineNanos - store.nanoTime()) / 2, extension))));
    }
}
