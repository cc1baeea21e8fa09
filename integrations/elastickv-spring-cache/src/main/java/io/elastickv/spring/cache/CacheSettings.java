package io.elastickv.spring.cache;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that determine how a cache stores its entries. Instances are immutable.
 *
 * <pre>{@code
 * CacheSettings settings = CacheSettings.defaults()
 *         .withValues(User.class, Codecs.json(User.class))
 *         .withTimeToLive(Duration.ofMinutes(10));
 * }</pre>
 */
public final class CacheSettings {
    static final long UNBOUNDED = Long.MAX_VALUE;

    /**
     * Holds the values of the settings. An instance is modified only while it is being prepared, and never after a
     * {@code CacheSettings} object has received it.
     */
    private static final class Options implements Cloneable {
        Codec<Object> values = new SerializedValues();

        @Nullable
        Duration timeToLive;

        @Nullable
        Duration timeToIdle;

        @Nullable
        NearCacheOptions nearCache;

        Optional<Boolean> evictable = Optional.empty();
        long maxSize = UNBOUNDED;
        long maxBytes = UNBOUNDED;
        Duration maxLoadWait = Duration.ofSeconds(30);
        boolean nullValues = true;
        boolean hashTags = true;
        boolean backgroundWrites;
        boolean transactionAware;

        Options copy() {
            try {
                return (Options) clone();
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private final Options options;

    private CacheSettings(Options options) {
        this.options = options;
    }

    private CacheSettings with(Consumer<Options> change) {
        Options changed = options.copy();
        change.accept(changed);
        return new CacheSettings(changed);
    }

    /**
     * Returns the default settings. Entries do not expire, and null values are cached. A cache has no size limit of its
     * own, but shrinks when the memory of a node becomes scarce. Values are stored with Java serialization, and must be
     * records or implement {@link java.io.Serializable}.
     *
     * @return the default settings
     */
    public static CacheSettings defaults() {
        return new CacheSettings(new Options());
    }

    /**
     * Returns settings that accept only values of one type and store the values with a codec.
     *
     * @param <T> the type of the values
     * @param type the class of the values
     * @param codec the codec for the values, which never receives null
     * @return the new settings
     */
    public <T> CacheSettings withValues(Class<T> type, Codec<T> codec) {
        Codec<Object> checked = Codecs.of(codec.typeName(), value -> codec.encode(type.cast(value)), codec::decode);
        return with(changed -> changed.values = checked);
    }

    /**
     * Returns settings under which each entry expires a fixed time after it was written.
     *
     * @param time the time to live, at least one millisecond
     * @return the new settings
     * @throws IllegalArgumentException if the time is shorter than one millisecond
     */
    public CacheSettings withTimeToLive(Duration time) {
        requireMillis("timeToLive", time);
        return with(changed -> changed.timeToLive = time);
    }

    /**
     * Returns settings under which an entry expires when no node has read or written the entry for the given time.
     *
     * <p>To save writes, the cache does not extend the expiry at every read. An idle entry may therefore stay up to 25
     * % longer than the given time. If the cache also has a time to live, reads never keep an entry beyond the time to
     * live.
     *
     * @param time the time to idle, at least one millisecond
     * @return the new settings
     * @throws IllegalArgumentException if the time is shorter than one millisecond
     */
    public CacheSettings withTimeToIdle(Duration time) {
        requireMillis("timeToIdle", time);
        return with(changed -> changed.timeToIdle = time);
    }

    /**
     * Returns settings that limit the number of entries, as {@link DistributedMap#withMaxSize} describes.
     *
     * @param entries the maximum number of entries
     * @return the new settings
     * @throws IllegalArgumentException if {@code entries} is not positive
     */
    public CacheSettings withMaxSize(long entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("maxSize = " + entries + ": must be positive");
        }
        return with(changed -> changed.maxSize = entries);
    }

    /**
     * Returns settings that limit the total length of the stored keys and values, counted for one replica. The least
     * used entries are evicted in the background, so the cache can exceed the limit temporarily. A value that is larger
     * than the limit is not cached.
     *
     * @param bytes the maximum number of bytes
     * @return the new settings
     * @throws IllegalArgumentException if {@code bytes} is not positive
     */
    public CacheSettings withMaxBytes(long bytes) {
        if (bytes < 1) {
            throw new IllegalArgumentException("maxBytes = " + bytes + ": must be positive");
        }
        return with(changed -> changed.maxBytes = bytes);
    }

    /**
     * Returns settings under which all entries or none are evicted when a node is short of memory. By default, all
     * entries are evicted except those that {@code putIfAbsent} has created. Expiry and size limits apply in any case.
     *
     * @param evictable true to evict all entries, or false to evict none and to fail a put on a full node
     * @return the new settings
     */
    public CacheSettings withEvictable(boolean evictable) {
        return with(changed -> changed.evictable = Optional.of(evictable));
    }

    /**
     * Returns settings that limit how long a call with {@code sync = true} waits for another caller's load of the same
     * key. After that time, one waiting caller on each node runs its own loader. The default is 30 seconds.
     *
     * <p>If several loads fail in a row, the limit applies to a caller's total wait. A cached method that another
     * cached method calls waits at most five seconds. If both methods use the same cache and key, the inner method runs
     * at once, and the cache stores the result of the outer method.
     *
     * @param time the longest wait, at least one millisecond
     * @return the new settings
     * @throws IllegalArgumentException if the time is shorter than one millisecond
     */
    public CacheSettings withMaxLoadWait(Duration time) {
        requireMillis("maxLoadWait", time);
        return with(changed -> changed.maxLoadWait = time);
    }

    /**
     * Returns settings under which {@code put}, {@code evict} and {@code clear} always write in the background, without
     * waiting for the cluster. By default, only reactive callers get this behavior.
     *
     * <p>Reads through the same cache manager see a background write at once. Other nodes see the write a little later.
     *
     * <p>{@code putIfAbsent} always waits for the cluster. {@code evictIfPresent} and {@code invalidate} wait on
     * ordinary threads. On an event loop, {@code evictIfPresent} returns false.
     *
     * <p>The writes of one key keep their order. All caches of a manager share a queue of 32 MiB, or of an eighth of
     * the heap if that is less. A put that does not fit becomes an eviction. If an eviction does not fit, the whole
     * cache is cleared. A failed eviction is retried for up to one hour.
     *
     * @return the new settings
     */
    public CacheSettings withBackgroundWrites() {
        return with(changed -> changed.backgroundWrites = true);
    }

    /**
     * Returns settings under which {@code put}, {@code evict} and {@code clear} take effect only when the caller's
     * Spring transaction commits. Until then, even that transaction reads the previous entries. Outside a transaction,
     * and in a reactive transaction, the methods take effect at once.
     *
     * <p>{@code putIfAbsent}, {@code evictIfPresent} and {@code invalidate} always take effect at once. A value that is
     * loaded with {@code sync = true} is cached at once, and is evicted unless the transaction commits.
     *
     * @return the new settings
     */
    public CacheSettings withTransactionAwareness() {
        return with(changed -> changed.transactionAware = true);
    }

    /**
     * Returns settings under which a cache rejects a null value with an {@link IllegalArgumentException}, as Spring's
     * own caches do.
     *
     * @return the new settings
     */
    public CacheSettings withoutNullValues() {
        return with(changed -> changed.nullValues = false);
    }

    /**
     * Returns settings that spread all keys over the cluster, even keys that contain braces. By default, text in braces
     * is a {@linkplain io.elastickv.api.KeySlot hash tag}, and all keys with the same tag share one slot. An example of
     * such a key is <code>/users/{id}/7</code>.
     *
     * <p>All nodes must agree on whether a cache uses hash tags. After the setting has changed, the cache does not find
     * the entries that were written before.
     *
     * @return the new settings
     */
    public CacheSettings withoutHashTags() {
        return with(changed -> changed.hashTags = false);
    }

    /**
     * Returns settings under which each node keeps a local copy of the entries that the node reads. A node sees its own
     * writes at once. The writes of other nodes become visible after a short delay, which is at most the staleness
     * limit in the options.
     *
     * <p>All callers on a node receive the same object from the near cache. Callers must not modify that object.
     *
     * <p>A hit is fastest if the key is a string, number, enum, {@code UUID}, {@code java.time} value,
     * {@code PageRequest} or {@code Sort}, or a record, list, set or argument list of such values. Other keys are first
     * converted to text, as are all keys while a background write is in progress. The caller may modify a key after the
     * call, except for a list that was passed to {@code Sort.by(list)}, which keeps a reference to the list.
     *
     * @param nearCache the limits of the near cache; the options for absent keys and for copying keys are ignored
     * @return the new settings
     */
    public CacheSettings withNearCache(NearCacheOptions nearCache) {
        Objects.requireNonNull(nearCache, "nearCache");
        return with(changed -> changed.nearCache = nearCache);
    }

    private static void requireMillis(String setting, Duration time) {
        if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofMillis(Long.MAX_VALUE)) > 0) {
            throw new IllegalArgumentException(
                    setting + " = " + time + ": must be at least 1 ms, and representable in milliseconds");
        }
    }

    <V> DistributedMap<String, V> open(ElastickvNode node, String mapName, Codec<V> values) {
        var map = node.map(mapName, keyCodec(), values).withExpiry(expiry());
        return isBounded() ? map.withMaxSize(options.maxSize) : map;
    }

    /** Returns these settings with the form of keys of other settings, in which a cache has already stored entries. */
    CacheSettings withKeysOf(CacheSettings other) {
        return with(changed -> changed.hashTags = other.options.hashTags);
    }

    Optional<NearCacheOptions> nearCache() {
        return Optional.ofNullable(options.nearCache);
    }

    Optional<Boolean> evictable() {
        return options.evictable;
    }

    boolean allowsNullValues() {
        return options.nullValues;
    }

    boolean writesInBackground() {
        return options.backgroundWrites;
    }

    boolean isTransactionAware() {
        return options.transactionAware;
    }

    Codec<String> keyCodec() {
        return options.hashTags ? Codecs.utf8() : Codecs.withoutHashTag(Codecs.utf8());
    }

    Codec<Optional<Object>> valueCodec() {
        return new NullableCodec(options.values);
    }

    /** Returns the expiry of an entry that has just been written. */
    Expiry expiry() {
        return Stream.concat(timeToLive().stream(), timeToIdle().map(IdleExpiry::lifetime).stream())
                .min(Duration::compareTo)
                .map(Expiry::after)
                .orElse(Expiry.never());
    }

    Optional<Duration> timeToLive() {
        return Optional.ofNullable(options.timeToLive);
    }

    Optional<Duration> timeToIdle() {
        return Optional.ofNullable(options.timeToIdle);
    }

    Duration maxLoadWait() {
        return options.maxLoadWait;
    }

    /** Returns the limit in bytes, or {@link #UNBOUNDED}. */
    long maxBytes() {
        return options.maxBytes;
    }

    long maxSize() {
        return options.maxSize;
    }

    boolean isBounded() {
        return options.maxSize != UNBOUNDED;
    }
}
