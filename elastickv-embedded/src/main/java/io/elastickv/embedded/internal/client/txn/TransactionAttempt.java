package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.ExpiryChange;
import io.elastickv.embedded.internal.command.Precondition;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** One run of a transaction's body: it reads from the cluster, and keeps its writes. */
final class TransactionAttempt implements Transaction {
    private final ReadSet reads;
    private final Map<Bytes, Command.Step> writes = new LinkedHashMap<>();
    private final Set<Fence> fences = new LinkedHashSet<>();
    private final Map<TransactionalMap<?, ?>, Integer> putsByMap = new HashMap<>();
    private final Set<Bytes> keys = new HashSet<>();
    private long bytes;
    private boolean spoilt;
    private boolean over;

    TransactionAttempt(ReadSet reads) {
        this.reads = reads;
    }

    /** Whether a read has met a conflict: then it does not count what the body made of that. */
    boolean isSpoilt() {
        return spoilt;
    }

    void end() {
        over = true;
    }

    private byte[] use(Bytes key, int valueBytes) {
        if (over) {
            throw new IllegalStateException(
                    "the transaction has ended; use the Transaction object only inside the transaction body");
        }
        bytes += valueBytes + (keys.add(key) ? key.length() : 0);
        checkSize(keys.size(), bytes);
        return ApiMapping.checkKey(key);
    }

    private int writtenBytes(Bytes key) {
        return writes.get(key) instanceof Command.Put put ? put.value().length : 0;
    }

    static void checkSize(int keys, long bytes) {
        if (keys > MAX_KEYS || bytes > MAX_BYTES) {
            throw ApiMapping.invalid(
                    "the transaction uses " + keys + " keys and " + bytes + " bytes, but the limits are " + MAX_KEYS
                            + " keys and " + MAX_BYTES + " bytes; split it into smaller transactions");
        }
    }

    @Override
    public Map<Bytes, Bytes> getAll(Collection<Bytes> asked) {
        asked.forEach(key -> use(key, 0));
        if (spoilt
                || !reads.read(
                        asked.stream().filter(key -> !writes.containsKey(key)).toList())) {
            spoilt = true;
            throw new CancellationException("a key that the transaction read has changed; let this"
                    + " exception propagate so that the transaction is retried");
        }
        Map<Bytes, Bytes> values = new LinkedHashMap<>();
        for (Bytes key : asked) {
            if (writes.get(key) instanceof Command.Put put) {
                values.put(key, UnsafeBytes.wrap(put.value()));
            } else if (!writes.containsKey(key)) {
                reads.value(key).ifPresent(found -> values.put(key, found.value()));
            }
        }
        return values;
    }

    @Override
    public <K, V> Optional<V> get(DistributedMap<K, V> map, K key) {
        Bytes at = map.storeKey(key);
        return get(at).map(value -> TransactionalMap.of(map).decodeValue(at, value));
    }

    @Override
    public void put(Bytes key, Bytes value, Expiry expiry) {
        ExpiryChange change = ApiMapping.toCommand(expiry);
        Command.Step before = writes.get(key);
        if (before != null && expiry instanceof Expiry.Keep) {
            change = before instanceof Command.Put put ? put.expiry() : ExpiryChange.NEVER;
        }
        writes.put(
                key,
                new Command.Put(
                        use(key, value.length() - writtenBytes(key)),
                        UnsafeBytes.array(value),
                        Precondition.ALWAYS,
                        change,
                        false));
    }

    @Override
    public <K, V> void put(DistributedMap<K, V> map, K key, V value) {
        TransactionalMap<K, V> own = TransactionalMap.of(map);
        put(map.storeKey(key), own.encodeValue(value), own.expiryOr(Expiry.never()));
        putsByMap.merge(own, 1, Integer::sum);
    }

    @Override
    public void delete(Bytes key) {
        writes.put(key, new Command.Delete(use(key, -writtenBytes(key)), Precondition.ALWAYS, false));
    }

    @Override
    public void require(Fence fence) {
        use(Bytes.utf8(fence.name()), 0);
        fences.add(fence);
    }

    Set<Bytes> keys() {
        return keys;
    }

    Set<Fence> fences() {
        return fences;
    }

    /** Null if there is nothing to commit. */
    @Nullable
    SlotBatches toBatches() {
        if (writes.isEmpty() && fences.isEmpty()) {
            return null;
        }
        SlotBatches batches = new SlotBatches();
        writes.values().forEach(batches::add);
        reads.requireUnchanged(batches);
        fences.forEach(batches::require);
        return batches;
    }

    /** Waits as other writers of bounded maps do. An interrupt ends only that: the commit stands. */
    void committed(Store store, long deadlineNanos) {
        putsByMap.forEach((map, puts) -> {
            try {
                map.written(store.direct(), puts, deadlineNanos).get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException e) {
                throw new AssertionError("waiting for eviction from a bounded map failed unexpectedly", e);
            }
        });
    }
}
