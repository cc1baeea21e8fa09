package io.elastickv.embedded.internal.shared;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyInfo;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Extends the expiry of entries that are read, without a write for each read. Thread-safe.
 *
 * <p>The expiry is extended in steps of one eighth of the time to idle. For example, assume a time to idle of 8
 * minutes:
 *
 * <ul>
 *   <li>A write or an extension stores the entry for 10 minutes (10/8).
 *   <li>When a node reads an entry, the node checks how soon the entry expires. Each node checks an entry at most once
 *       per minute, which is one eighth of the 8-minute time to idle.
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
public final class IdleExpiry {
    private static final int REMEMBERED_KEYS = 4096;
    private static final int CHECKS_IN_FLIGHT = 256;
    private static final int WAITING_CHECKS = 32_768;

    private record Check(Bytes key, long nanos) {}

    private final AsyncKeyValueStore store;
    private final LongSupplier nanos;
    private final Function<Bytes, Duration> knownTimeToLive;
    private final Semaphore inFlight = new Semaphore(CHECKS_IN_FLIGHT);
    private final Queue<Bytes> waiting = new LinkedBlockingQueue<>(WAITING_CHECKS);

    /** The latest extension of each waiting key, so that a key waits only once. */
    private final Map<Bytes, Function<KeyInfo, CompletableFuture<Boolean>>> extensions = new ConcurrentHashMap<>();

    private final AtomicInteger startRequests = new AtomicInteger();

    /**
     * Remembers when the expiry of each key was last checked. The array is indexed by the key's hash code. A collision
     * is harmless and only causes an additional check.
     */
    private final AtomicReferenceArray<@Nullable Check> checks = new AtomicReferenceArray<>(REMEMBERED_KEYS);

    public IdleExpiry(ElastickvNode node) {
        this(
                node.store().async(),
                System::nanoTime,
                key -> NodeInternals.find(node)
                        .map(internals -> internals.timeToLiveUnderLease(key))
                        .orElse(Duration.ZERO));
    }

    /** Creates an instance whose {@code knownTimeToLive} works like {@link NodeInternals#timeToLiveUnderLease}. */
    public IdleExpiry(AsyncKeyValueStore store, LongSupplier nanos, Function<Bytes, Duration> knownTimeToLive) {
        this.store = store;
        this.nanos = nanos;
        this.knownTimeToLive = knownTimeToLive;
    }

    /** Returns how long an entry is stored after a write or an extension. */
    public static Duration lifetime(Duration timeToIdle) {
        return timeToIdle.plus(timeToIdle.dividedBy(4));
    }

    /** Returns whether an entry expires more than one step sooner than wanted, or has no expiry. */
    public static boolean isDue(KeyInfo entry, Duration wanted, Duration timeToIdle) {
        Duration enough = wanted.minus(timeToIdle.dividedBy(8));
        return entry.timeToLive().filter(left -> left.compareTo(enough) >= 0).isEmpty();
    }

    /** Extends the expiry of one version of an entry if necessary, to at most the time that {@code limit} supplies. */
    public void accessed(Bytes key, Duration timeToIdle, long version, Supplier<Duration> limit) {
        accessed(key, timeToIdle, current -> {
            Duration wanted = Collections.min(List.of(limit.get(), lifetime(timeToIdle)));
            return wanted.toMillis() < 1 || !isDue(current, wanted, timeToIdle)
                    ? CompletableFuture.completedFuture(false)
                    : store.execute(Batch.builder()
                                    .require(key, Condition.versionIs(version))
                                    .expire(key, wanted)
                                    .build())
                            .thenApply(BatchResult::applied);
        });
    }

    /**
     * Passes the metadata of an entry to {@code extension} in the background, unless the entry was checked recently. If
     * the extension fails, the next read of the entry tries again.
     */
    public void accessed(Bytes key, Duration timeToIdle, Function<KeyInfo, CompletableFuture<Boolean>> extension) {
        int index = indexOf(key);
        Check last = checks.get(index);
        long now = nanos.getAsLong();
        if (last != null && last.key.equals(key) && now - last.nanos < TimeUnit.NANOSECONDS.convert(timeToIdle) / 8) {
            return;
        }
        checks.set(index, new Check(key, now));
        // Reads under a lease are faster than background checks, and would crowd the due entries out of the queue.
        long idleMillis = TimeUnit.MILLISECONDS.convert(timeToIdle);
        if (knownTimeToLive.apply(key).toMillis() - idleMillis > idleMillis / 8) {
            return;
        }
        if (extensions.put(key, extension) == null && !waiting.offer(key)) {
            extensions.remove(key);
            checks.set(index, null);
        }
        startChecks();
    }

    /** Returns whether so many checks are waiting that readers should slow down. */
    public boolean isBehind() {
        return waiting.size() > WAITING_CHECKS / 2;
    }

    private static int indexOf(Bytes key) {
        return key.hashCode() & (REMEMBERED_KEYS - 1);
    }

    private void check(Bytes key) {
        var extension = Objects.requireNonNull(extensions.remove(key));
        var unused = store.metadata(key)
                .thenCompose(found -> found.map(extension).orElse(CompletableFuture.completedFuture(false)))
                .whenComplete((extended, failure) -> {
                    inFlight.release();
                    if (failure != null) {
                        checks.set(indexOf(key), null);
                    }
                    startChecks();
                });
    }

    /** Starts waiting checks on one thread at a time, so that checks that end at once cause no recursion. */
    private void startChecks() {
        if (startRequests.getAndIncrement() == 0) {
            do {
                while (!waiting.isEmpty() && inFlight.tryAcquire()) {
                    check(waiting.remove());
                }
            } while (startRequests.decrementAndGet() > 0);
        }
    }
}
