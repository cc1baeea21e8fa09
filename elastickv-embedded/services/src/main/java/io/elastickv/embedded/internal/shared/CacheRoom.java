package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The service of a node that keeps caches from displacing other data (ADR 0090). Implementations are thread-safe. */
public interface CacheRoom {
    /** The prefix of the names of the maps that hold JCache caches. */
    String JCACHE_PREFIX = "jcache|";

    /** The prefixes of the names of the maps that hold caches. */
    List<String> PREFIXES = List.of(JCACHE_PREFIX, "spring.cache.");

    /** The service of a node that Elastickv did not create, which permits every write. */
    CacheRoom UNAVAILABLE = new CacheRoom() {};

    /** The admin of a node offers the service, so that an application's own proxy for the node does not hide it. */
    interface Provider {
        CacheRoom cacheRoom();
    }

    /** Returns the service of a node, which may be a {@link Wrapper}. */
    static CacheRoom of(ElastickvNode node) {
        try {
            return Wrapper.unwrap(Wrapper.unwrap(node).admin()) instanceof Provider provider
                    ? provider.cacheRoom()
                    : UNAVAILABLE;
        } catch (UnsupportedOperationException e) {
            return UNAVAILABLE;
        }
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
