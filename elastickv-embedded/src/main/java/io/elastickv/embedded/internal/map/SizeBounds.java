package io.elastickv.embedded.internal.map;

import io.elastickv.embedded.internal.routing.Store;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Gives each bounded map one {@link SizeKeeper} on this node, however many views it has. Thread-safe. */
public final class SizeBounds {
    /** Beyond so many maps, those that are not being written are forgotten. */
    private static final int REMEMBERED = 256;

    record Bound(String map, long maxEntries) {
        Bound {
            if (maxEntries < 1) {
                throw new IllegalArgumentException("maxSize = " + maxEntries + ": must be positive");
            }
        }
    }

    private final String node;
    private final Store store;
    private final Map<Bound, SizeKeeper> keepers = new ConcurrentHashMap<>();

    public SizeBounds(String node, Store store) {
        this.node = node;
        this.store = store;
    }

    /** See {@link SizeKeeper#written}. */
    CompletableFuture<Boolean> written(Bound bound, int entries) {
        return keepers.computeIfAbsent(bound, this::newKeeper).written(entries);
    }

    private SizeKeeper newKeeper(Bound bound) {
        return new SizeKeeper(store, bound.maxEntries, new Eviction(node, store, bound), idle -> {
            if (keepers.size() > REMEMBERED) {
                keepers.remove(bound, idle);
            }
        });
    }
}
