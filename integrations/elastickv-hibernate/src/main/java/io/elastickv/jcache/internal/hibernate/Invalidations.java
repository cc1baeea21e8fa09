package io.elastickv.jcache.internal.hibernate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.Outages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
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
 * Locks and releases cached data for one instance. Thread-safe.
 *
 * <p>A lock precedes the database's commit, so its failure can still stop the change. A release cannot, and is
 * therefore repeated in the background until it succeeds. Until then, reads bypass that data, and so do not find the
 * entries that should have been removed.
 */
final class Invalidations {
    private static final Logger LOG = LoggerFactory.getLogger(Invalidations.class);
    private static final int MAX_PENDING = 1_000;
    private static final long RETRY_NANOS = 500_000_000L;

    private record Release(Guarded data, long writer, long request) {}

    private final ElastickvNode node;
    private final Outages outages;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final Set<Guarded> regions = ConcurrentHashMap.newKeySet();

    /** The outstanding releases, each with the number of its latest request. Changed under this object's lock. */
    private final Map<Guarded, Map<Long, Long>> pending = new ConcurrentHashMap<>();

    @GuardedBy("this")
    private int pendingCount;

    @GuardedBy("this")
    private long requests;

    /** The thread that repeats the releases, or null if there are none. Changed under this object's lock. */
    private volatile @Nullable Thread recovery;

    private volatile boolean closed;

    Invalidations(ElastickvNode node) {
        this.node = node;
        this.outages = Outages.of(node);
    }

    void addRegion(Guarded region) {
        regions.add(region);
    }

    /**
     * Runs a call on a store key that Hibernate can do without. The result is empty if the call was skipped or failed.
     */
    <T> Optional<T> attempt(Guarded data, Bytes storeKey, Supplier<T> call) {
        if (pending.containsKey(data) || pending.containsKey(data.whole()) || outages.stops(storeKey, false)) {
            return Optional.empty();
        }
        try {
            return Optional.of(call.get());
        } catch (CacheException | ElastickvException e) {
            if (!((e instanceof CacheException ? e.getCause() : e) instanceof ElastickvException failure)) {
                throw e;
            }
            if (!(failure instanceof InvalidRequestException) && !FullNode.isRefusal(failure)) {
                warn(failure);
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
            data.invalidate(node.store(), guard -> guard.locked(writer, untilMillis));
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
                    lock.getKey().invalidate(node.store(), guard -> guard.released(lock.getValue(), nowMillis));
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

    private void warn(Exception failure) {
        if (warnings.tryAcquire(System.nanoTime())) {
            LOG.warn("Hibernate reads the database where its cache does not respond: {}", failure.getMessage());
        }
    }

    private synchronized void defer(Guarded data, long writer, Exception failure) {
        warn(failure);
        boolean fits = pendingCount < MAX_PENDING;
        Map<Long, Long> writers = pending.computeIfAbsent(fits ? data : data.whole(), any -> new HashMap<>());
        if (writers.put(fits ? writer : Guard.THIS_JVM, ++requests) == null) {
            pendingCount++;
        }
        if (recovery == null) {
            recovery = Thread.ofPlatform()
                    .daemon()
                    .name("elastickv-" + node.name() + "-hibernate")
                    .start(this::recover);
        }
    }

    private void recover() {
        for (List<Release> round = nextRound(); !round.isEmpty(); round = nextRound()) {
            Throwable failure = null;
            // A release for an unavailable shard fails at once, and so does not delay the other releases.
            for (Release next : round) {
                try {
                    next.data.invalidate(
                            node.store(), guard -> guard.released(next.writer, System.currentTimeMillis()));
                    released(next);
                } catch (RuntimeException | OutOfMemoryError e) {
                    failure = e;
                    if (closed) {
                        break;
                    }
                }
            }
            if (failure != null && closed) {
                LOG.warn(
                        "Hibernate stops while its cache is unavailable. If an eviction has failed, repeat"
                                + " the eviction when the cluster is back: {}",
                        failure.getMessage());
                return;
            } else if (failure != null) {
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** Returns the outstanding releases. If there are none, the calling thread must end. */
    private synchronized List<Release> nextRound() {
        List<Release> round = new ArrayList<>();
        pending.forEach(
                (data, writers) -> writers.forEach((writer, request) -> round.add(new Release(data, writer, request))));
        if (round.isEmpty()) {
            recovery = null;
        }
        return round;
    }

    /** Forgets a release, unless an equal release was requested while this one was in flight. */
    private synchronized void released(Release release) {
        Map<Long, Long> writers = pending.get(release.data);
        if (writers != null && writers.remove(release.writer, release.request)) {
            pendingCount--;
            if (writers.isEmpty()) {
                pending.remove(release.data);
            }
        }
    }
}
