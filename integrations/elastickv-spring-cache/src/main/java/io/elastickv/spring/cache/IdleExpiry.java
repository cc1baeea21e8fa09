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
 * <p>The expiry is extended in steps of one eighth of the time to idle. For example, assume a time to idle of 8
 * minutes:
 *
 * <ul>
 *   <li>A write or an extension stores the entry for 10 minutes (10/8).
 *   <li>When a node reads a cache entry, the node checks how soon the entry expires. Each node checks an entry at most
 *       once per minute, which is one eighth of the 8-minute time to idle.
 *   <li>If less than 9 minutes (9/8) remain, the node extends the expiry.
 * </ul>
 *
 * <p>An entry survives for the full time to idle after every read, even if the read does not extend the expiry. With a
 * time to idle of 8 minutes, a node that is reading an entry makes sure once per minute that at least 9 minutes remain.
 * Any other read on that node comes at most 1 minute later, so at least 8 minutes still remain.
 *
 * <p>Even a constantly read entry causes only about eight writes per time-to-idle period. After each extension of the
 * expiry, an eighth of that period must pass before the next extension is due.
 *
 * <p>A wrong clock on the reading node does not disturb the time to idle, because the shard that stores the entry
 * reports how much time is left.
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

    /**
     * Remembers when the expiry of each key was last checked. The array is indexed by the key's hash code. A collision
     * is harmless and only causes an additional check.
     */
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

    /**
     * Extends the expiry of an entry in the background if the expiry is getting close. If the extension fails, the next
     * read of the entry tries again.
     */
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
            // The stored value normally contains the end of its time to live. If that deadline is missing, the entry
            // was written with other cache settings, and the entry's expiry is left unchanged.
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
