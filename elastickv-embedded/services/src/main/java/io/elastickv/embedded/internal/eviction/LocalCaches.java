package io.elastickv.embedded.internal.eviction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.query.InventoryAnswer.Item;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.shard.CacheSample;
import io.elastickv.embedded.internal.shard.EvictionSample.Candidate;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures and shrinks the caches in this node's replicas. Thread-safe, but must not be used on an event loop. */
public final class LocalCaches {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCaches.class);

    /** The share of the capacity that a round releases. */
    private static final double STEP = 0.01;

    /**
     * Only caches with this share of the largest cache's size shrink, so that a flood of one cache spares the others.
     */
    private static final double LARGE = 0.8;

    /** The sizes of the caches are reused for this multiple of the time that measuring them took. */
    private static final int REUSE_FACTOR = 20;

    /** The sizes are measured again as soon as the stored data has changed by this share of the capacity. */
    private static final double OUTDATING_CHANGE = 0.05;

    private final Store store;
    private final StoredRules rules;
    private final Ranking ranking;
    private final Supplier<List<ShardStateMachine>> replicas;
    private final Supplier<Optional<MemoryInfo>> memory;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final OncePerInterval stateWarnings = new OncePerInterval(Duration.ofMinutes(10));

    @GuardedBy("this")
    private @Nullable MemoryLevel level;

    @GuardedBy("this")
    private final RandomGenerator probes = new SplittableRandom(0);

    /** The evictable part of each cache. */
    @GuardedBy("this")
    private List<Item> sizes = List.of();

    /** The memory of the entries that are never evicted, by the name of their map. */
    @GuardedBy("this")
    private final Map<String, Long> state = new HashMap<>();

    /** The caches whose rules are unknown. They cannot shrink, but limit the room for cache writes. */
    @GuardedBy("this")
    private final List<Item> unclassified = new ArrayList<>();

    @GuardedBy("this")
    private long sizesExpireNanos;

    @GuardedBy("this")
    private long storedBytesOfSizes;

    /** Creates the service, and starts to tell the nodes on request how much room this node has for caches. */
    public LocalCaches(
            Store store,
            ReachableNodes peers,
            KeyUses uses,
            Executor readers,
            Supplier<List<ShardStateMachine>> replicas,
            Supplier<Optional<MemoryInfo>> memory) {
        this.store = store.direct();
        this.rules = new StoredRules(store);
        this.ranking = new Ranking(uses, readers);
        this.replicas = replicas;
        this.memory = memory;
        this.sizesExpireNanos = store.nanoTime();
        peers.rpc.register(RpcMethods.CACHE_ROOM, (from, payload, responder) -> {
            boolean withState = payload.hasRemaining();
            Futures.ignore(
                    CompletableFuture.supplyAsync(() -> encodeRoom(withState), readers)
                            .thenAccept(responder::reply),
                    "measuring the room for caches");
        });
    }

    private byte[] encodeRoom(boolean withState) {
        List<Long> rooms = withState ? List.of(roomBytes(), stateRoomBytes()) : List.of(roomBytes());
        return ByteWriter.encode(out -> rooms.forEach(out::putVarint));
    }

    private synchronized long roomBytes() {
        MemoryLevel now = measure();
        if (now == null) {
            return MemoryLevel.UNLIMITED;
        }
        return now.roomBytes(now.isShort() ? excessOf(now, sizes(now)) + memoryOf(unclassified) : 0);
    }

    private synchronized long stateRoomBytes() {
        MemoryLevel now = measure();
        if (now == null) {
            return MemoryLevel.UNLIMITED;
        }
        if (!now.isShort()) {
            return now.stateRoomBytes(0, 0);
        }
        long evictableBytes = memoryOf(sizes(now));
        return now.stateRoomBytes(stateBytes() + memoryOf(unclassified), evictableBytes);
    }

    private synchronized long stateBytes() {
        return state.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Names the cache with the most state, long before the writes of state are refused. */
    private synchronized void warnOfState(MemoryLevel now) {
        long bytes = stateBytes();
        if (bytes > now.smallBytes() && stateWarnings.tryAcquire(store.nanoTime())) {
            String map = Collections.max(state.entrySet(), Map.Entry.comparingByValue())
                    .getKey();
            LOG.warn(
                    "Node {} has used {} % of its memory for data, and {} % for state in caches. The cache with the"
                            + " most state is {}. At 95 %, caches refuse more state. {}",
                    now.info().node(),
                    100 * now.info().storedBytes() / Math.max(1, now.capacityBytes()),
                    100 * bytes / Math.max(1, now.capacityBytes()),
                    map,
                    CacheRoom.adviceOnState(map));
        }
    }

    private synchronized @Nullable MemoryLevel measure() {
        MemoryLevel last = level;
        level = memory.get().map(info -> MemoryLevel.of(info, last)).orElse(null);
        if (level != null
                && Math.abs(level.info().storedBytes() - storedBytesOfSizes)
                        > OUTDATING_CHANGE * level.capacityBytes()) {
            sizesExpireNanos = store.nanoTime();
        }
        return level;
    }

    private synchronized List<Item> sizes(MemoryLevel now) {
        long beganNanos = store.nanoTime();
        if (beganNanos - sizesExpireNanos >= 0 || unclassified.stream().anyMatch(cache -> ruleOf(cache) != null)) {
            sizes = CacheSample.measure(replicas.get(), CacheRoom::isCache);
            storedBytesOfSizes = now.info().storedBytes();
            unclassified.clear();
            state.clear();
            rules.forgetOld();
            if (memoryOf(sizes) > now.negligibleBytes()) {
                sizes = sizes.stream().map(this::evictablePart).toList();
            }
            sizesExpireNanos = beganNanos + REUSE_FACTOR * (store.nanoTime() - beganNanos);
        }
        return sizes;
    }

    private synchronized Item evictablePart(Item cache) {
        CacheRule rule = ruleOf(cache);
        if (rule == null) {
            unclassified.add(cache);
        }
        Item evictable = EvictableEntries.sizeOf(replicas.get(), cache, rule == null ? CacheRule.OFF : rule, probes);
        if (rule != null) {
            state.put(ReservedKeys.mapName(cache.id()), CacheSample.memoryOf(cache) - CacheSample.memoryOf(evictable));
        }
        return evictable;
    }

    private @Nullable CacheRule ruleOf(Item cache) {
        return rules.of(ReservedKeys.mapName(cache.id()));
    }

    /** Keeps the reused sizes from causing further evictions from a cache that has shrunk enough. */
    private synchronized void subtract(Candidate victim) {
        sizes = sizes.stream()
                .map(cache -> ReservedKeys.startsWith(victim.key(), cache.id())
                        ? cache.plus(new Item(cache.id(), -1, -victim.key().length - (long) victim.valueLength(), true))
                        : cache)
                .toList();
    }

    private static long memoryOf(List<Item> caches) {
        return caches.stream().mapToLong(CacheSample::memoryOf).sum();
    }

    private static long largestOf(List<Item> caches) {
        return caches.stream().mapToLong(CacheSample::memoryOf).max().orElse(0);
    }

    private static long excessOf(MemoryLevel now, List<Item> caches) {
        return now.excessBytes(largestOf(caches), memoryOf(caches));
    }

    /** Evicts from the largest caches if memory is short, and returns the victims. */
    CompletableFuture<List<Candidate>> shrink(RandomGenerator random) {
        MemoryLevel now = measure();
        List<Item> caches = now != null && now.isShort() ? sizes(now) : List.of();
        if (now != null && now.isShort()) {
            warnOfState(now);
        }
        if (now == null || excessOf(now, caches) <= 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        long largest = largestOf(caches);
        double spared = Math.max(LARGE * largest, largest > now.smallBytes() ? (double) now.smallBytes() : 0);
        List<Item> large = caches.stream()
                .filter(cache -> CacheSample.memoryOf(cache) > spared)
                .toList();
        double entries = Math.max(1, large.stream().mapToLong(Item::entries).sum());
        double wanted = STEP * now.capacityBytes() * entries / memoryOf(large);
        double size = Math.max(
                EvictionRounds.MIN_SAMPLE,
                Math.min(EvictionRounds.MAX_SAMPLE, EvictionRounds.SAMPLED_PER_VICTIM * wanted));
        List<Candidate> sample = new ArrayList<>();
        for (ShardStateMachine replica : replicas.get()) {
            for (Item cache : large) {
                CacheRule rule = ruleOf(cache);
                if (rule != null && !rule.evictsNone()) {
                    sample.addAll(EvictableEntries.among(
                            CacheSample.take(replica, cache.id(), size / entries, random), rule));
                }
            }
        }
        if (sample.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        if (warnings.tryAcquire(store.nanoTime())) {
            LOG.warn(
                    "The caches are shrinking, because node {} has used 70 % of its memory for data. Limit the size of"
                            + " the caches, or add memory to the cluster.",
                    now.info().node());
        }
        int count = Math.max(1, Math.min((int) wanted, sample.size() / EvictionRounds.SAMPLED_PER_VICTIM));
        return ranking.readsOf(sample.stream().map(Candidate::key).toList(), (double) count / sample.size(), random)
                .thenCompose(reads -> evict(sample, reads, count, count / entries, random));
    }

    private CompletableFuture<List<Candidate>> evict(
            List<Candidate> sample, List<KeyUses.Reads> reads, int count, double turnover, RandomGenerator random) {
        AgeSample ages = new AgeSample(random);
        Map<ShardStateMachine, Map<RankedEntry, Candidate>> shards = new LinkedHashMap<>();
        for (int i = 0; i < reads.size(); i++) {
            Candidate entry = sample.get(i);
            var ofShard = shards.computeIfAbsent(entry.replica(), replica -> new LinkedHashMap<>());
            // The sample is ordered by shard, and versions are comparable only within a shard.
            var age = new AgeSample.Age(new WriteTimeline.Period(0, shards.size()), entry.version(), reads.get(i));
            ages.add(KeySlot.of(entry.key()), age);
            ofShard.put(new RankedEntry(UnsafeBytes.wrap(entry.key()), age), entry);
        }
        return ranking.victims(ages, count, sample.size(), turnover)
                .thenCompose(isVictim -> delete(shards, isVictim, count));
    }

    private CompletableFuture<List<Candidate>> delete(
            Map<ShardStateMachine, Map<RankedEntry, Candidate>> shards, Predicate<AgeSample.Age> isVictim, int count) {
        return Futures.all(shards.values().stream().map(entries -> {
                    // The entries of one batch share a version, so the predicate may accept too many.
                    List<RankedEntry> victims = entries.keySet().stream()
                            .filter(entry -> isVictim.test(entry.age()))
                            .limit(count)
                            .toList();
                    List<Candidate> candidates =
                            victims.stream().map(entries::get).toList();
                    candidates.forEach(this::subtract);
                    return RankedEntry.deleteIfUnchanged(store, victims)
                            .handle((deleted, failure) ->
                                    failure == null && deleted > 0 ? candidates : List.<Candidate>of());
                }))
                .thenApply(evicted -> evicted.stream().flatMap(List::stream).toList());
    }
}
