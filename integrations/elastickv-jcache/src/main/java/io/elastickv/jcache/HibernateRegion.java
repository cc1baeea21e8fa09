package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.CacheRoom;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.cache.CacheException;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes Hibernate's use of a cache safe in a cluster. Thread-safe.
 *
 * <p>Hibernate's read-write strategy changes a soft lock with a get and a put, under a lock of its own JVM. In a shared
 * entry, another instance could overwrite the soft lock, and a node could evict it. A soft lock therefore stays in this
 * JVM, and is represented in the cluster by one of the {@link UpdateGuards}. Locking and unlocking remove the entry,
 * and a loaded value is stored only if its database transaction began after the guard's time. A missing entry is
 * consequently always harmless. The query cache's timestamp of a table is the time of a guard too.
 */
final class HibernateRegion<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(HibernateRegion.class);
    private static final String LOCKABLE = "org.hibernate.cache.spi.support.AbstractReadWriteAccess$Lockable";
    private static final String LOCK = "org.hibernate.cache.spi.access.SoftLock";
    private static final long TICKS_PER_MILLI = 4096;
    private static final long BYPASS_SECONDS = 10;
    private static final long ABANDONED_MILLIS = TimeUnit.MINUTES.toMillis(30);

    private record Held<V>(V lock, long writer, long timeoutTicks) {}

    private final EntryStore<K, V> store;
    private final Operations<K, V> operations;
    private final UpdateGuards guards;
    private final boolean timestamps;
    private final Map<K, Held<V>> locks = new ConcurrentHashMap<>();
    private volatile int locksAfterSweep;
    private volatile long bypassEndNanos = System.nanoTime();

    HibernateRegion(ElastickvNode node, EntryStore<K, V> store, Operations<K, V> operations) {
        this.store = store;
        this.operations = operations;
        timestamps = !CacheRoom.isCache(store.map.name());
        guards = new UpdateGuards(node, timestamps);
    }

    /** Returns whether a call comes from Hibernate. With Hibernate's simple key factory, only the value shows that. */
    boolean handles(K key, @Nullable V value) {
        boolean handled = timestamps
                || HibernateKeys.isKey(key)
                || locks.containsKey(key)
                || is(value, LOCKABLE)
                || is(value, LOCK);
        if (handled) {
            store.alwaysGiveWay();
        }
        return handled;
    }

    /** Reads an entry. If that fails, the result makes Hibernate read the database. */
    @Nullable
    V get(K key) {
        Held<V> held = locks.get(key);
        if (held != null) {
            return held.lock;
        }
        Bytes at = store.encodeKey(key);
        try {
            if (!isBypassed()) {
                return operations.read(at);
            }
        } catch (CacheException e) {
            if (e.getCause() instanceof ElastickvException) {
                bypass(e);
            } else {
                LOG.warn("Hibernate reloads an entry of the cache {}: {}", store.map.name(), e.getMessage());
            }
        }
        return timestamps ? timestamp(Long.MAX_VALUE) : null;
    }

    void put(K key, V value) {
        if (timestamps && value instanceof Long ticks) {
            // Hibernate announces a change with a future time, and puts the present time when the transaction ends.
            long millis = ticks / TICKS_PER_MILLI;
            guard(key, store.origin + Thread.currentThread().getId(), millis, millis > System.currentTimeMillis());
        } else if (is(value, LOCK) || locks.containsKey(key)) {
            changeLock(key, value);
        } else {
            putData(key, value);
        }
    }

    private void changeLock(K key, V value) {
        Held<V> held = locks.get(key);
        if (held != null && is(value, LOCK) && !held.lock.equals(value)) {
            held = null; // A transaction that has lost its own lock must not release the current lock.
        }
        long writer = held == null ? store.origin + ThreadLocalRandom.current().nextLong() : held.writer;
        if (is(value, LOCK) && number(value, "multiplicity") > 0) {
            long timeoutTicks = number(value, "timeout");
            guard(key, writer, timeoutTicks / TICKS_PER_MILLI, held == null || held.timeoutTicks != timeoutTicks);
            forgetAbandonedLocks();
            locks.put(key, new Held<>(value, writer, timeoutTicks));
        } else {
            if (held != null) {
                locks.remove(key);
            }
            // The updated value is not stored, because another instance may have committed a later update.
            guard(key, writer, 0, false);
        }
    }

    /** Hibernate locks collections before a flush, and never unlocks those that a failed flush has not reached. */
    private void forgetAbandonedLocks() {
        if (locks.size() > 2 * locksAfterSweep) {
            long oldestTicks = (System.currentTimeMillis() - ABANDONED_MILLIS) * TICKS_PER_MILLI;
            locks.values().removeIf(held -> held.timeoutTicks < oldestTicks);
            locksAfterSweep = locks.size();
        }
    }

    private void guard(K key, long writer, long untilMillis, boolean beforeCommit) {
        Bytes at = store.map.storeKey(store.encodeKey(key));
        try {
            guards.set(at, writer, untilMillis, (transaction, latestMillis) -> {
                if (timestamps) {
                    transaction.put(
                            at,
                            store.wrap(
                                    EventType.UPDATED, store.encodeValue(timestamp(latestMillis * TICKS_PER_MILLI))));
                } else {
                    transaction.delete(at);
                }
            });
        } catch (CacheException e) {
            if (beforeCommit) {
                throw e;
            }
            bypass(e); // The database transaction has ended, and its guard stays until the timeout.
        }
    }

    private void putData(K key, V value) {
        Predicate<Transaction> current = is(value, LOCKABLE) ? isCurrent(key, value) : transaction -> true;
        try {
            if (!isBypassed() || !isOptional(key)) {
                operations.putIf(key, value, current);
            }
        } catch (CacheException e) {
            if (e.getCause() instanceof InvalidRequestException) {
                // The value exceeds the size limit.
                operations.run(key, null, Operations.Mode.BLIND, Draft::take);
            } else if (isOptional(key)) {
                bypass(e);
            } else {
                throw e;
            }
        }
    }

    private Predicate<Transaction> isCurrent(K key, V item) {
        Bytes at = store.map.storeKey(store.encodeKey(key));
        long startMillis = number(item, "timestamp") / TICKS_PER_MILLI;
        // An inserted row gets its timestamp only after the commit, when the row may have been updated already.
        long permittedMillis = isCalledBy("putFromLoad") ? startMillis : 0;
        return transaction -> guards.latest(transaction, at) <= permittedMillis
                && System.currentTimeMillis() - startMillis < UpdateGuards.RETENTION_MILLIS;
    }

    /** Returns whether the current put only fills the cache, so that no outdated value remains without the put. */
    private static boolean isOptional(Object key) {
        return is(key, "org.hibernate.cache.spi.QueryKey") || isCalledBy("putFromLoad") || isCalledBy("afterInsert");
    }

    private boolean isBypassed() {
        return System.nanoTime() - bypassEndNanos < 0;
    }

    /** Spares the next reads the wait for a failed store. Rethrows any other failure. */
    private void bypass(CacheException failure) {
        if (!(failure.getCause() instanceof ElastickvException cause)) {
            throw failure;
        }
        if (!isBypassed()) {
            LOG.warn(
                    "Hibernate reads the database instead of the cache {} for {} s: {}",
                    store.map.name(),
                    BYPASS_SECONDS,
                    cause.getMessage());
        }
        bypassEndNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(BYPASS_SECONDS);
    }

    @SuppressWarnings("unchecked") // The region of the timestamps holds only longs.
    private V timestamp(Long ticks) {
        return (V) ticks;
    }

    /** JCache has only one kind of put, so only Hibernate's nearest stack frames show the purpose of a put. */
    private static boolean isCalledBy(String method) {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.limit(20).anyMatch(frame -> frame.getMethodName().equals(method)));
    }

    private static boolean is(@Nullable Object value, String type) {
        return value != null
                && (value.getClass().getName().equals(type)
                        || Stream.of(value.getClass().getInterfaces())
                                .anyMatch(it -> it.getName().equals(type)));
    }

    private static long number(Object value, String field) {
        return ((Number) requireNonNull(HibernateKeys.field(value, field))).longValue();
    }
}
