package io.elastickv.embedded.internal.eviction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.InventoryAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.eviction.AgeSample.Age;
import io.elastickv.embedded.internal.eviction.KeyUses.Reads;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.watch.EntryPage;
import io.elastickv.embedded.internal.watch.MapPages;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Removes entries of a map that exceeds its maximum size, until 90 % of that maximum remain. Each eviction first
 * samples the entries and chooses one limit for the whole map, by age or by a {@link Ranking}. It then lists the keys
 * and deletes the entries that rank below the limit.
 *
 * <p>The shards have no index by age, so each eviction must list all keys of the map to find the old entries. To make
 * up for that cost, each eviction removes at least a tenth of the entries. The number of keys listed per removed entry
 * therefore does not grow with the size of the map.
 *
 * <p>A call must not start until the future of the previous call has completed.
 */
final class MapEviction {
    private static final long LEASE_MILLIS = 10_000;
    private static final long RENEWAL_NANOS = 1_000_000_000L;

    /** The smallest share of the slots whose entries are sampled. */
    private static final double LEAST_SAMPLED_SHARE = 1.0 / 16;

    private final Store store;
    private final MapPages pages;
    private final WriteTimeline timeline;
    private final SizeBounds.Bound bound;
    private final Ranking ranking;
    private final SplittableRandom random;
    private final AtomicLong meanBytes = new AtomicLong();
    private final byte[] lock;
    private final Ticket ticket;
    private long renewedNanos;

    MapEviction(String node, Store store, KeyUses uses, SizeBounds.Bound bound) {
        this.store = store;
        this.pages = new MapPages(store, ReservedKeys.mapPrefix(bound.map()));
        this.timeline = new WriteTimeline(store);
        this.bound = bound;
        this.ranking = new Ranking(uses, store::callback);
        this.lock = ("ekv.eviction:" + bound.map()).getBytes(UTF_8);
        this.ticket = new Ticket(store.scheduler().randomId(), 1, 1, LEASE_MILLIS, node);
        this.random = new SplittableRandom(ticket.id());
    }

    /**
     * Returns the size of the map, and records the version number that each shard's writes have reached by now.
     * Eviction uses the recorded numbers to estimate ages: an entry with a higher version was written after this call.
     * This method must be called before {@link #run}.
     */
    CompletableFuture<Long> measure() {
        return timeline.mark().thenCompose(marked -> size()).thenApply(Size::weight);
    }

    /**
     * Evicts entries and returns their size in the unit of the bound. The method holds a cluster-wide lock while it
     * evicts, because too many entries would be lost if several nodes each removed the excess. Returns 0 if another
     * node holds the lock.
     */
    CompletableFuture<Long> run() {
        return acquire(LeaseCommand.Action.TRY)
                .thenCompose(held -> held
                        ? evict().whenComplete((count, failure) ->
                                Futures.ignore(send(LeaseCommand.Action.RELEASE), "releasing the eviction lock"))
                        : CompletableFuture.completedFuture(0L));
    }

    /** Counts again before evicting, because another node may have evicted until just before the lock was acquired. */
    private CompletableFuture<Long> evict() {
        return size().thenCompose(
                        size -> size.weight <= bound.max() ? CompletableFuture.completedFuture(0L) : evict(size));
    }

    private CompletableFuture<Long> evict(Size size) {
        boolean samplesAll = size.entries <= AgeSample.CAPACITY;
        Listing listing = new Listing(samplesAll);
        long mean = Math.max(1, size.weight / size.entries);
        long kept = Math.max(1, (bound.max() - bound.max() / 10) / mean);
        long excess = Math.max(1, size.entries - kept);
        double share = (double) excess / size.entries;
        // The counts of reads are aged once, by the first pass that lists all keys.
        return sample(size.entries, samplesAll ? share : 0, listing)
                .thenCompose(ages -> bound.byUse()
                        ? ranking.victims(ages, excess, size.entries, share)
                        : CompletableFuture.completedFuture(
                                ages.ranked(excess, size.entries).victims(EvictionOrder.OLDEST)))
                .thenCompose(isVictim -> delete(isVictim, excess, samplesAll ? 0 : share, listing))
                .thenApply(count -> count * mean);
    }

    /** The size of the map, whose {@code weight} is in the unit of the bound. */
    private record Size(long entries, long weight) {}

    private CompletableFuture<Size> size() {
        if (!bound.inBytes() || !store.isActive(ClusterFeature.INVENTORY)) {
            return pages.count().thenApply(count -> new Size(count, bound.inBytes() ? count * meanBytes.get() : count));
        }
        // This position directly precedes the map's prefix, which ends in a colon.
        byte[] after = ReservedKeys.mapPrefix(bound.map() + '9');
        after[after.length - 1] = (byte) 0xff;
        return Inventory.firstMaps(store, after).thenApply(maps -> {
            InventoryAnswer.Item map = maps.get(bound.map());
            return map == null ? new Size(0, 0) : new Size(map.entries(), map.bytes());
        });
    }

    /** Notes the size of a written entry, for clusters whose version cannot measure maps. Any thread may call this. */
    void written(int bytes) {
        meanBytes.updateAndGet(mean -> mean == 0 ? bytes : mean + (bytes - mean) / 16);
    }

    /** Keeps the pages of a sample that includes the whole map, so that a small map is listed only once. */
    private static final class Listing {
        private static final int MAX_BYTES = 4 << 20;
        private static final int ENTRY_BYTES = 160;

        final List<List<RankedEntry>> pages = new ArrayList<>();
        boolean complete;
        private long bytes;

        Listing(boolean complete) {
            this.complete = complete;
        }

        void add(List<RankedEntry> page) {
            page.forEach(entry -> bytes += ENTRY_BYTES + entry.key().length());
            complete &= bytes <= Math.min(MAX_BYTES, HeapBudget.HEAP_BYTES / 128);
            if (complete) {
                pages.add(page);
            } else {
                pages.clear();
            }
        }
    }

    /**
     * Samples the ages of the entries. Normally only the first few slots of each shard are read. These slots are a
     * random sample, because hashing spreads the keys evenly over all slots.
     *
     * <p>Keys with the same hash tag (the part of a key in braces) share one slot, so the keys may be spread unevenly
     * over the slots. If the sample from each shard's first few slots shows an uneven spread, the remaining slots are
     * read too.
     */
    private CompletableFuture<AgeSample> sample(long size, double evictedShare, Listing listing) {
        double share = Math.min(1, Math.max(LEAST_SAMPLED_SHARE, (double) AgeSample.CAPACITY / size));
        List<SlotRange> firstSlots = new ArrayList<>();
        List<SlotRange> otherSlots = new ArrayList<>();
        int sampledSlots = 0;
        for (SlotRange owned : pages.slotsByShard()) {
            int count = (int) Math.ceil(share * (owned.last() - owned.first() + 1));
            sampledSlots += count;
            firstSlots.add(new SlotRange(owned.first(), owned.first() + count - 1));
            if (owned.first() + count <= owned.last()) {
                otherSlots.add(new SlotRange(owned.first() + count, owned.last()));
            }
        }
        double expected = (double) size * sampledSlots / KeySlot.COUNT;
        AgeSample ages = new AgeSample(new SplittableRandom(ticket.id()));
        Function<EntryPage, CompletableFuture<Long>> add =
                page -> rank(page, evictedShare).thenApply(ranked -> {
                    ranked.forEach(entry -> ages.add(KeySlot.of(entry.key()), entry.age()));
                    listing.add(ranked);
                    return page.count();
                });
        return sumWhileLocked(firstSlots, add)
                .thenCompose(read -> sumWhileLocked(ages.isSpreadEvenly(expected) ? List.of() : otherSlots, add))
                .thenApply(read -> ages);
    }

    /**
     * Deletes at most {@code limit} victims. An entry that is overwritten after this method has read its version is
     * kept.
     */
    private CompletableFuture<Long> delete(Predicate<Age> isVictim, long limit, double share, Listing listing) {
        AtomicLong remaining = new AtomicLong(limit);
        Function<List<RankedEntry>, CompletableFuture<Long>> deleteVictims = ranked -> {
            var victims = ranked.stream()
                    .filter(entry -> isVictim.test(entry.age()))
                    .sorted(Comparator.comparingLong(entry -> entry.age().version()))
                    .limit(remaining.get())
                    .toList();
            remaining.addAndGet(-victims.size());
            return RankedEntry.deleteIfUnchanged(store, victims);
        };
        if (!listing.complete) {
            return sumWhileLocked(
                    pages.slotsByShard(), page -> rank(page, share).thenCompose(deleteVictims));
        }
        CompletableFuture<Long> total = CompletableFuture.completedFuture(0L);
        for (List<RankedEntry> page : listing.pages) {
            total = total.thenCompose(before -> whileLocked(page, deleteVictims).thenApply(count -> before + count));
        }
        return total;
    }

    private CompletableFuture<List<RankedEntry>> rank(EntryPage page, double evictedShare) {
        List<byte[]> keys =
                page.entries().keySet().stream().map(UnsafeBytes::array).toList();
        CompletableFuture<List<Reads>> counted = bound.byUse()
                ? ranking.readsOf(keys, evictedShare, random)
                : CompletableFuture.completedFuture(Collections.nCopies(keys.size(), Reads.IGNORED));
        return counted.thenApply(reads -> {
            List<RankedEntry> ranked = new ArrayList<>();
            page.entries().forEach((key, value) -> {
                WriteTimeline.Period period = timeline.periodOf(KeySlot.of(key), value.version());
                ranked.add(new RankedEntry(key, new Age(period, value.version(), reads.get(ranked.size()))));
            });
            return ranked;
        });
    }

    /**
     * Applies {@code action} to each page of keys in the slots and returns the sum of the results. Renews the lease of
     * the cluster-wide eviction lock along the way, and skips the remaining pages if the lock is lost.
     */
    private CompletableFuture<Long> sumWhileLocked(
            List<SlotRange> slots, Function<EntryPage, CompletableFuture<Long>> action) {
        return pages.sum(slots, Detail.KEYS, page -> whileLocked(page, action));
    }

    private <P> CompletableFuture<Long> whileLocked(P page, Function<P, CompletableFuture<Long>> action) {
        return store.nanoTime() - renewedNanos < RENEWAL_NANOS
                ? action.apply(page)
                : acquire(LeaseCommand.Action.RENEW)
                        .thenCompose(held -> held ? action.apply(page) : CompletableFuture.completedFuture(0L));
    }

    private CompletableFuture<Boolean> acquire(LeaseCommand.Action action) {
        long sentNanos = store.nanoTime();
        return send(action).thenApply(result -> {
            boolean held = ((CoordinationResult.Leased) result).token() > 0;
            if (held) {
                renewedNanos = sentNanos;
            }
            return held;
        });
    }

    private CompletableFuture<CommandResult> send(LeaseCommand.Action action) {
        return store.write(new LeaseCommand(KeySlot.of(lock), lock, action, ticket));
    }
}
