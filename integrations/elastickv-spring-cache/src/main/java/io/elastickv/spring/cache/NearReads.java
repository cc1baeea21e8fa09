package io.elastickv.spring.cache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.NearCacheStatistics;
import io.elastickv.embedded.internal.shared.NearHits;
import io.elastickv.spring.cache.CacheEntries.Found;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of one Spring cache through a near cache (ADR 0053). The near cache receives the application's own
 * keys, so that a hit converts neither the key nor the value. Thread-safe.
 *
 * <p>Background writes also go through this class, so that each write removes its key from the near cache before the
 * write's future completes. Without the removal, the writing node would keep reading the old value until the cluster
 * reports the change.
 */
final class NearReads implements BackgroundWrites.Target {
    /** Wraps a cache key that has already been converted to the text under which the map stores the entry. */
    private record MapKey(String text) {}

    /** A decoded entry. */
    private static final class Value {
        final Found found;

        /**
         * Whether the next hit on this value must also read the entry from the cluster. Only a read from the cluster
         * extends the entry's time to idle.
         */
        volatile boolean unreported;

        Value(Found found, boolean unreported) {
            this.found = found;
            this.unreported = unreported;
        }

        Found reported(Found inCluster) {
            if (inCluster.version() == 0) {
                return inCluster;
            }
            unreported = false;
            return found;
        }
    }

    private static final Value ABSENT = new Value(CacheEntries.ABSENT, false);

    private final CacheEntries entries;
    private final DistributedMap<Object, Value> map;
    private final NearCacheOptions options;

    /** Null until the first read, because creating a cache manager must not contact the cluster. */
    private volatile @Nullable NearCache<Object, Value> cache;

    @GuardedBy("this")
    private boolean closed;

    NearReads(ElastickvNode node, String name, CacheSettings settings, NearCacheOptions options, CacheEntries entries) {
        this.entries = entries;
        this.map = node.map(
                CacheEntries.MAP_PREFIX + name,
                new KeyCodec(entries, settings.keyCodec()),
                new ValueCodec(entries, settings.timeToIdle().isPresent()));
        // Hits in the near cache do not extend an entry's time to idle; only reads from the cluster do. Limit the
        // staleness to an eighth of the time to idle, so that an entry in use is read from the cluster often enough.
        Duration staleness = settings.timeToIdle()
                .map(idle -> idle.dividedBy(8))
                .filter(step -> step.compareTo(options.maxStaleness()) < 0)
                .orElse(options.maxStaleness());
        this.options = options.withMaxStaleness(staleness).withoutAbsentKeys().withKeyCopier(NearKeys::copy);
    }

    Found read(@Nullable Object key) {
        Object present = nonNull(key);
        Value value = hitBeforeRepair(present);
        if (value == null) {
            if (!entries.stale.isEmpty()) {
                entries.prepare(textOf(present));
            }
            value = cache().get(present).orElse(ABSENT);
        }
        return value.unreported ? value.reported(entries.read(keyToReport(present))) : value.found;
    }

    CompletableFuture<Found> readAsync(@Nullable Object key) {
        Object present = nonNull(key);
        Value hit = hitBeforeRepair(present);
        CompletableFuture<Optional<Value>> read;
        if (hit != null) {
            read = CompletableFuture.completedFuture(Optional.of(hit));
        } else if (entries.stale.isEmpty()) {
            read = cache().getAsync(present);
        } else {
            read = entries.whenPrepared(textOf(present), () -> cache().getAsync(present));
        }
        return entries.spans.continueAfter(read).thenCompose(cached -> {
            Value value = cached.orElse(ABSENT);
            return value.unreported
                    ? entries.readAsync(keyToReport(present)).thenApply(value::reported)
                    : CompletableFuture.completedFuture(value.found);
        });
    }

    /**
     * Returns the near cache's value while the cluster may hold outdated entries, and otherwise null. A failed write
     * invalidates its key, and no load precedes the repair, so a hit is never such an entry.
     */
    @SuppressWarnings("unchecked") // The type arguments are those of the near cache.
    private @Nullable Value hitBeforeRepair(Object key) {
        return !entries.stale.isEmpty() && cache() instanceof NearHits<?, ?> hits
                ? ((NearHits<Object, Value>) hits).peek(key).orElse(null)
                : null;
    }

    private Object nonNull(@Nullable Object key) {
        return key != null ? key : new MapKey(CacheKeys.text(null));
    }

    void invalidate(String key) {
        NearCache<Object, Value> open = cache;
        if (open != null) {
            open.invalidate(new MapKey(key));
        }
    }

    void invalidateAll() {
        NearCache<Object, Value> open = cache;
        if (open != null) {
            open.invalidateAll();
        }
    }

    @Override
    public CompletableFuture<?> putAsync(String key, Bytes value) {
        return entries.putAsync(key, value).whenComplete((result, failure) -> invalidate(key));
    }

    @Override
    public CompletableFuture<?> removeAsync(String key) {
        return entries.removeAsync(key).whenComplete((result, failure) -> invalidate(key));
    }

    @Override
    public CompletableFuture<?> clearAsync() {
        return entries.clearAsync().whenComplete((result, failure) -> invalidateAll());
    }

    @Override
    public void failed(@Nullable String key) {
        entries.failed(key);
        if (key == null) {
            invalidateAll();
        } else {
            invalidate(key);
        }
    }

    NearCacheStatistics statistics() {
        NearCache<Object, Value> open = cache;
        return open != null ? open.statistics() : new NearCacheStatistics(0, 0, 0, 0, 0, 0);
    }

    /** Stops the watch. Later reads go to the cluster. */
    synchronized void close() {
        closed = true;
        if (cache != null) {
            cache.close();
        }
    }

    private NearCache<Object, Value> cache() {
        NearCache<Object, Value> open = cache;
        return open != null ? open : open();
    }

    private synchronized NearCache<Object, Value> open() {
        NearCache<Object, Value> open = cache;
        if (open == null) {
            open = map.nearCache(options);
            if (closed) {
                open.close();
            }
            cache = open;
        }
        return open;
    }

    private String keyToReport(Object key) {
        return entries.coveringHits(textOf(key));
    }

    private String textOf(Object key) {
        return key instanceof MapKey converted ? converted.text : entries.keyOf(key);
    }

    private record KeyCodec(CacheEntries entries, Codec<String> texts) implements Codec<Object> {
        @Override
        public Bytes encode(Object key) {
            return texts.encodeKey(key instanceof MapKey converted ? converted.text : entries.used(entries.keyOf(key)));
        }

        @Override
        public Object decode(Bytes bytes) {
            return new MapKey(texts.decode(bytes));
        }
    }

    private record ValueCodec(CacheEntries entries, boolean hasTimeToIdle) implements Codec<Value> {
        @Override
        public Bytes encode(Value value) {
            throw new UnsupportedOperationException("The near cache only reads entries.");
        }

        @Override
        public Value decode(Bytes bytes) {
            return new Value(entries.decode(bytes, 0), hasTimeToIdle);
        }
    }
}
