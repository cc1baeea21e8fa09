package io.elastickv.embedded.internal.shared;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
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
 * <p>The check normally runs after the read has returned. If the entry could expire before its check, the reader must
 * wait for the future that {@code accessed} returns. That future never fails. Its result is true if the entry may have
 * expired meanwhile, in which case the reader reads the entry once more.
 *
 * <p>A wrong clock on the reading node does not disturb the time to idle, because the shard that stores the entry
 * reports how much time is left.
 */
public final class IdleExpiry {
    /** The result for a reader that need not wait. */
    public static final CompletableFuture<Boolean> SAFE = CompletableFuture.completedFuture(false);

    private static final int REMEMBERED_KEYS = 4096;
    private static final long MAX_MARGIN_MILLIS = 5_000;
    private static final long CLOCK_ERROR_MILLIS = 20;
    private static final long CACHE_WAIT_NANOS = 2_000_000_000L;

    private record Check(Bytes key, Duration timeToIdle, long nanos, CompletableFuture<Boolean> tried) {}

    private final AsyncKeyValueStore store;
    private final ExpiryChecks queue;
    private final Function<Bytes, Duration> knownTimeToLive;

    /**
     * Remembers when the expiry of each key was last checked. The array is indexed by the key's hash code. A collision
     * is harmless and only causes an additional check.
     */
    private final AtomicReferenceArray<@Nullable Check> checks = new AtomicReferenceArray<>(REMEMBERED_KEYS);

    public IdleExpiry(ElastickvNode node) {
        this(
                NodeInternals.find(node)
                        .map(NodeInternals::directStore)
                        .orElseGet(() -> node.store().async()),
                NodeInternals.find(node).flatMap(NodeInternals::expiryChecks).orElseGet(IdleExpiry::queueWithoutTimer),
                key -> NodeInternals.find(node)
                        .map(internals -> internals.timeToLiveUnderLease(key))
                        .orElse(Duration.ZERO));
    }

    /** Creates an instance whose {@code knownTimeToLive} works like {@link NodeInternals#timeToLiveUnderLease}. */
    public IdleExpiry(AsyncKeyValueStore store, ExpiryChecks queue, Function<Bytes, Duration> knownTimeToLive) {
        this.store = store;
        this.queue = queue;
        this.knownTimeToLive = knownTimeToLive;
    }

    private static ExpiryChecks queueWithoutTimer() {
        return new ExpiryChecks(new ExpiryChecks.Host(
                System::nanoTime, System::currentTimeMillis, (nanos, task) -> () -> {}, Runnable::run, () -> true));
    }

    /** Returns how long before an entry's expiry the readers begin to wait for the extension. */
    public static long marginMillis(Duration timeToIdle) {
        return Math.min(MAX_MARGIN_MILLIS, TimeUnit.MILLISECONDS.convert(timeToIdle) / 2);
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

    /**
     * Extends the expiry of a cache's entry if necessary, to at most the time that {@code limit} supplies. The future
     * completes within two seconds, on a thread that must not run the application's code. See {@link #callbacks}.
     */
    public CompletableFuture<Boolean> accessed(
            Bytes key, Duration timeToIdle, Versioned<?> entry, Supplier<Duration> limit) {
        return within(
                CACHE_WAIT_NANOS,
                accessed(key, timeToIdle, entry.expiresAt(), extension(key, timeToIdle, entry.version(), limit)));
    }

    private Function<KeyInfo, CompletableFuture<Boolean>> extension(
            Bytes key, Duration timeToIdle, long version, Supplier<Duration> limit) {
        return current -> {
            Duration wanted = Collections.min(List.of(limit.get(), lifetime(timeToIdle)));
            return wanted.toMillis() < 1 || !isDue(current, wanted, timeToIdle)
                    ? CompletableFuture.completedFuture(false)
                    : store.execute(Batch.builder()
                                    .require(key, Condition.versionIs(version))
                                    .expire(key, wanted)
                                    .build())
                            .thenApply(BatchResult::applied);
        };
    }

    /**
     * Passes the metadata of an entry to {@code extension} in the background, unless the entry was checked recently.
     *
     * @param expiresAt the expiry that the reader has seen. If it is empty, the reader need not wait.
     * @throws io.elastickv.api.OverloadedException if the node has no memory for the check
     */
    public CompletableFuture<Boolean> accessed(
            Bytes key,
            Duration timeToIdle,
            Optional<Instant> expiresAt,
            Function<KeyInfo, CompletableFuture<Boolean>> extension) {
        Check last = checks.get(indexOf(key));
        long now = queue.host.nanos().getAsLong();
        if (last == null
                || !last.key.equals(key)
                || !last.timeToIdle.equals(timeToIdle)
                || now - last.nanos >= TimeUnit.NANOSECONDS.convert(timeToIdle) / 8) {
            long idleMillis = TimeUnit.MILLISECONDS.convert(timeToIdle);
            // Reads under a lease are faster than background checks, and would fill the queue.
            CompletableFuture<Boolean> tried = knownTimeToLive.apply(key).toMillis() - idleMillis > idleMillis / 8
                    ? SAFE
                    : queue.submit(
                            this,
                            key,
                            expiresAt.map(Instant::toEpochMilli).orElseGet(this::wallMillis),
                            wallMillis() + idleMillis,
                            () -> check(key, extension));
            last = new Check(key, timeToIdle, now, tried);
            checks.set(indexOf(key), last);
        } else if (last.tried.isDone()) {
            return SAFE;
        }
        return expiresAt.isEmpty() ? SAFE : waitIfLate(last.tried, expiresAt.get(), marginMillis(timeToIdle));
    }

    /** Like {@code accessed}, for an entry whose time to idle {@code check} has yet to find out. */
    public CompletableFuture<Boolean> accessedEarly(
            Bytes key, Instant expiresAt, Supplier<CompletableFuture<Boolean>> check) {
        long expiresMillis = expiresAt.toEpochMilli();
        return waitIfLate(queue.submit(this, key, expiresMillis, expiresMillis, check), expiresAt, MAX_MARGIN_MILLIS);
    }

    /** Passes the metadata of an entry to {@code extension}, if the entry exists. */
    public CompletableFuture<Boolean> check(Bytes key, Function<KeyInfo, CompletableFuture<Boolean>> extension) {
        return store.metadata(key).thenCompose(found -> found.map(extension).orElse(SAFE));
    }

    /** Makes the next read of a key check the expiry, so that the entry is safe for an eighth longer than necessary. */
    public void forgetCheck(Bytes key) {
        checks.set(indexOf(key), null);
    }

    /** Limits a reader's wait, to five seconds at most. The check continues in the background when the time is over. */
    public CompletableFuture<Boolean> within(long nanos, CompletableFuture<Boolean> wait) {
        if (!wait.isDone()) {
            long limitNanos = Math.min(nanos, TimeUnit.MILLISECONDS.toNanos(MAX_MARGIN_MILLIS));
            var _ = wait.thenRun(queue.host.timer().after(Math.max(0, limitNanos), () -> wait.complete(false)));
        }
        return wait;
    }

    /** Returns the executor on which an asynchronous reader continues after a wait. */
    public Executor callbacks() {
        return queue.host.callbacks();
    }

    /** Returns the time of the clock to which expiries refer. */
    public long wallMillis() {
        return queue.host.wallMillis().getAsLong();
    }

    private CompletableFuture<Boolean> waitIfLate(
            CompletableFuture<Boolean> tried, Instant expiresAt, long marginMillis) {
        long expiresMillis = expiresAt.toEpochMilli();
        return tried.isDone() || queue.lagsBehind(expiresMillis - wallMillis() - marginMillis)
                ? tried.thenApply(done -> wallMillis() >= expiresMillis - CLOCK_ERROR_MILLIS)
                : SAFE;
    }

    private static int indexOf(Bytes key) {
        return key.hashCode() & (REMEMBERED_KEYS - 1);
    }
}
