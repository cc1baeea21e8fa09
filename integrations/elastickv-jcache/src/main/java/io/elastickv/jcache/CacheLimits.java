package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.shared.OpenCache;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

    final OpenCache eviction;

    CacheLimits(ElastickvNode node, String map, CachePolicies.Settings settings, boolean hasExpiryPolicy) {
        this.node = node;
        this.map = map;
        this.policy = settings.policy();
        expiry = hasExpiryPolicy || !CacheRoom.isCache(map)
                ? null
                : Stream.concat(policy.timeToLive().stream(), policy.timeToIdle().map(IdleExpiry::lifetime).stream())
                        .min(Duration::compareTo)
                        .map(Expiry::after)
                        .orElse(null);
        idle = expiry != null && policy.timeToIdle().isPresent() ? new IdleExpiry(node) : null;
        eviction = CacheRoom.of(node).open(map, settings.evictable());
    }

    /** Returns whether a plain put over the given value, or over none, stores state. */
    boolean keeps(@Nullable Bytes stored) {
        return !eviction.rule().evicts(stored == null ? CacheEntryKind.COPY : CacheEntryKind.of(map, stored));
    }

    /**
     * Runs the write of one entry, or returns an empty optional if the entry does not fit. An entry that will not give
     * way has more room than a copy.
     */
    <R> Optional<R> writeIfRoom(Bytes storeKey, Bytes value, CacheEntryKind kind, Supplier<R> write) {
        long bytes = (long) storeKey.length() + value.length();
        // The store must report a value above its size limit, however much room there is.
        if (!CacheRoom.isCache(map) || bytes > Limits.MAX_VALUE_BYTES) {
            return Optional.of(write.get());
        }
        CacheRoom room = CacheRoom.of(node);
        boolean known = eviction.awaitRule();
        if (kind == CacheEntryKind.COPY) {
            eviction.copyWritten();
        }
        try {
            boolean givesWay = known && eviction.rule().evicts(kind);
            Optional<R> result = givesWay
                    ? room.writeIfRoom(bytes, write).or(() -> writeWithoutRoom(storeKey, bytes, write))
                    : Optional.of(room.writeState(map, bytes, () -> lengthOf(storeKey, stored(storeKey)), write));
            if (result.isPresent()) {
                policy.maxSize().ifPresent(max -> room.limitEntries(map, max, 1).join());
            }
            return result;
        } catch (OverloadedException e) {
            if (known && FullNode.isRefusal(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Runs a put that has found no room for a copy, if the put stores state or needs little room. */
    private <R> Optional<R> writeWithoutRoom(Bytes storeKey, long bytes, Supplier<R> write) {
        CacheRoom room = CacheRoom.of(node);
        Bytes old = stored(storeKey);
        long replacedBytes = lengthOf(storeKey, old);
        if (keeps(old)) {
            return Optional.of(room.writeState(map, bytes, () -> replacedBytes, write));
        }
        return room.fitsReserve(map, bytes, replacedBytes) ? Optional.of(write.get()) : Optional.empty();
    }

    private @Nullable Bytes stored(Bytes storeKey) {
        return node.store().get(storeKey).map(VersionedValue::value).orElse(null);
    }

    private static long lengthOf(Bytes storeKey, @Nullable Bytes stored) {
        return stored == null ? 0 : (long) storeKey.length() + stored.length() - Envelope.HEADER_BYTES;
    }

    /** Returns the exception for a write that has found no room and must not be skipped. */
    OverloadedException noRoom() {
        return CacheRoom.isCache(map) && !eviction.rule().evictsAll()
                ? FullNode.noRoomForState(map, CacheRoom.adviceOnState(map))
                : new OverloadedException(
                        "The cache " + map + " has no room for the value. Try again later, or add memory to the"
                                + " cluster.",
                        Duration.ofSeconds(1));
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

    /** Records a read for the eviction and the time to idle. See {@link IdleExpiry} for the result. */
    CompletableFuture<Boolean> used(Bytes storeKey, @Nullable Versioned<Bytes> found) {
        CacheRoom.of(node).used(storeKey);
        if (found != null && idle != null) {
            long deadlineMillis = policy.timeToLive().isEmpty()
                    ? Long.MAX_VALUE
                    : Envelope.decode(found.value()).deadlineMillis();
            return idle.accessed(
                    storeKey,
                    policy.timeToIdle().orElseThrow(),
                    found,
                    () -> Duration.ofMillis(deadlineMillis - System.currentTimeMillis()));
        }
        return IdleExpiry.SAFE;
    }
}
