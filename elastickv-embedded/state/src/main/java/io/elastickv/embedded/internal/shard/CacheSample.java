package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.query.InventoryAnswer.Item;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.EvictionSample.Candidate;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** Measures and samples the caches in local replicas (ADR 0090). Must not be used on an event loop. */
public final class CacheSample {
    /** From a slot with more keys of a cache, which share a hash tag, a sample takes only a part. */
    private static final int CROWDED = 256;

    private CacheSample() {}

    /** Returns the approximate memory of a map. */
    public static long memoryOf(Item map) {
        return map.bytes() + EvictionSample.ENTRY_OVERHEAD_BYTES * map.entries();
    }

    /** Returns the size of each cache, summed over the replicas. */
    public static List<Item> measure(List<ShardStateMachine> replicas, Predicate<String> isCache) {
        Map<byte[], Item> caches = new TreeMap<>(Arrays::compareUnsigned);
        for (ShardStateMachine replica : replicas) {
            replica.read(state -> cachesOf(state, isCache))
                    .forEach(cache -> caches.merge(cache.id(), cache, Item::plus));
        }
        return List.copyOf(caches.values());
    }

    /** Returns the names of the wanted maps that the replicas hold. */
    public static List<String> mapNames(List<ShardStateMachine> replicas, Predicate<String> wanted) {
        return replicas.stream()
                .map(replica -> replica.read(state -> state.store.mapPrefixes(new byte[0], Integer.MAX_VALUE)))
                .flatMap(List::stream)
                .map(ReservedKeys::mapName)
                .filter(wanted)
                .distinct()
                .toList();
    }

    private static List<Item> cachesOf(AppliedState state, Predicate<String> isCache) {
        return state.store.mapPrefixes(new byte[0], Integer.MAX_VALUE).stream()
                .filter(prefix -> !state.owned.isEmpty() && isCache.test(ReservedKeys.mapName(prefix)))
                .map(prefix ->
                        InventoryQueries.measure(state.store, prefix, state.owned.first(), state.owned.last(), 0))
                .toList();
    }

    /** Returns about a share of a map's entries, from the slots that follow a random slot. */
    public static List<Candidate> take(ShardStateMachine replica, byte[] prefix, double share, RandomGenerator random) {
        return replica.read(state -> {
            List<Candidate> found = new ArrayList<>();
            if (state.owned.isEmpty()) {
                return found;
            }
            ShardStore store = state.store;
            int first = state.owned.first();
            int last = state.owned.last();
            int wanted = (int) (share * store.countMap(prefix, first, last, 0) + random.nextDouble());
            int start = random.nextInt(first, last + 1);
            long keyBytes = 0;
            for (int[] range : new int[][] {{start, last}, {first, start - 1}}) {
                for (int slot = store.nextSlot(range[0], prefix);
                        slot <= range[1] && found.size() < wanted && keyBytes < EvictionSample.MAX_KEY_BYTES;
                        slot = store.nextSlot(slot + 1, prefix)) {
                    for (byte[] key : keysOf(store, slot, prefix, random)) {
                        EntryInfo entry = store.describe(slot, key);
                        if (entry != null) {
                            found.add(new Candidate(
                                    replica, key, entry.version(), entry.expiresAtMillis(), entry.valueLength()));
                            keyBytes += key.length;
                        }
                    }
                }
            }
            return found;
        });
    }

    private static List<byte[]> keysOf(ShardStore store, int slot, byte[] prefix, RandomGenerator random) {
        List<byte[]> lowest = store.keys(slot, slot, prefix, CROWDED);
        if (lowest.size() < CROWDED) {
            return lowest;
        }
        long start = ScanPosition.order(slot, random.nextInt(EvictionSample.HASHES));
        List<byte[]> scanned = store.scan(start, ScanPosition.order(slot + 1, 0), 4 * CROWDED).keys().stream()
                .filter(key -> ReservedKeys.startsWith(key, prefix))
                .toList();
        return scanned.size() < CROWDED / 4 ? lowest : scanned;
    }
}
