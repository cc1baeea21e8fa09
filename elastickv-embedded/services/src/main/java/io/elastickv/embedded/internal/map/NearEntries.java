package io.elastickv.embedded.internal.map;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Policy;
import com.github.benmanes.caffeine.cache.RemovalCause;
import io.elastickv.api.Bytes;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.NearCacheStatistics;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the entries of a near cache in Caffeine, under their store keys (ADR 0053). Thread-safe.
 *
 * <p>A value that was read before an invalidation is never cached after that invalidation. A load ensures this as
 * follows:
 *
 * <ul>
 *   <li>Before reading from the cluster, the load remembers the key's current cache entry. If the key has none, the
 *       load inserts an empty entry.
 *   <li>An invalidation removes the key's entry.
 *   <li>The load caches its result only if the remembered entry is still present.
 * </ul>
 *
 * <p>A cache entry can also be found by an alias, which is an immutable copy of the application's key object. A lookup
 * by alias saves the work of encoding the key. An alias is changed only while Caffeine holds the lock of the encoded
 * key, so an entry and its alias disappear together.
 */
final class NearEntries<V> {
    /** The estimated memory of an entry, apart from its key and value. */
    static final int OVERHEAD_BYTES = 200;

    /** Exceeds the size of every entry. */
    private static final int MAX_WEIGHT = 1 << 30;

    /**
     * The minimum interval between two reports to Caffeine that an entry was used. The interval applies to lookups by
     * the application's key object, which bypass Caffeine. Each report can make the reading thread do Caffeine's
     * maintenance, so reporting every use would cost more than the rest of a cache hit.
     */
    private static final long REPORT_INTERVAL_NANOS = 10_000_000;

    /** A cached value, or an empty entry that only marks a load. Entries are compared by identity. */
    private static final class Entry<V> {
        final Bytes storeKey;
        final @Nullable Object alias;
        final Optional<V> value;
        final int bytes;
        final long readNanos;
        final long lifetimeNanos;
        volatile long reportedNanos;

        Entry(Bytes storeKey, @Nullable Object alias, Optional<V> value, int bytes, long readNanos, long lifetime) {
            this.storeKey = storeKey;
            this.alias = alias;
            this.value = value;
            this.bytes = bytes;
            this.readNanos = readNanos;
            this.lifetimeNanos = lifetime;
            this.reportedNanos = readNanos;
        }

        boolean isFresh(long nowNanos) {
            return hasValue() && nowNanos - readNanos < lifetimeNanos;
        }

        boolean hasValue() {
            return lifetimeNanos > 0;
        }
    }

    /** A read from the cluster whose result may be cached. */
    final class Load {
        private final Entry<V> replaced;
        private final @Nullable Object alias;
        private final long startNanos = clock.getAsLong();

        private Load(Entry<V> replaced, @Nullable Object alias) {
            this.replaced = replaced;
            this.alias = alias;
        }

        /**
         * Caches the loaded value. If the key has been invalidated since the load began, this method does nothing.
         *
         * @param expiresInNanos the time from now until the entry expires in the cluster
         */
        void complete(Optional<V> value, int valueBytes, long expiresInNanos) {
            long elapsedNanos = clock.getAsLong() - startNanos;
            if (expiresInNanos <= 0 || elapsedNanos >= maxStalenessNanos) {
                abandon();
                return;
            }
            long lifetimeNanos = elapsedNanos + Math.min(expiresInNanos, maxStalenessNanos - elapsedNanos);
            int size = OVERHEAD_BYTES + replaced.storeKey.length() + valueBytes;
            replaceWith(new Entry<>(replaced.storeKey, alias, value, size, startNanos, lifetimeNanos));
            if (bytes.isExceeded()) {
                shrink();
            }
        }

        /** Ends the load without caching a value. */
        void abandon() {
            replaceWith(null);
        }

        @SuppressWarnings("ReferenceEquality") // Only the same entry proves that there was no invalidation.
        private void replaceWith(@Nullable Entry<V> loaded) {
            cache.asMap().computeIfPresent(replaced.storeKey, (key, current) -> {
                if (current != replaced) {
                    return current;
                }
                unlink(current);
                if (loaded != null) {
                    link(loaded);
                }
                return loaded;
            });
        }
    }

    private final LongSupplier clock;
    private final long maxStalenessNanos;
    private final long reportIntervalNanos;
    private final Cache<Bytes, Entry<V>> cache;
    private final Map<Object, Entry<V>> aliases = new ConcurrentHashMap<>();
    private final LongAdder evictions = new LongAdder();
    private final LongAdder invalidations = new LongAdder();
    private final LongAdder count = new LongAdder();
    private final HeapAccount bytes = HeapAccount.open(HeapUse.CACHES, Long.MAX_VALUE);

    NearEntries(NearCacheOptions options, LongSupplier clock) {
        this.clock = clock;
        this.maxStalenessNanos = TimeUnit.NANOSECONDS.convert(options.maxStaleness());
        long idleNanos =
                options.expireAfterAccess().map(TimeUnit.NANOSECONDS::convert).orElse(Long.MAX_VALUE);
        this.reportIntervalNanos = Math.min(REPORT_INTERVAL_NANOS, idleNanos / 100);
        // The client layer starts no threads, so the calling threads do Caffeine's maintenance.
        Caffeine<Bytes, Entry<V>> builder = Caffeine.newBuilder()
                .executor(Runnable::run)
                .ticker(clock::getAsLong)
                .evictionListener(this::evicted);
        options.expireAfterAccess().ifPresent(builder::expireAfterAccess);
        this.cache = bounded(builder, options.maxEntries(), options.maxBytes()).build();
        bytes.whenExceeded(this::shrink);
    }

    /** Evicts the coldest entries until the cache uses nine tenths of what the heap allows. */
    private synchronized void shrink() {
        Policy.Eviction<Bytes, Entry<V>> eviction = cache.policy().eviction().orElseThrow();
        double keptShare = 0.9 * (double) bytes.limit() / (double) bytes.bytes();
        if (keptShare < 0.9) {
            long maximum = eviction.getMaximum();
            eviction.setMaximum(
                    (long) (keptShare * (double) eviction.weightedSize().orElse(cache.estimatedSize())));
            cache.cleanUp();
            eviction.setMaximum(maximum);
        }
    }

    /**
     * Creates a cache that limits both the total bytes and the number of entries, although Caffeine has only one limit,
     * on total weight. An entry's weight is its size in bytes, but at least the byte limit divided by
     * {@code maxEntries}. No more than {@code maxEntries} entries can therefore fit.
     */
    private static <V> Caffeine<Bytes, Entry<V>> bounded(
            Caffeine<Bytes, Entry<V>> builder, int maxEntries, long maxBytes) {
        long share = maxBytes / maxEntries;
        if (share >= MAX_WEIGHT) {
            return builder.maximumSize(maxEntries);
        }
        return builder.maximumWeight(share < OVERHEAD_BYTES ? maxBytes : share * maxEntries)
                .weigher((Bytes key, Entry<V> entry) -> (int) Math.max(share, entry.bytes));
    }

    /**
     * Looks up a value by the application's key object, without encoding the key. Returns null if the cache has no
     * fresh value for the key.
     */
    @SuppressWarnings({"NullableOptional", "ReferenceEquality"}) // An empty optional is a cached absence.
    @Nullable
    Optional<V> findByAlias(Object key) {
        Entry<V> entry = aliases.get(key);
        if (entry == null) {
            return null;
        }
        long nowNanos = clock.getAsLong();
        if (!entry.isFresh(nowNanos)) {
            return null;
        }
        if (nowNanos - entry.reportedNanos >= reportIntervalNanos) {
            if (cache.getIfPresent(entry.storeKey) != entry) {
                return null;
            }
            entry.reportedNanos = nowNanos;
        }
        return entry.value;
    }

    /** Returns the fresh value of a store key, or null if there is none. */
    @SuppressWarnings("NullableOptional") // An empty optional is a cached absence.
    @Nullable
    Optional<V> find(Bytes storeKey) {
        Entry<V> entry = cache.getIfPresent(storeKey);
        return entry != null && entry.isFresh(clock.getAsLong()) ? entry.value : null;
    }

    /** Begins a load. The caller must read the cluster only after this call. */
    Load beginLoad(Bytes storeKey, @Nullable Object alias) {
        Entry<V> empty = new Entry<>(storeKey, null, Optional.empty(), OVERHEAD_BYTES + storeKey.length(), 0, 0);
        Entry<V> present = cache.asMap().putIfAbsent(storeKey, empty);
        return new Load(present == null ? empty : present, alias);
    }

    void invalidate(Bytes storeKey) {
        // Remove the entry with compute, not with computeIfPresent. If an entry has gone unread for too long
        // (expireAfterAccess), computeIfPresent treats it as absent and leaves it in the cache. A concurrent read could
        // then reset the entry's idle time, and the cache would return the outdated value again.
        cache.asMap().compute(storeKey, (key, entry) -> {
            if (entry != null && entry.hasValue()) {
                invalidations.increment();
                unlink(entry);
            }
            return null;
        });
    }

    void invalidateAll() {
        cache.asMap().keySet().forEach(this::invalidate);
        // The iteration skips the entries that have expired after access.
        cache.cleanUp();
    }

    NearCacheStatistics statistics(long hits, long misses) {
        cache.cleanUp();
        return new NearCacheStatistics(hits, misses, evictions.sum(), invalidations.sum(), count.sum(), bytes.bytes());
    }

    private void evicted(@Nullable Bytes storeKey, @Nullable Entry<V> entry, RemovalCause cause) {
        if (entry != null && entry.hasValue()) {
            evictions.increment();
            unlink(entry);
        }
    }

    private void link(Entry<V> entry) {
        count.increment();
        bytes.add(entry.bytes);
        if (entry.alias != null) {
            aliases.put(entry.alias, entry);
        }
    }

    private void unlink(Entry<V> entry) {
        if (entry.hasValue()) {
            count.decrement();
            bytes.add(-entry.bytes);
        }
        if (entry.alias != null) {
            aliases.remove(entry.alias, entry);
        }
    }
}
