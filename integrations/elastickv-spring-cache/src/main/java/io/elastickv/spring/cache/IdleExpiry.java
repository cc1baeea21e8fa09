package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Versioned;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Extends the expiry of entries that are read, without a write for each read. Thread-safe.
 *
 * <p>An entry is stored for 10/8 of the time to idle. A node that reads the entry checks the remaining time at most
 * once per 1/8, and extends the expiry if less than 9/8 remains. An entry therefore outlives each read by the time to
 * idle, and is extended at most about eight times in that period. The shard reports the remaining time, so the clock of
 * the reading node does not matter.
 */
final class IdleExpiry {
    private static final int REMEMBERED_KEYS = 4096;
    private static final int CHECKS_IN_FLIGHT = 1024;

    private record Check(String key, long nanos) {}

    private final AsyncKeyValueStore store;
    private final DistributedMap<String, Bytes> map;
    private final Duration lifetime;
    private final Duration step;
    private final boolean hasTimeToLive;
    private final Semaphore inFlight = new Semaphore(CHECKS_IN_FLIGHT);

    /** The recent checks, by the hash code of the key. A collision costs only an additional check. */
    private final AtomicReferenceArray<@Nullable Check> checks = new AtomicReferenceArray<>(REMEMBERED_KEYS);

    IdleExpiry(ElastickvNode node, DistributedMap<String, Bytes> map, Duration timeToIdle, boolean hasTimeToLive) {
        this.store = node.store().async();
        this.map = map;
        this.lifetime = lifetime(timeToIdle);
        this.step = timeToIdle.dividedBy(8);
        this.hasTimeToLive = hasTimeToLive;
    }

    /** Returns how long an entry is stored after a write or an extension. */
    static Duration lifetime(Duration timeToIdle) {
        return timeToIdle.plus(timeToIdle.dividedBy(4));
    }

    /** Extends the expiry of an entry in the background if necessary. The next read repeats a failed attempt. */
    void accessed(String key, Versioned<Bytes> entry) {
        int index = key.hashCode() & (REMEMBERED_KEYS - 1);
        Check last = checks.get(index);
        long now = System.nanoTime();
        boolean recent = last != null
                && last.key.equals(key)
                && Duration.ofNanos(now - last.nanos).compareTo(step) < 0;
        if (recent || !inFlight.tryAcquire()) {
            return;
        }
        checks.set(index, new Check(key, now));
        Bytes at = map.storeKey(key);
        var unused = store.metadata(at)
                .thenCompose(found -> found.flatMap(info -> extension(at, entry, info))
                        .map(batch -> store.execute(batch).thenApply(BatchResult::applied))
                        .orElse(completedFuture(false)))
                .whenComplete((extended, failure) -> {
                    inFlight.release();
                    if (failure != null) {
                        checks.set(index, null);
                    }
                });
    }

    private Optional<Batch> extension(Bytes at, Versioned<Bytes> entry, KeyInfo current) {
        Duration wanted = lifetime;
        if (hasTimeToLive) {
            // An entry without a deadline was written with other settings, and keeps its expiry.
            long deadlineMillis = NullableCodec.deadlineOf(entry.value()).orElse(0);
            Duration left = Duration.ofMillis(deadlineMillis - System.currentTimeMillis());
            wanted = left.compareTo(lifetime) < 0 ? left : lifetime;
        }
        Duration enough = wanted.minus(step);
        if (wanted.toMillis() < 1
                || current.timeToLive()
                        .filter(left -> left.compareTo(enough) >= 0)
                        .isPresent()) {
            return Optional.empty();
        }
        return Optional.of(Batch.builder()
                .require(at, Condition.versionIs(entry.version()))
                .expire(at, wanted)
                .build());
    }
}
