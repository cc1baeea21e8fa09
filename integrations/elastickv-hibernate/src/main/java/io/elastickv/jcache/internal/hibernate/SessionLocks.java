package io.elastickv.jcache.internal.hibernate;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.cache.CacheException;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.resource.transaction.spi.TransactionObserver;

/**
 * The locks that one Hibernate session holds on cached data. Like the session, this class is used by one thread at a
 * time.
 *
 * <p>The locks of a transaction end with the transaction, whatever Hibernate unlocks. Hibernate unlocks too early in
 * the bulk updates of stateless sessions, and never unlocks the collections that a failed flush has not reached.
 */
final class SessionLocks implements CacheTransactionSynchronization {
    /** The lock of a writer that has died expires after this time. */
    static final long LOCK_MILLIS = 60_000;

    /** A transaction that changes more entries of a region locks the whole region, so that a renewal stays short. */
    private static final int MAX_LOCKS_PER_REGION = 1_000;

    /** False before Hibernate 6.2. The locks of a stateless session then last until they expire. */
    private static final boolean HAS_OBSERVERS =
            HibernateBootstrap.exists("org.hibernate.resource.transaction.spi.TransactionObserver");

    private record Held(long writer, long untilMillis) {}

    /** Stands for a lock that could not be taken. Hibernate ignores some failures, so the commit must try again. */
    private static final Held FAILED = new Held(0, 0);

    private final SharedSessionContractImplementor session;
    private final RegionFactory clock;
    private final Invalidations invalidations;

    // A JTA transaction that times out is completed by another thread.
    private final Map<Guarded, Held> locks = new ConcurrentHashMap<>();
    private final Map<Guarded, Integer> locksPerRegion = new ConcurrentHashMap<>();
    private volatile boolean inTransaction;
    private volatile boolean cachesNothing;

    private volatile Thread thread = Thread.currentThread();
    private boolean observesClose;
    private boolean seesTransactionStarts;
    private boolean refreshing;
    private long startTicks;

    /** The session is still being constructed, and must not be used yet. */
    SessionLocks(SharedSessionContractImplementor session, RegionFactory clock, Invalidations invalidations) {
        this.session = session;
        this.clock = clock;
        this.invalidations = invalidations;
        startTicks = clock.nextTimestamp();
    }

    static SessionLocks of(SharedSessionContractImplementor session) {
        return (SessionLocks) session.getCacheTransactionSynchronization();
    }

    /** Returns the session if it is open, and the calling thread has opened the session or begun its transaction. */
    Optional<SharedSessionContractImplementor> sessionOfThisThread() {
        return thread.equals(Thread.currentThread()) && !session.isClosed() ? Optional.of(session) : Optional.empty();
    }

    boolean isClosed() {
        return session.isClosed();
    }

    boolean holds(Guarded data) {
        return locks.containsKey(data) || locks.containsKey(data.whole());
    }

    boolean mayCache(Guarded data) {
        // A session that shares the transaction of another session knows neither its start nor its inserts.
        return !cachesNothing && !holds(data) && (seesTransactionStarts || !session.isTransactionInProgress());
    }

    /** Notes that the transaction has uncommitted rows that no lock covers. */
    void cacheNothingInThisTransaction() {
        observeEnd();
        cachesNothing = inTransaction;
    }

    /** Keeps data out of the cache until the transaction ends, or throws. */
    void lock(Guarded data) {
        observeEnd();
        Guarded whole = data.whole();
        boolean coversWhole = locks.containsKey(whole)
                || (!locks.containsKey(data) && locksPerRegion.merge(whole, 1, Integer::sum) > MAX_LOCKS_PER_REGION);
        acquireOrRenew(coversWhole ? whole : data);
    }

    /** Runs a refresh, for which Hibernate locks entries although their rows do not change. */
    void refresh(Runnable refresh) {
        boolean outer = refreshing;
        refreshing = true;
        try {
            refresh.run();
        } finally {
            refreshing = outer;
        }
    }

    /** Like {@link #lock}, but a refresh continues without the lock during an outage. */
    void lockEntry(Guarded entry) {
        if (!refreshing) {
            lock(entry);
        } else if (!holds(entry)) {
            try {
                lock(entry);
            } catch (CacheException removalIsRepeated) {
                locks.remove(entry);
                locks.remove(entry.whole());
                cacheNothingInThisTransaction();
            }
        }
    }

    /** Releases a lock that was taken outside a transaction. */
    void unlock(Guarded data) {
        Held held = inTransaction ? null : locks.remove(data);
        if (held != null && !held.equals(FAILED)) {
            locksPerRegion.merge(data.whole(), -1, Integer::sum);
            invalidations.release(Map.of(data, held.writer));
        }
    }

    /** Makes every lock last long enough for the commit. A failure rolls the transaction back. */
    private void renewAll() {
        for (Guarded data : locks.keySet()) {
            acquireOrRenew(locks.containsKey(data.whole()) ? data.whole() : data);
        }
    }

    private void endTransaction() {
        inTransaction = false;
        cachesNothing = false;
        releaseAll();
    }

    private void acquireOrRenew(Guarded data) {
        Held held = locks.getOrDefault(data, FAILED);
        long nowMillis = clock.nextTimestamp() / Guard.TICKS_PER_MILLI;
        if (held.untilMillis - nowMillis < LOCK_MILLIS / 2) {
            Held renewed = new Held(held.equals(FAILED) ? Guard.newId() : held.writer, nowMillis + LOCK_MILLIS);
            locks.put(data, FAILED);
            invalidations.lock(data, renewed.writer, renewed.untilMillis);
            locks.put(data, renewed);
        }
    }

    private void releaseAll() {
        Map<Guarded, Long> writers = new HashMap<>();
        locks.values().removeIf(FAILED::equals);
        locks.forEach((data, held) -> writers.put(data, held.writer));
        locks.clear();
        locksPerRegion.clear();
        if (!writers.isEmpty()) {
            invalidations.release(writers);
        }
    }

    private void observeEnd() {
        if (!inTransaction && session.isTransactionInProgress() && (HAS_OBSERVERS || session instanceof Session)) {
            inTransaction = true;
            if (HAS_OBSERVERS) {
                new Observer().register();
            }
        } else if (!inTransaction && !observesClose && HAS_OBSERVERS) {
            observesClose = true;
            session.getEventListenerManager().addListener(new SessionEventListener() {
                @Override
                public void end() {
                    if (!inTransaction) {
                        releaseAll();
                    }
                }
            });
        }
    }

    @Override
    public long getCachingTimestamp() {
        return startTicks;
    }

    /** Implements the name that {@link #getCachingTimestamp} has before Hibernate 6.2. */
    public long getCurrentTransactionStartTimestamp() {
        return startTicks;
    }

    @Override
    public void transactionJoined() {
        thread = Thread.currentThread();
        seesTransactionStarts = true;
        startTicks = clock.nextTimestamp();
    }

    @Override
    public void transactionCompleting() {
        if (!HAS_OBSERVERS) {
            renewAll();
        }
    }

    @Override
    public void transactionCompleted(boolean successful) {
        if (!HAS_OBSERVERS) {
            endTransaction();
        }
    }

    /** Observes one transaction, because stateless sessions do not call the two methods above. */
    private final class Observer implements TransactionObserver {
        void register() {
            session.getTransactionCoordinator().addObserver(this);
        }

        @Override
        public void afterBegin() {}

        @Override
        public void beforeCompletion() {
            renewAll();
        }

        @Override
        public void afterCompletion(boolean successful, boolean delayed) {
            session.getTransactionCoordinator().removeObserver(this);
            endTransaction();
        }
    }
}
