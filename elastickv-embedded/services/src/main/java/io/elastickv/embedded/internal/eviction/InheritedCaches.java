package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Condition;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.shard.CacheSample;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Records which JCache caches come from release 0.4.0. The values of 0.3.0 and 0.4.0 look alike, so only the cluster
 * version shows which release ran last. The application may open a cache long after that version has been raised.
 */
public final class InheritedCaches {
    private final Store store;
    private final Executor readers;
    private final Supplier<List<ShardStateMachine>> replicas;
    private final OncePerInterval searches = new OncePerInterval(Duration.ofSeconds(2));
    private final Set<String> recorded = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<Boolean> search = completedFuture(true);

    public InheritedCaches(Store store, Executor readers, Supplier<List<ShardStateMachine>> replicas) {
        this.store = store.evenIfFull().direct();
        this.readers = readers;
        this.replicas = replicas;
    }

    static boolean hasVersionOf040(Store store) {
        return store.isActive(ClusterFeature.EVICTED_JCACHE) && !store.isActive(ClusterFeature.MARKED_CACHE_ENTRIES);
    }

    /** Starts a search of this node's replicas if one is due. Call this method periodically, from one thread. */
    public void check() {
        if (hasVersionOf040(store) && search.isDone() && searches.tryAcquire(store.nanoTime())) {
            search = Futures.guarded(() -> completedFuture(true).thenComposeAsync(start -> recordAll(), readers));
            Futures.ignore(search, "recording the caches of release 0.4.0");
        }
    }

    private CompletableFuture<Boolean> recordAll() {
        CompletableFuture<Boolean> done = completedFuture(true);
        List<String> jcacheMaps = CacheSample.mapNames(
                replicas.get(), map -> map.startsWith(CacheRoom.JCACHE_PREFIX) && CacheRoom.isCache(map));
        for (String map : jcacheMaps) {
            if (!recorded.contains(map)) {
                done = done.thenCompose(previous -> record(map));
            }
        }
        return done;
    }

    private CompletableFuture<Boolean> record(String map) {
        PutOptions ifAbsent = PutOptions.defaults().when(Condition.absent());
        return store.async()
                .put(StoredRules.keyOf(map), StoredRules.encode(CacheRule.INHERITED_UNDECIDED), ifAbsent)
                .thenApply(result -> recorded.add(map));
    }
}
