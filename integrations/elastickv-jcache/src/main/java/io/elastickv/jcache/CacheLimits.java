package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Versioned;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps a cache within the nodes' memory, and within the expiry and size that properties have set. Thread-safe. */
final class CacheLimits {
    private final ElastickvNode node;
    private final String map;
    private final MapPolicy policy;
    private final @Nullable IdleExpiry idle;

    /** The expiry of a written entry, or null if the cache's {@code ExpiryPolicy} decides. */
    final @Nullable Expiry expiry;

    CacheLimits(ElastickvNode node, String map, MapPolicy policy, boolean hasExpiryPolicy) {
        this.node = node;
        this.map = map;
        this.policy = policy;
        expiry = hasExpiryPolicy || !CacheRoom.isCache(map)
                ? null
                : Stream.concat(policy.timeToLive().stream(), policy.timeToIdle().map(IdleExpiry::lifetime).stream())
                        .min(Duration::compareTo)
                        .map(Expiry::after)
                        .orElse(null);
        idle = expiry != null && policy.timeToIdle().isPresent() ? new IdleExpiry(node) : null;
    }

    /** Runs the write of one entry, or returns an empty optional if the entry does not fit. */
    <R> Optional<R> writeIfRoom(long bytes, Supplier<R> write) {
        // The store must report a value above its size limit, however much room there is.
        if (!CacheRoom.isCache(map) || bytes > Limits.MAX_VALUE_BYTES) {
            return Optional.of(write.get());
        }
        CacheRoom room = CacheRoom.of(node);
        try {
            Optional<R> result = room.writeIfRoom(bytes, write);
            if (result.isPresent()) {
                policy.maxSize().ifPresent(max -> room.limitEntries(map, max, 1).join());
            }
            return result;
        } catch (OverloadedException e) {
            if (FullNode.isRefusal(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Returns the {@link Envelope#deadlineMillis} of a new value. Older nodes cannot read a value with a deadline. */
    long deadlineMillis() {
        return idle != null
                        && NodeInternals.find(node)
                                .filter(it -> it.isActive(ClusterFeature.MAP_POLICIES))
                                .isPresent()
                ? policy.timeToLive()
                        .map(life -> System.currentTimeMillis() + life.toMillis())
                        .orElse(0L)
                : 0;
    }

    /** Records a read, which protects the entry from eviction and from the time to idle. */
    void used(Bytes storeKey, @Nullable Versioned<Bytes> found) {
        CacheRoom.of(node).used(storeKey);
        if (found != null && idle != null) {
            long deadlineMillis = policy.timeToLive().isEmpty()
                    ? Long.MAX_VALUE
                    : Envelope.decode(found.value()).deadlineMillis();
            idle.accessed(
                    storeKey,
                    policy.timeToIdle().orElseThrow(),
                    found.version(),
                    () -> Duration.ofMillis(deadlineMillis - System.currentTimeMillis()));
        }
    }
}
