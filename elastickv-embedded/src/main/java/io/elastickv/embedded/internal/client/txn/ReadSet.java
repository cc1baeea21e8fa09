package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.command.TransactionAnswer;
import io.elastickv.embedded.internal.command.TransactionQuery;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What an attempt has read, all as of one moment. After each read it looks at the other keys again: if none has changed
 * since it was read, all had these values in between. For one thread.
 */
final class ReadSet {
    /** @param version of its slot, when it was read */
    private record Read(@Nullable StoredValue value, long version, long unchangedSince) {
        Precondition asCondition() {
            return value == null
                    ? Precondition.ABSENT
                    : new Precondition.Unchanged(value.version(), value.expiresAtMillis());
        }
    }

    /** Locks keys before they are read; gives whether it has. */
    interface Locking {
        CompletableFuture<Boolean> lock(List<Bytes> keys);
    }

    private final Store store;
    private final long deadlineNanos;
    private final @Nullable Locking locking;
    private final Map<Bytes, Read> reads = new LinkedHashMap<>();

    /** @param locking null for none; otherwise writers wait for it, so it must not wait for them */
    ReadSet(Store store, long deadlineNanos, @Nullable Locking locking) {
        this.locking = locking;
        this.store = store;
        this.deadlineNanos = deadlineNanos;
    }

    /** Reads those that it has not; returns whether all are still of one moment. */
    boolean read(Collection<Bytes> keys) {
        List<Bytes> fresh =
                keys.stream().filter(key -> !reads.containsKey(key)).distinct().toList();
        if (fresh.isEmpty()) {
            return true;
        }
        Locking locks = locking;
        if (locks != null && !store.await(false, here -> locks.lock(fresh))) {
            return false;
        }
        Map<Bytes, Read> all = new LinkedHashMap<>(reads);
        all.putAll(observe(fresh, true));
        boolean oneSlot = fresh.stream().map(KeySlot::of).distinct().count() == 1;
        for (Map.Entry<Bytes, Read> again :
                observe((oneSlot ? reads : all).keySet(), false).entrySet()) {
            Read before = Objects.requireNonNull(all.get(again.getKey()));
            if (again.getValue().unchangedSince > before.version
                    || !again.getValue().asCondition().equals(before.asCondition())) {
                return false;
            }
        }
        reads.putAll(all);
        return true;
    }

    private Map<Bytes, Read> observe(Collection<Bytes> keys, boolean withValues) {
        List<TransactionQuery.Observe> queries = new ArrayList<>();
        keys.stream()
                .map(UnsafeBytes::array)
                .collect(Collectors.groupingBy(KeySlot::of))
                .forEach((slot, ofSlot) -> queries.add(
                        new TransactionQuery.Observe(slot, ofSlot, withValues, withValues && locking == null)));
        Iterator<TransactionAnswer.Observed> answers = store.until(deadlineNanos)
                .await(
                        false,
                        here -> Futures.all(queries.stream()
                                .map(query -> here.direct().read(query, TransactionAnswer.Observed.class))))
                .iterator();
        Map<Bytes, Read> seen = new HashMap<>();
        for (TransactionQuery.Observe query : queries) {
            TransactionAnswer.Observed answer = answers.next();
            Iterator<byte[]> asked = query.keys().iterator();
            answer.keys()
                    .forEach(key -> seen.put(
                            UnsafeBytes.wrap(asked.next()),
                            new Read(key.value(), answer.version(), key.unchangedSince())));
        }
        return seen;
    }

    /** Of a key that was read. */
    Optional<VersionedValue> value(Bytes key) {
        return Optional.ofNullable(reads.get(key)).map(Read::value).map(ApiMapping::toApiValue);
    }

    void requireUnchanged(SlotBatches batches) {
        reads.forEach((key, read) -> batches.require(UnsafeBytes.array(key), read.asCondition()));
    }
}
