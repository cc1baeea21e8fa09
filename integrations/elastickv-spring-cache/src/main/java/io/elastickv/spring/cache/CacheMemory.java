package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.shared.JdkTimer;
import io.elastickv.spring.cache.NodeCapacities.Usage;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Keeps each cache within its size limit in bytes, and prevents the caches from filling a node's memory (ADR 0037).
 * Thread-safe.
 *
 * <p>A background check measures the nodes and the caches, and evicts entries if necessary. The check then grants a
 * <em>credit</em>: the number of bytes that this manager's caches may write before the next measurement. The next check
 * starts when half of the credit is spent, or after five seconds.
 *
 * <p>Once writers have used up the bytes that the last memory check allowed, they wait for the next check. A burst of
 * writes therefore cannot fill a node unnoticed.
 *
 * <p>Writes that are in flight while memory use is being measured may be missing from the measurement. Their bytes
 * therefore count against the next allowance. For example, if a measurement allows the caches to write 10 MB more, and
 * 2 MB were in flight, only 8 MB remain for new writes.
 */
final class CacheMemory {
    /** The share of the fullest node's capacity at which caches shrink. */
    private static final double SHRINK_AT = 0.7;

    /** Puts are skipped once the fullest node has used this share of its capacity. */
    private static final double SKIP_AT = 0.8;

    /**
     * If all caches together use less than this share of a node's capacity, shrinking the caches would not help the
     * node.
     */
    private static final double NEGLIGIBLE = 0.02;

    private static final double SKIP_NEGLIGIBLE_AT = 0.95;

    /**
     * Decides what happens to a put that has timed out while waiting for a memory check. If the fullest node has used
     * at least this share of its capacity, the put is skipped. Below this share, the put goes ahead.
     */
    private static final double CAUTIOUS_AT = 0.5;

    /** The share of all cached bytes that one check evicts if a node is short of memory. */
    private static final double SHRINK_BY = 0.1;

    /**
     * The divisor that limits how much of a node's free memory this cache manager may fill between two measurements.
     * Memory counts as free up to {@link #SKIP_AT}, the usage at which caching stops. For example, if 80 MB are free,
     * this manager may write 80 / 8 = 10 MB. The rest is left for replicas and for other writers.
     */
    private static final int WRITERS = 8;

    private static final long LEAST_CREDIT = 128 << 10;
    private static final long MOST_CREDIT = 64 << 20;
    private static final int OVERHEAD_PER_ENTRY = 128;
    private static final long PERIOD_MILLIS = 5_000;
    private static final long SHRINKING_PERIOD_MILLIS = 200;
    private static final long WRITER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LISTING_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Log LOG = LogFactory.getLog(CacheMemory.class);

    private final ElastickvNode node;
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();
    private final NodeCapacities capacities = new NodeCapacities();
    private final RareWarning shrinking = new RareWarning("The caches are shrinking, because a node has used 70 % of"
            + " its memory for data. Limit the size of the caches, or add memory to the cluster.");
    private final RareWarning skipping = new RareWarning("Values are not cached, because a node is short of memory or"
            + " overloaded. Delete data, or add nodes or memory to the cluster.");

    private volatile boolean room = true;
    private volatile long nextListingNanos = System.nanoTime();

    // The monitor of this object guards the fields below and the fields of all Account objects.
    @GuardedBy("this")
    private long credit = LEAST_CREDIT;

    @GuardedBy("this")
    private long spent;

    @GuardedBy("this")
    private long inFlight;

    @GuardedBy("this")
    private boolean cautious;

    @GuardedBy("this")
    private long startedChecks;

    @GuardedBy("this")
    private boolean checking;

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private CompletableFuture<Boolean> nextResult = new CompletableFuture<>();

    CacheMemory(ElastickvNode node) {
        JdkTimer.start();
        this.node = node;
    }

    /** The writes of one cache. */
    final class Account {
        private final long maxBytes;
        private long unmeasuredBytes;
        private long writtenBytes;
        private long writtenEntries;

        private Account(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        boolean hasRoom() {
            return room;
        }

        /** Runs a write of an entry if there is room. Returns the result of the write, or empty if it was skipped. */
        <T> Optional<T> writeIfRoom(String key, Bytes value, Supplier<T> write) {
            long bytes = (long) key.length() + value.length();
            if (!admit(bytes, System.nanoTime() + WRITER_WAIT_NANOS).join()) {
                return Optional.empty();
            }
            try {
                return Optional.of(write.get());
            } finally {
                ended(bytes);
            }
        }

        /** The non-blocking form of {@link #writeIfRoom}. */
        <T> CompletableFuture<Optional<T>> writeIfRoomAsync(
                String key, Bytes value, Supplier<CompletableFuture<T>> write) {
            long bytes = (long) key.length() + value.length();
            return admit(bytes, System.nanoTime() + WRITER_WAIT_NANOS)
                    .thenCompose(admitted -> admitted
                            ? completedFuture(key)
                                    .thenCompose(any -> write.get())
                                    .whenComplete((result, failure) -> ended(bytes))
                                    .thenApply(Optional::of)
                            : completedFuture(Optional.empty()));
        }

        /**
         * Decides whether there is enough memory to store an entry. The returned future completes by the deadline at
         * the latest, and never completes exceptionally.
         */
        private CompletableFuture<Boolean> admit(long bytes, long deadlineNanos) {
            if (!room || bytes > maxBytes) {
                return completedFuture(false);
            }
            long leftNanos = deadlineNanos - System.nanoTime();
            CompletableFuture<Boolean> checked;
            synchronized (CacheMemory.this) {
                if (spentShare() < 1 || closed || (leftNanos <= 0 && !cautious)) {
                    spent += bytes + OVERHEAD_PER_ENTRY;
                    inFlight += bytes + OVERHEAD_PER_ENTRY;
                    unmeasuredBytes += bytes;
                    writtenBytes += bytes;
                    writtenEntries++;
                    checkIfDue();
                    return completedFuture(true);
                }
                checkIfDue();
                checked = nextResult.copy();
            }
            return leftNanos <= 0
                    ? completedFuture(false)
                    : checked.completeOnTimeout(false, leftNanos, TimeUnit.NANOSECONDS)
                            .thenCompose(any -> admit(bytes, deadlineNanos));
        }

        private void ended(long bytes) {
            synchronized (CacheMemory.this) {
                inFlight -= bytes + OVERHEAD_PER_ENTRY;
                checkIfDue();
            }
        }

        /**
         * Starts a measurement of the memory use if one is due. The very first measurement starts at once. A later
         * measurement waits until at least one write has completed that the previous measurement did not cover.
         * Measuring earlier could show nothing new, because writes that are still in flight may not occupy memory yet.
         */
        @GuardedBy("CacheMemory.this")
        private void checkIfDue() {
            if (startedChecks == 0 || (spentShare() >= 0.5 && spent > inFlight)) {
                startCheck();
            }
        }

        /** Reports that the cluster has rejected a write of the cache. */
        void refused(OverloadedException cause) {
            skipping.log(cause);
            synchronized (CacheMemory.this) {
                if (startedChecks == 0) {
                    startCheck();
                }
            }
        }

        @GuardedBy("CacheMemory.this")
        private double spentShare() {
            return Math.max((double) spent / credit, (double) unmeasuredBytes / Math.max(LEAST_CREDIT, maxBytes / 4));
        }
    }

    Account open(String map, long maxBytes) {
        return accounts.computeIfAbsent(map, any -> new Account(maxBytes));
    }

    synchronized void close() {
        closed = true;
        room = true;
    }

    private synchronized void startCheck() {
        if (!checking && !closed) {
            checking = true;
            startedChecks++;
            // Checks are rare and use blocking calls, so each check has a short-lived thread.
            var thread = new Thread(null, this::check, "elastickv-cache-memory", 0, false);
            thread.setDaemon(true);
            thread.start();
        }
    }

    /**
     * Schedules the next memory check. The scheduled check is dropped if another check starts first. The timer holds
     * only a weak reference, so an unused cache manager can be garbage-collected.
     */
    private static void checkLater(WeakReference<CacheMemory> reference, long startedChecks, long millis) {
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    CacheMemory memory = reference.get();
                    if (memory != null) {
                        memory.startCheckAfter(startedChecks);
                    }
                });
    }

    private synchronized void startCheckAfter(long lastCheck) {
        if (startedChecks == lastCheck) {
            startCheck();
        }
    }

    private void check() {
        long spentBefore;
        long blindCredit;
        Map<String, Long> unmeasured = new HashMap<>();
        synchronized (this) {
            spentBefore = spent - inFlight;
            blindCredit = Math.min(MOST_CREDIT, 2 * credit);
            accounts.forEach((map, account) -> unmeasured.put(map, account.unmeasuredBytes));
        }
        // If the nodes' memory use cannot be measured, let the caches keep writing. Each measurement normally sets how
        // many bytes the caches may write until the next one. Without a measurement, double the previous allowance, up
        // to 64 MiB (MOST_CREDIT). Guessing is safe, because a full node rejects writes itself.
        Verdict verdict = new Verdict(true, false, blindCredit, false);
        try {
            verdict = measureAndTrim(blindCredit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.debug("The memory of the caches could not be checked. The check will be repeated.", e);
        } finally {
            finish(verdict, spentBefore, unmeasured).complete(verdict.room);
        }
    }

    /** The result of a check. If entries were evicted, the next check follows soon. */
    private record Verdict(boolean room, boolean cautious, long credit, boolean trimmed) {}

    private synchronized CompletableFuture<Boolean> finish(Verdict verdict, long spentBefore, Map<String, Long> seen) {
        checking = false;
        room = verdict.room || closed;
        cautious = verdict.cautious;
        credit = verdict.credit;
        spent -= spentBefore;
        accounts.forEach((map, account) -> account.unmeasuredBytes -= seen.getOrDefault(map, 0L));
        checkLater(new WeakReference<>(this), startedChecks, verdict.trimmed ? SHRINKING_PERIOD_MILLIS : PERIOD_MILLIS);
        CompletableFuture<Boolean> result = nextResult;
        nextResult = new CompletableFuture<>();
        return result;
    }

    private Verdict measureAndTrim(long blindCredit) throws InterruptedException {
        List<Usage> nodes = measureNodes();
        boolean scarce = fill(nodes) >= SHRINK_AT;
        boolean limited = accounts.values().stream().anyMatch(account -> account.maxBytes != CacheSettings.UNBOUNDED);
        // The nodes' memory usage is now known. The next steps, measuring and shrinking the caches, may fail. Continue
        // even if they fail, because writes to the caches must still be stopped if a node has too little memory.
        boolean shrink = scarce;
        Map<String, Long> limits = Map.of();
        try {
            List<MapInfo> caches = scarce || limited ? measureCaches() : List.of();
            long total = caches.stream().mapToLong(CacheMemory::sizeOf).sum();
            shrink = nodes.stream()
                    .anyMatch(usage -> usage.fill() >= SHRINK_AT && total >= NEGLIGIBLE * usage.capacityBytes());
            limits = limitsOf(caches, shrink ? sizeAfterShrinking(caches, total) : Long.MAX_VALUE);
            MapTrimming.trim(node, limits, TIMEOUT);
            if (shrink) {
                shrinking.log(null);
                nodes = measureNodes();
            }
        } catch (ElastickvException e) {
            LOG.debug("The caches could not be measured or trimmed. The attempt will be repeated.", e);
        }
        boolean hasRoom = fill(nodes) < (shrink ? SKIP_AT : SKIP_NEGLIGIBLE_AT);
        if (!hasRoom) {
            skipping.log(null);
        }
        long free = nodes.stream()
                .mapToLong(usage -> (long) (SKIP_AT * usage.capacityBytes()) - usage.storedBytes())
                .min()
                .orElse(blindCredit * WRITERS);
        long granted = Math.max(LEAST_CREDIT, Math.min(MOST_CREDIT, free / WRITERS));
        return new Verdict(hasRoom, fill(nodes) >= CAUTIOUS_AT, granted, !limits.isEmpty());
    }

    /**
     * Returns, for each cache that must shrink, the number of entries to keep. A cache must shrink if it is larger than
     * {@code largestSize} or larger than its own limit.
     */
    private Map<String, Long> limitsOf(List<MapInfo> caches, long largestSize) {
        Map<String, Long> limits = new HashMap<>();
        for (MapInfo cache : caches) {
            Account account = accounts.get(cache.name());
            double kept = Math.min(
                    (double) largestSize / sizeOf(cache),
                    account == null ? 1 : (double) account.maxBytes / cache.bytes());
            if (kept < 1) {
                limits.put(cache.name(), (long) (kept * cache.entries()));
            }
        }
        return limits;
    }

    /**
     * Returns the size to which the largest caches must shrink. Smaller caches keep their entries, so that a flood of
     * writes to one cache does not empty the others.
     */
    private static long sizeAfterShrinking(List<MapInfo> caches, long total) {
        long[] sizes = caches.stream().mapToLong(CacheMemory::sizeOf).sorted().toArray();
        long remaining = (long) ((1 - SHRINK_BY) * total);
        for (int i = 0; i < sizes.length; i++) {
            long share = remaining / (sizes.length - i);
            if (sizes[i] > share) {
                return share;
            }
            remaining -= sizes[i];
        }
        return Long.MAX_VALUE;
    }

    private static long sizeOf(MapInfo cache) {
        return cache.bytes() + OVERHEAD_PER_ENTRY * cache.entries();
    }

    private static double fill(List<Usage> nodes) {
        return nodes.stream().mapToDouble(Usage::fill).max().orElse(0);
    }

    private List<Usage> measureNodes() {
        try {
            return capacities.estimate(node.admin().memory(TIMEOUT));
        } catch (UnsupportedOperationException e) {
            return List.of();
        }
    }

    /**
     * Measures all Spring caches of the cluster, including caches that no application uses any longer.
     *
     * <p>Measuring the caches is impossible while any node runs an earlier release. This method then returns estimates
     * for the caches of this manager only, based on the average size of the written entries.
     */
    private List<MapInfo> measureCaches() {
        if (System.nanoTime() - nextListingNanos >= 0) {
            try {
                return node.admin().maps(TIMEOUT).stream()
                        .filter(map -> map.name().startsWith(CacheEntries.MAP_PREFIX))
                        .toList();
            } catch (UnavailableException | UnsupportedOperationException e) {
                // Listing the maps has failed, so wait a while before trying again. Each failed attempt may take the
                // whole timeout. That delays the memory check, and with it the cache writes that wait for the check.
                nextListingNanos = System.nanoTime() + LISTING_PAUSE_NANOS;
            }
        }
        List<MapInfo> estimates = new ArrayList<>();
        accounts.forEach((map, account) -> {
            long entries = MapTrimming.open(node, map, TIMEOUT).size();
            estimates.add(new MapInfo(map, entries, entries * averageBytes(account), true));
        });
        return estimates;
    }

    private synchronized long averageBytes(Account account) {
        return account.writtenBytes / Math.max(1, account.writtenEntries);
    }
}
