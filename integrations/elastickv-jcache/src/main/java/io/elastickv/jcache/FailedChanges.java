package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.Outages;
import io.elastickv.embedded.internal.shared.PendingLoads;
import io.elastickv.embedded.internal.shared.StaleEntries;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/** Has the entries of a cache removed that failed changes may have left outdated. Thread-safe. */
final class FailedChanges {

    /** Reports a write that was refused for lack of room, and has already dealt with the old value. */
    static final class NoRoomException extends CacheException {
        private static final long serialVersionUID = 1L;

        NoRoomException(OverloadedException cause) {
            super(cause);
        }
    }

    final Outages outages;
    final StaleEntries stale;
    private final KeyValueStore store;
    private final DistributedMap<Bytes, Bytes> map;
    private final PendingLoads<Bytes> loads;

    FailedChanges(
            ElastickvNode node, DistributedMap<Bytes, Bytes> map, PendingLoads<Bytes> loads, Predicate<Bytes> isState) {
        this.outages = Outages.of(node);
        this.stale = outages.staleEntries(map.name(), loads.mapName(), isState);
        this.store = node.store();
        this.map = map;
        this.loads = loads;
    }

    /** Throws if the key's shard is known to be unavailable, and removes an entry that a failed change has outdated. */
    void prepare(Bytes storeKey) {
        Calls.run(() -> {
            outages.check(storeKey, false);
            stale.repair(storeKey);
        });
    }

    /** Runs a change that outdates the present values of the keys. If the change fails, state keeps its value. */
    <T extends @Nullable Object> T replacing(Stream<Bytes> keys, Supplier<T> change) {
        return run(change, () -> keys.filter(this::mayExist).map(map::storeKey).forEach(stale::putFailed));
    }

    <T extends @Nullable Object> T removing(Stream<Bytes> keys, Supplier<T> removal) {
        return run(removal, () -> keys.map(map::storeKey).forEach(stale::evictionFailed));
    }

    void clearing(Runnable clear) {
        run(
                () -> {
                    clear.run();
                    return true;
                },
                stale::allFailed);
    }

    private static <T extends @Nullable Object> T run(Supplier<T> change, Runnable onFailure) {
        try {
            return change.get();
        } catch (CacheException e) {
            // The subclasses report a lack of room, or a failure of the application's own code.
            if (e.getClass() == CacheException.class
                    && e.getCause() instanceof ElastickvException cause
                    && !(cause instanceof InvalidRequestException)
                    && !FullNode.isRefusal(cause)) {
                onFailure.run();
            }
            throw e;
        }
    }

    /** While a shard serves only reads, the puts that follow misses must not make the other entries unreadable. */
    private boolean mayExist(Bytes key) {
        Bytes at = map.storeKey(key);
        try {
            return !outages.stops(at, true)
                    || outages.stops(at, false)
                    || !store.getAll(List.of(at, loads.markerOf(key))).values().isEmpty();
        } catch (ElastickvException e) {
            return true;
        }
    }
}
