package io.elastickv.embedded.internal.eviction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The stored rules of the caches, as an evicting node has recently read them. Thread-safe, and never blocks. */
final class StoredRules {
    private static final long REFRESH_NANOS = 1_000_000_000L;
    private static final long VALID_NANOS = 5_000_000_000L;

    /** Limits the reads in flight, which count toward the node's limit for the application's requests. */
    private static final int READS_AT_A_TIME = 256;

    private record Read(CacheRule rule, long nanos) {}

    private final Store store;
    private final Map<String, Read> known = new ConcurrentHashMap<>();
    private final Set<String> reading = ConcurrentHashMap.newKeySet();

    StoredRules(Store store) {
        this.store = store.direct();
    }

    static Bytes keyOf(String map) {
        byte[] name = ("cache-rule:" + map).getBytes(UTF_8);
        return HiddenKeys.of(HiddenKeys.SETTING, KeySlot.of(name), name);
    }

    static Bytes encode(CacheRule rule) {
        return Bytes.utf8("\1" + rule.name());
    }

    /** Decodes a stored rule. A rule that this release does not know evicts nothing. */
    static CacheRule decode(Optional<VersionedValue> stored) {
        return stored.isEmpty()
                ? CacheRule.DEFAULT
                : Stream.of(CacheRule.values())
                        .filter(rule -> encode(rule).equals(stored.get().value()))
                        .findFirst()
                        .orElse(CacheRule.INHERITED_OFF);
    }

    /** Returns the rule of a cache, or null if this node has to read the rule first. */
    @Nullable
    CacheRule of(String map) {
        boolean knowsVersion = store.isActive(ClusterFeature.SERVICE_COMMANDS);
        if (!store.isActive(ClusterFeature.HIDDEN_KEYS)) {
            // Either the version is still unknown, or the cluster is too old to store rules.
            return knowsVersion && !map.startsWith(CacheRoom.JCACHE_PREFIX) ? CacheRule.DEFAULT : null;
        }
        Read last = known.get(map);
        long nowNanos = store.nanoTime();
        if ((last == null || nowNanos - last.nanos >= REFRESH_NANOS)
                && reading.size() < READS_AT_A_TIME
                && reading.add(map)) {
            CompletableFuture<Void> read = Futures.guarded(() -> store.async().get(keyOf(map)))
                    .thenAccept(found -> known.put(map, new Read(decode(found), nowNanos)));
            Futures.consume(read, done -> reading.remove(map), failure -> reading.remove(map));
        }
        return last != null && nowNanos - last.nanos < VALID_NANOS ? last.rule : null;
    }

    /** Releases the memory of the rules that are no longer valid. */
    void forgetOld() {
        known.values().removeIf(read -> store.nanoTime() - read.nanos >= VALID_NANOS);
    }
}
