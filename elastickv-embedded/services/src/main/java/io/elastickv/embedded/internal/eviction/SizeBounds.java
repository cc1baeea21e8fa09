package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.InventoryAnswer;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.shard.CacheSample;
import io.elastickv.embedded.internal.shared.CacheRoom;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Holds this node's {@link SizeKeeper}s, each of which enforces the maximum size of one named map. All objects that
 * access the same map with the same maximum size share one keeper. Thread-safe.
 */
public final class SizeBounds {
    /**
     * While this node has more {@link SizeKeeper}s than this number, each one is discarded as soon as it becomes idle.
     */
    private static final int REMEMBERED = 256;

    /**
     * The maximum size of a map.
     *
     * @param inBytes whether {@code max} limits the length of the keys and values instead of the number of entries
     * @param byUse whether eviction considers how the keys are read
     */
    public record Bound(String map, long max, boolean inBytes, boolean byUse) {
        public Bound {
            if (max < 1) {
                throw new IllegalArgumentException("maxSize = " + max + ": must be positive");
            }
        }

        /** Creates the bound of a view, under which only a cache evicts by use. */
        public Bound(String map, long maxEntries) {
            this(map, maxEntries, false, CacheRoom.isCache(map));
        }

        public static Bound ofPolicy(String map, long maxEntries) {
            return new Bound(map, maxEntries, false, true);
        }
    }

    private final String node;
    private final Store store;
    private final KeyUses uses;
    private final Map<Bound, SizeKeeper> keepers = new ConcurrentHashMap<>();

    public SizeBounds(String node, Store store, KeyUses uses) {
        this.node = node;
        this.store = store;
        this.uses = uses;
    }

    /** Reports writes to the keeper of a map. See {@link SizeKeeper#written}. */
    public CompletableFuture<Boolean> written(Bound bound, int entries) {
        return keepers.computeIfAbsent(bound, this::newKeeper).written(entries);
    }

    /** Records a read of a store key, whether the key was found or not. */
    public void used(Bytes key) {
        uses.used(key);
    }

    /** Stops enforcing each matching bound until the next write with it. An eviction in progress continues. */
    public void forget(Predicate<Bound> outdated) {
        keepers.forEach((bound, keeper) -> {
            if (outdated.test(bound) && keepers.remove(bound, keeper)) {
                keeper.stop();
            }
        });
    }

    /** Evicts a tenth of the largest cache, unless the caches together have less than {@code leastBytes}. */
    CompletableFuture<Boolean> shrinkLargestCache(long leastBytes, Predicate<String> givesWay) {
        return Futures.all(CacheRoom.PREFIXES.stream()
                        .map(prefix -> Inventory.firstMaps(store, ReservedKeys.beforeMaps(prefix))))
                .thenCompose(pages -> {
                    Map<String, InventoryAnswer.Item> caches = new TreeMap<>();
                    pages.forEach(caches::putAll);
                    caches.keySet().removeIf(name -> !CacheRoom.isCache(name) || !givesWay.test(name));
                    if (caches.values().stream()
                                    .mapToLong(CacheSample::memoryOf)
                                    .sum()
                            <= leastBytes) {
                        return CompletableFuture.completedFuture(false);
                    }
                    var largest = Collections.max(caches.values(), Comparator.comparingLong(CacheSample::memoryOf));
                    Bound bound = new Bound(ReservedKeys.mapName(largest.id()), Math.max(1, largest.entries() - 1));
                    MapEviction eviction = new MapEviction(node, store, uses, bound);
                    return eviction.measure()
                            .thenCompose(size -> eviction.run())
                            .thenApply(removed -> true);
                });
    }

    private SizeKeeper newKeeper(Bound bound) {
        return new SizeKeeper(store, bound, new MapEviction(node, store, uses, bound), idle -> {
            if (keepers.size() > REMEMBERED) {
                keepers.remove(bound, idle);
            }
        });
    }
}
