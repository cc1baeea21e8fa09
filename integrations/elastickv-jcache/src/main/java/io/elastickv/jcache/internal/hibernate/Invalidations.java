package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.SlotTags;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks and releases cached data for one instance, and handles the outages of the cluster. Thread-safe.
 *
 * <p>A lock precedes the database's commit, so its failure can still stop the change. A release cannot, and is
 * therefore repeated in the background until it succeeds. From the first failure until then, all regions are bypassed.
 * Reads thus neither wait for the cluster nor find the entries that should have been removed.
 */
final class Invalidations {
    private static final Logger LOG = LoggerFactory.getLogger(Invalidations.class);
    private static final int MAX_PENDING = 1_000;

    /** A waiting update holds a database connection, and the reads need those connections during an outage. */
    private static final Duration OUTAGE_TIMEOUT = Duration.ofSeconds(1);

    private record Release(Guarded data, long writer) {}

    private final ElastickvNode node;
    private final Set<Guarded> regions = ConcurrentHashMap.newKeySet();
    private final Set<Release> pending = ConcurrentHashMap.newKeySet();

    /** The thread that ends the current outage, or null if there is no outage. Changed under this object's lock. */
    private volatile @Nullable Thread recovery;

    private volatile boolean closed;

    Invalidations(ElastickvNode node) {
        this.node = node;
    }

    void addRegion(Guarded region) {
        regions.add(region);
    }

    /**
     * Runs a call on a store key that Hibernate can do without. The result is empty if the call was skipped or failed.
     */
    <T> Optional<T> attempt(Bytes storeKey, Supplier<T> call) {
        if (recovery != null) {
            return Optional.empty();
        }
        try {
            return Optional.of(call.get());
        } catch (CacheException | ElastickvException e) {
            if (!((e instanceof CacheException ? e.getCause() : e) instanceof ElastickvException failure)) {
                throw e;
            }
            // A value that is too large, or does not fit, is no reason to stop reading.
            if (!(failure instanceof InvalidRequestException) && !FullNode.isRefusal(failure)) {
                // The probe is a write, because a shard can serve reads while its writes time out.
                Bytes absent = Guard.mapOf(node).storeKey(SlotTags.companionOf(storeKey) + "-probe");
                defer((store, change) -> store.delete(absent), Guard.THIS_JVM, failure);
            }
            return Optional.empty();
        }
    }

    /**
     * Removes data from the cache, and keeps the data out until the given time or the writer's release.
     *
     * @throws CacheException if the data may still be cached, so that the database must not commit the change. The
     *     writer is then released in the background, and must not be used again.
     */
    void lock(Guarded data, long writer, long untilMillis) {
        try {
            data.invalidate(storeOfCaller(), guard -> guard.locked(writer, untilMillis));
        } catch (ElastickvException e) {
            // The lock may have been stored. Also, without a transaction, the database may already have the change.
            defer(data, writer, e);
            throw new CacheException(e);
        }
    }

    /** Ends the locks of the given writers, and removes their data again in case a lock has expired. Does not fail. */
    void release(Map<Guarded, Long> writers) {
        long nowMillis = System.currentTimeMillis();
        ElastickvException failure = null;
        for (Map.Entry<Guarded, Long> lock : writers.entrySet()) {
            try {
                if (failure == null) {
                    lock.getKey().invalidate(storeOfCaller(), guard -> guard.released(lock.getValue(), nowMillis));
                    continue;
                }
            } catch (ElastickvException e) {
                failure = e;
            }
            defer(lock.getKey(), lock.getValue(), failure);
        }
        // The caller's next transaction may cache the data only if that transaction begins in a later millisecond.
        if (System.currentTimeMillis() == nowMillis) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /**
     * Runs a removal that no lock has preceded, and keeps the running loads from undoing the removal.
     *
     * @throws CacheException if the removal has failed. The data is then removed when the cluster is back.
     */
    void evict(Guarded data, Runnable removal) {
        try {
            removal.run();
        } catch (CacheException e) {
            // If Hibernate is clearing several regions, the exception keeps it from reaching the others.
            synchronized (this) {
                (regions.contains(data) ? regions : Set.of(data)).forEach(each -> defer(each, Guard.THIS_JVM, e));
            }
            throw e;
        }
        release(Map.of(data, Guard.THIS_JVM));
    }

    /** Returns whether there is an outage. If so, the data is removed when the cluster is back. */
    synchronized boolean evictAfterOutage(Guarded data) {
        if (recovery != null) {
            enqueue(data, Guard.THIS_JVM);
        }
        return recovery != null;
    }

    /** Stops the background thread after a last attempt. */
    void close() {
        closed = true;
        Thread running = recovery;
        try {
            if (running != null) {
                running.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private KeyValueStore storeOfCaller() {
        return recovery == null ? node.store() : node.store().withTimeout(OUTAGE_TIMEOUT);
    }

    private void enqueue(Guarded data, long writer) {
        pending.add(
                pending.size() < MAX_PENDING ? new Release(data, writer) : new Release(data.whole(), Guard.THIS_JVM));
    }

    private synchronized void defer(Guarded data, long writer, Exception failure) {
        enqueue(data, writer);
        if (recovery == null) {
            LOG.warn(
                    "Hibernate reads the database instead of its cache until the cluster responds: {}",
                    failure.getMessage());
            Thread thread = new Thread(this::recover, "elastickv-" + node.name() + "-hibernate");
            thread.setDaemon(true);
            thread.start();
            recovery = thread;
        }
    }

    private void recover() {
        for (Release next = takeOrEnd(); next != null; next = takeOrEnd()) {
            try {
                long writer = next.writer;
                next.data.invalidate(node.store(), guard -> guard.released(writer, System.currentTimeMillis()));
            } catch (RuntimeException | OutOfMemoryError e) {
                pending.add(next);
                if (closed) {
                    LOG.warn(
                            "Hibernate stops while its cache is unavailable. If an eviction has failed, repeat"
                                    + " the eviction when the cluster is back: {}",
                            e.getMessage());
                    return;
                }
                LockSupport.parkNanos(Backoff.PATIENT.firstNanos());
            }
        }
        LOG.info("Hibernate uses its cache again.");
    }

    /** Removes a release before it is sent, so that an equal release that arrives meanwhile is sent too. */
    private synchronized @Nullable Release takeOrEnd() {
        Release next = pending.stream().findAny().orElse(null);
        if (next == null) {
            recovery = null;
        } else {
            pending.remove(next);
        }
        return next;
    }
}
