package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The options of a {@link NearCache}. Instances are immutable.
 *
 * <pre>{@code
 * NearCache<String, Long> cache = prices.cached(NearCacheOptions.defaults()
 *         .withMaxEntries(50_000)
 *         .withMaxStaleness(Duration.ofSeconds(2)));
 * }</pre>
 */
public final class NearCacheOptions {
    private static final NearCacheOptions DEFAULTS =
            new NearCacheOptions(10_000, 32L << 20, Duration.ofSeconds(10), null, true, null);

    private final int maxEntries;
    private final long maxBytes;
    private final Duration maxStaleness;
    private final @Nullable Duration expireAfterAccess;
    private final boolean cachesAbsentKeys;
    private final @Nullable Function<Object, @Nullable Object> keyCopier;

    private NearCacheOptions(
            int maxEntries,
            long maxBytes,
            Duration maxStaleness,
            @Nullable Duration expireAfterAccess,
            boolean cachesAbsentKeys,
            @Nullable Function<Object, @Nullable Object> keyCopier) {
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
        this.maxStaleness = maxStaleness;
        this.expireAfterAccess = expireAfterAccess;
        this.cachesAbsentKeys = cachesAbsentKeys;
        this.keyCopier = keyCopier;
    }

    /**
     * Returns the default options: at most 10,000 entries and 32 MiB, a staleness limit of 10 seconds, and no expiry
     * after access. The absence of a key is cached.
     *
     * @return the default options
     */
    public static NearCacheOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns options that limit the number of entries. A full cache prefers the entries that are read most often.
     *
     * @param entries the maximum number of entries
     * @return the new options
     * @throws IllegalArgumentException if {@code entries} is not positive
     */
    public NearCacheOptions withMaxEntries(int entries) {
        requirePositive(entries > 0, "maxEntries", entries);
        return new NearCacheOptions(entries, maxBytes, maxStaleness, expireAfterAccess, cachesAbsentKeys, keyCopier);
    }

    /**
     * Returns options that limit the total size of the entries. The size of an entry is the length of the encoded key,
     * plus the length of the encoded value, plus 200 bytes of overhead. The decoded objects may occupy more memory than
     * this size.
     *
     * <p>A cache with both small and large entries may start evicting before it reaches {@code maxEntries} or
     * {@code maxBytes}. The reason is that the cache enforces both limits with one byte count, in which every entry
     * counts as at least {@code maxBytes / maxEntries} bytes. For example, with limits of 1,000 entries and 1 MB, an
     * entry of 300 bytes counts as 1 kB. The cache never evicts while it holds less than half of {@code maxEntries} and
     * less than half of {@code maxBytes}.
     *
     * @param bytes the maximum size in bytes, or {@link Long#MAX_VALUE} for no limit
     * @return the new options
     * @throws IllegalArgumentException if {@code bytes} is not positive
     */
    public NearCacheOptions withMaxBytes(long bytes) {
        requirePositive(bytes > 0, "maxBytes", bytes);
        return new NearCacheOptions(maxEntries, bytes, maxStaleness, expireAfterAccess, cachesAbsentKeys, keyCopier);
    }

    /**
     * Returns options that limit how far a cached value can be out of date. The age of a cached entry counts from the
     * moment when the cache began to read the entry from the cluster. Once the age reaches the limit, the cache reads
     * the entry again.
     *
     * <p>The staleness limit does not depend on change notifications. The limit therefore also holds if notifications
     * are late, or if the node is cut off from the cluster.
     *
     * @param limit the staleness limit
     * @return the new options
     * @throws IllegalArgumentException if {@code limit} is not positive
     */
    public NearCacheOptions withMaxStaleness(Duration limit) {
        requirePositive(limit.compareTo(Duration.ZERO) > 0, "maxStaleness", limit);
        return new NearCacheOptions(maxEntries, maxBytes, limit, expireAfterAccess, cachesAbsentKeys, keyCopier);
    }

    /**
     * Returns options under which the cache drops an entry that has not been read for some time. The entry stays in the
     * map.
     *
     * @param time the time since the last read
     * @return the new options
     * @throws IllegalArgumentException if {@code time} is not positive
     */
    public NearCacheOptions withExpireAfterAccess(Duration time) {
        requirePositive(time.compareTo(Duration.ZERO) > 0, "expireAfterAccess", time);
        return new NearCacheOptions(maxEntries, maxBytes, maxStaleness, time, cachesAbsentKeys, keyCopier);
    }

    /**
     * Returns options under which the absence of a key is not cached, so every read of an absent key asks the cluster.
     *
     * @return the new options
     */
    public NearCacheOptions withoutAbsentKeys() {
        return new NearCacheOptions(maxEntries, maxBytes, maxStaleness, expireAfterAccess, false, keyCopier);
    }

    /**
     * Returns options that make reads faster: the cache finds an entry by the key's {@code equals} and
     * {@code hashCode}. By default, every read encodes its key instead, which is slower but safe for mutable keys.
     *
     * <p>A lookup by {@code equals} is safe only if the stored key never changes, so the cache stores a copy that
     * {@code copier} makes. If all keys are immutable, pass {@code key -> key}.
     *
     * @param copier a function that returns an immutable copy of a key. The copy must equal the key. Equal keys must
     *     have the same encoded bytes. The function may return null for a key, which the cache then encodes on every
     *     read.
     * @return the new options
     */
    public NearCacheOptions withKeyCopier(Function<Object, @Nullable Object> copier) {
        Objects.requireNonNull(copier, "copier");
        return new NearCacheOptions(maxEntries, maxBytes, maxStaleness, expireAfterAccess, cachesAbsentKeys, copier);
    }

    /**
     * Returns the limit on the number of entries.
     *
     * @return the maximum number of entries
     */
    public int maxEntries() {
        return maxEntries;
    }

    /**
     * Returns the limit on the total size of the entries.
     *
     * @return the maximum size in bytes, or {@link Long#MAX_VALUE} if there is no limit
     */
    public long maxBytes() {
        return maxBytes;
    }

    /**
     * Returns how far a cached value can be out of date.
     *
     * @return the staleness limit
     */
    public Duration maxStaleness() {
        return maxStaleness;
    }

    /**
     * Returns the time after which an unused entry is dropped.
     *
     * @return the time since the last read, or an empty optional if unused entries are kept
     */
    public Optional<Duration> expireAfterAccess() {
        return Optional.ofNullable(expireAfterAccess);
    }

    /**
     * Returns whether the absence of a key is cached.
     *
     * @return false if {@link #withoutAbsentKeys} was called
     */
    public boolean cachesAbsentKeys() {
        return cachesAbsentKeys;
    }

    /**
     * Returns the function that was passed to {@link #withKeyCopier}.
     *
     * @return the function, or an empty optional if every read encodes its key
     */
    public Optional<Function<Object, @Nullable Object>> keyCopier() {
        return Optional.ofNullable(keyCopier);
    }

    private static void requirePositive(boolean positive, String option, Object value) {
        if (!positive) {
            throw new IllegalArgumentException(option + " = " + value + ": must be positive");
        }
    }
}
