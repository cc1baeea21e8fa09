package io.elastickv.embedded.internal.map;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.client.call.MultiKeyCalls;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Limits how far reads extend the expiry of an entry in a map with a time to idle (ADR 0091).
 *
 * <p>A deadline is a hidden entry in the map entry's slot. It is valid only while both entries expire at the same time,
 * so an ordinary write invalidates the deadline without touching it.
 */
final class Deadlines {
    /** The deadline of an entry with an explicit expiry, which is never extended. */
    static final Bytes FIXED = Codecs.int64().encode(0L);

    private Deadlines() {}

    static Bytes keyOf(Bytes at) {
        UUID digest = UUID.nameUUIDFromBytes(UnsafeBytes.array(at));
        return HiddenKeys.of(
                HiddenKeys.DEADLINE,
                KeySlot.of(at),
                ByteWriter.encode(
                        out -> out.putLong(digest.getMostSignificantBits()).putLong(digest.getLeastSignificantBits())));
    }

    /** Returns a call that runs a batch, which sets an explicit expiry, and protects that expiry from extensions. */
    static <T> Call<T> fixing(Batch.Builder write, Bytes at, Expiry expiry, Function<WriteResult, T> result) {
        Call<BatchResult> batch = MultiKeyCalls.execute(
                write.put(keyOf(at), FIXED, PutOptions.defaults().expiry(expiry))
                        .build());
        WriteResult refused = new WriteResult(false, 0, Optional.empty());
        return (requests, deadlineNanos, completion) -> batch.start(
                requests,
                deadlineNanos,
                completion.afterStep(done -> completion.success(
                        result.apply(done.applied() ? done.results().get(0) : refused))));
    }

    /** Extends the expiry of an entry that was read, if an extension is due and the entry's deadline allows it. */
    static CompletableFuture<Boolean> extend(AsyncKeyValueStore store, Bytes at, KeyInfo entry, MapPolicy policy) {
        Duration idle = policy.timeToIdle().orElseThrow();
        Duration lifetime = IdleExpiry.lifetime(idle);
        if (entry.expiresAt().isEmpty() || !IdleExpiry.isDue(entry, lifetime, idle)) {
            return CompletableFuture.completedFuture(false);
        }
        long expiresMillis = entry.expiresAt().get().toEpochMilli();
        long nowMillis = expiresMillis - entry.timeToLive().orElseThrow().toMillis();
        // The extension is slightly short, so that a write at the same time gets another expiry than the deadline.
        long wantedMillis = nowMillis + lifetime.toMillis() - idle.toMillis() / 64 - 1;
        Bytes key = keyOf(at);
        return store.get(key).thenCompose(found -> {
            // Before the first extension, the expiry still shows when the entry was written.
            Optional<Long> deadline = found.filter(stored -> stored.expiresAt().equals(entry.expiresAt()))
                    .map(stored -> Codecs.int64().decode(stored.value()))
                    .or(() -> policy.timeToLive().map(live -> expiresMillis - lifetime.toMillis() + live.toMillis()));
            long endMillis = Math.min(wantedMillis, deadline.orElse(Long.MAX_VALUE));
            if (endMillis <= expiresMillis) {
                return CompletableFuture.completedFuture(false);
            }
            Expiry end = Expiry.at(Instant.ofEpochMilli(endMillis));
            Batch.Builder batch =
                    Batch.builder().require(at, Condition.unchanged(entry)).expire(at, end);
            deadline.ifPresent(millis -> batch.put(
                    key, Codecs.int64().encode(millis), PutOptions.defaults().expiry(end)));
            return store.execute(batch.build())
                    .thenApply(BatchResult::applied)
                    .exceptionallyCompose(failure -> deadline.isPresent() && FullNode.isRefusal(Futures.cause(failure))
                            ? extendFromReserve(store, at, entry, end, deadline.get())
                            : CompletableFuture.failedFuture(failure));
        });
    }

    /** Extends an expiry although a node is full. Only a transaction can store the deadline in the node's reserve. */
    private static CompletableFuture<Boolean> extendFromReserve(
            AsyncKeyValueStore store, Bytes at, KeyInfo entry, Expiry end, long deadlineMillis) {
        return store.transact(List.of(keyOf(at)), transaction -> {
            if (!transaction.metadata(at).map(Condition::unchanged).equals(Optional.of(Condition.unchanged(entry)))) {
                return false;
            }
            FullNode.allowReserve(transaction);
            transaction.put(keyOf(at), Codecs.int64().encode(deadlineMillis), end);
            return transaction.expire(at, end);
        });
    }
}
