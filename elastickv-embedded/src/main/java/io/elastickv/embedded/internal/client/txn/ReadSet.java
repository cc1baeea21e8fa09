package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.command.TransactionAnswer;
import io.elastickv.embedded.internal.command.TransactionQuery;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The stored values that an attempt has read. All of them belong to one consistent snapshot: after each read, the
 * earlier keys are checked again. Only one thread at a time may use an instance.
 */
final class ReadSet {
    /** @param version of its slot, when it was read */
    private record Read(@Nullable StoredValue value, long version, long unchangedSince) {
        boolean isConfirmedBy(Read later) {
            return later.unchangedSince <= version && later.asCondition().equals(asCondition());
        }

        Precondition asCondition() {
            return value == null
                    ? Precondition.ABSENT
                    : new Precondition.Unchanged(value.version(), value.expiresAtMillis());
        }
    }

    private final Map<Bytes, Read> reads = new LinkedHashMap<>();

    static boolean areInOneSlot(Collection<Bytes> keys) {
        return keys.stream().mapToInt(KeySlot::of).distinct().count() == 1;
    }

    boolean contains(Bytes key) {
        return reads.containsKey(key);
    }

    /** Returns the value of a key that was read, or null if the key does not exist. */
    @Nullable
    StoredValue value(Bytes key) {
        return Objects.requireNonNull(reads.get(key)).value;
    }

    /** Reads keys that were not read before. The result is false if the reads are no longer a consistent snapshot. */
    CompletableFuture<Boolean> read(Store store, Collection<Bytes> keys) {
        boolean oneSlot = areInOneSlot(keys);
        if (oneSlot && reads.isEmpty() && !store.isActive(ClusterVersion.SECOND)) {
            return readPlainly(store, keys, ReadConsistency.linearizable());
        }
        long deadlineNanos = store.deadlineNanos();
        return observe(store, keys, true).thenCompose(fresh -> {
            Map<Bytes, Read> toCheck = new LinkedHashMap<>(reads);
            if (!oneSlot) {
                toCheck.putAll(fresh);
            }
            return observe(store.until(deadlineNanos), toCheck.keySet(), false).thenApply(again -> {
                reads.putAll(fresh);
                return toCheck.entrySet().stream()
                        .allMatch(before ->
                                before.getValue().isConfirmedBy(Objects.requireNonNull(again.get(before.getKey()))));
            });
        });
    }

    /** Makes the first read, for keys of one slot, from a replica that may be behind. The commit validates the read. */
    CompletableFuture<Boolean> readUnconfirmed(Store store, Collection<Bytes> keys) {
        return readPlainly(store, keys, ReadConsistency.local());
    }

    private CompletableFuture<Boolean> readPlainly(Store store, Collection<Bytes> keys, ReadConsistency consistency) {
        List<byte[]> arrays = keys.stream().map(UnsafeBytes::array).toList();
        return store.readKeys(KeySlot.of(arrays.get(0)), arrays, consistency).thenApply(found -> {
            int index = 0;
            for (Bytes key : keys) {
                StoredValue value = found.values().get(index++);
                long version = value == null ? 0 : value.version();
                reads.put(key, new Read(value, version, version));
            }
            return true;
        });
    }

    private static CompletableFuture<Map<Bytes, Read>> observe(
            Store store, Collection<Bytes> keys, boolean withValues) {
        List<TransactionQuery.Observe> queries = new ArrayList<>();
        keys.stream()
                .map(UnsafeBytes::array)
                .collect(Collectors.groupingBy(KeySlot::of))
                .forEach((slot, ofSlot) -> queries.add(new TransactionQuery.Observe(slot, ofSlot, withValues, false)));
        return Futures.all(queries.stream().map(query -> store.read(query, TransactionAnswer.Observed.class)))
                .thenApply(answers -> {
                    Map<Bytes, Read> seen = new HashMap<>();
                    for (int i = 0; i < queries.size(); i++) {
                        TransactionAnswer.Observed answer = answers.get(i);
                        Iterator<byte[]> asked = queries.get(i).keys().iterator();
                        answer.keys()
                                .forEach(key -> seen.put(
                                        UnsafeBytes.wrap(asked.next()),
                                        new Read(key.value(), answer.version(), key.unchangedSince())));
                    }
                    return seen;
                });
    }

    /** Adds the conditions that the given keys, which were read, have not changed. */
    void requireUnchanged(Store store, Collection<Bytes> keys, SlotBatches batches) {
        boolean firstVersion = !store.isActive(ClusterVersion.SECOND);
        for (Bytes key : keys) {
            Read read = Objects.requireNonNull(reads.get(key));
            batches.require(
                    UnsafeBytes.array(key),
                    firstVersion && read.value != null
                            ? new Precondition.VersionIs(read.value.version())
                            : read.asCondition());
        }
    }
}
