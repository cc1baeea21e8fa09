package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.query.InventoryAnswer.Item;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.CacheSample;
import io.elastickv.embedded.internal.shard.EvictionSample.Candidate;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRule;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Finds the entries of a cache that its rule lets give way (ADR 0090). Must not be used on an event loop. */
final class EvictableEntries {
    // The limits of the sample whose values show how much of a cache is evictable.
    private static final int MIN_PROBES = 32;
    private static final int MAX_PROBES = 256;
    private static final double PROBED_BYTES = 1 << 20;

    private EvictableEntries() {}

    /** Estimates the size of those entries of a cache that its rule lets give way. */
    static Item sizeOf(List<ShardStateMachine> replicas, Item cache, CacheRule rule, RandomGenerator random) {
        if (rule.evictsAll() || cache.entries() == 0) {
            return cache;
        }
        List<Candidate> sample = new ArrayList<>();
        if (!rule.evictsNone()) {
            double probes = Math.max(
                    MIN_PROBES, Math.min(MAX_PROBES, PROBED_BYTES * cache.entries() / CacheSample.memoryOf(cache)));
            replicas.forEach(
                    replica -> sample.addAll(CacheSample.take(replica, cache.id(), probes / cache.entries(), random)));
        }
        List<Candidate> evictable = among(sample, rule);
        return evictable.isEmpty()
                ? new Item(cache.id(), 0, 0, true)
                : new Item(
                        cache.id(),
                        Math.max(1, cache.entries() * evictable.size() / sample.size()),
                        Math.round(cache.bytes() * lengthOf(evictable) / lengthOf(sample)),
                        true);
    }

    private static double lengthOf(List<Candidate> entries) {
        return entries.stream()
                .mapToDouble(entry -> entry.key().length + entry.valueLength())
                .sum();
    }

    /** Returns those sampled entries of a cache that its rule lets give way. */
    static List<Candidate> among(List<Candidate> sample, CacheRule rule) {
        if (rule.evictsAll() || sample.isEmpty()) {
            return sample;
        }
        String map = ReservedKeys.mapName(sample.get(0).key());
        return sample.stream()
                .filter(entry -> {
                    Bytes value = entry.value();
                    return value != null && rule.evicts(CacheEntryKind.of(map, value));
                })
                .toList();
    }
}
