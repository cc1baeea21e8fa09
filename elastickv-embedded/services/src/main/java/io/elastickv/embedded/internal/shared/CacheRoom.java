package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The service of a node that keeps caches from displacing other data (ADR 0090). Implementations are thread-safe. */
public interface CacheRoom {
    /** The prefix of the names of the maps that hold JCache caches. */
    String JCACHE_PREFIX = "jcache|";

    /** The prefix of the names of the maps that hold Spring caches. */
    String SPRING_PREFIX = "spring.cache.";

    /** The prefixes of the names of the maps that hold caches. */
    List<String> PREFIXES = List.of(JCACHE_PREFIX, SPRING_PREFIX);

    /** The service of a node that Elastickv did not create, which permits every write. */
    CacheRoom UNAVAILABLE = new CacheRoom() {};

    /** The admin of a node offers the service, so that an application's own proxy for the node does not hide it. */
    interface Provider {
        CacheRoom cacheRoom();
    }

    /** Returns the service of a node, which may be a {@link Wrapper}. */
    static CacheRoom of(ElastickvNode node) {
        return Wrapper.adminOf(node) instanceof Provider provider ? provider.cacheRoom() : UNAVAILABLE;
    }

    /**
     * Returns whether a map may give way to other data. Without its timestamps, Hibernate would trust outdated queries.
     * The node itself recognizes these regions, because nodes without the JCache module also evict.
     *
     * <p>The JCache jar of release 0.4.0 calls this method, so this interface must keep its package.
     */
    static boolean isCache(String map) {
        return PREFIXES.stream().anyMatch(map::startsWith)
                && !map.endsWith("default-update-timestamps-region")
                && !map.endsWith("org.hibernate.cache.spi.TimestampsRegion")
                && !map.endsWith("org.hibernate.cache.spi.UpdateTimestampsCache");
    }

    /** Returns the advice for a cache whose state takes much of a node's room. */
    static String adviceOnState(String map) {
        String cache = map.startsWith(JCACHE_PREFIX)
                ? "jcache.caches." + map.substring(map.indexOf('|', JCACHE_PREFIX.length()) + 1)
                : "cache.caches." + map.substring(SPRING_PREFIX.length());
        return "Entries from putIfAbsent and similar calls are state, and so are all entries of a cache with"
                + " evictable=false. State is never evicted. If the application can compute the entries again, set"
                + " elastickv." + cache + ".evictable=true. Otherwise, let the entries expire, or add memory to the"
                + " cluster.";
    }

    /**
     * Returns the names of the maps that hold caches and have entries. Blocks for at most five seconds.
     *
     * @throws io.elastickv.api.ElastickvException if a shard is unavailable
     */
    default List<String> storedCaches() {
        return List.of();
    }

    /** Returns the names of the Spring caches among the {@link #storedCaches}, without their maps' prefix. */
    default List<String> storedSpringCaches() {
        return storedCaches().stream()
                .filter(map -> map.startsWith(SPRING_PREFIX))
                .map(map -> map.substring(SPRING_PREFIX.length()))
                .toList();
    }

    /**
     * Announces a cache to the nodes that evict. Neither blocks nor throws.
     *
     * @param evictable whether all entries or none give way, or empty if the application has not said so
     */
    default OpenCache open(String map, Optional<Boolean> evictable) {
        return () -> evictable.orElse(true) ? CacheRule.DEFAULT : CacheRule.OFF;
    }

    /** Removes the stored rule of a destroyed cache. */
    default void forget(String map) {}

    /**
     * Returns whether a write that has found no room should be tried nevertheless. This keeps a quiet cache intact
     * while the traffic of another cache uses up the room.
     *
     * @param bytes the length of the entry
     * @param replacedBytes the length of the entry that the write replaces, or 0
     */
    default boolean fitsReserve(String map, long bytes, long replacedBytes) {
        return false;
    }

    /** Records a read of a store key, whether the key was found or not. */
    default void used(Bytes key) {}

    /** Returns false if a write would certainly be skipped. */
    default boolean hasRoom() {
        return true;
    }

    /** Runs a write if all nodes have room, and otherwise returns empty. May wait five seconds for a measurement. */
    default <T> Optional<T> writeIfRoom(long bytes, Supplier<T> write) {
        return Optional.of(write.get());
    }

    /** The non-blocking form of {@link #writeIfRoom}. */
    default <T> CompletableFuture<Optional<T>> writeIfRoomAsync(long bytes, Supplier<CompletableFuture<T>> write) {
        return write.get().thenApply(Optional::of);
    }

    /**
     * Runs the write of an entry that will not give way, unless the write would take the last few percent of a node.
     * May wait five seconds for a measurement.
     *
     * @param replacedBytes returns the length of the entry that the write replaces, or 0; is called only if room is
     *     short
     * @throws io.elastickv.api.OverloadedException as {@link FullNode#noRoomForState} if there is no room
     */
    default <T> T writeState(String map, long bytes, LongSupplier replacedBytes, Supplier<T> write) {
        return write.get();
    }

    /** The non-blocking form of {@link #writeState}. */
    default <T> CompletableFuture<T> writeStateAsync(
            String map, long bytes, long replacedBytes, Supplier<CompletableFuture<T>> write) {
        return write.get();
    }

    /**
     * Reports entries that were written to a bounded map. The next write should wait for the result, which completes
     * normally within five seconds, on a thread that must not be blocked.
     */
    default CompletableFuture<Boolean> limitEntries(String map, long max, int written) {
        return CompletableFuture.completedFuture(true);
    }

    /** Like {@link #limitEntries}, for the bytes of one written entry. */
    default CompletableFuture<Boolean> limitBytes(String map, long max, int written) {
        return CompletableFuture.completedFuture(true);
    }
}
