package io.elastickv.embedded.internal.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeySlot;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.map.AgeSample.Age;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.Comparator;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Removes the oldest entries of a map that exceeds its maximum number of entries, until 90 % of that maximum remain. A
 * run reads the keys twice. The first pass samples the ages of the entries and chooses one age limit for the whole map.
 * The second pass deletes the entries that are older than the limit.
 *
 * <p>A call must not start until the future of the previous call has completed.
 */
final class Eviction {
    private static final long LEASE_MILLIS = 10_000;
    private static final long RENEWAL_NANOS = 1_000_000_000L;

    private final Store store;
    private final MapPages pages;
    private final WriteTimeline timeline;
    private final long maxEntries;
    private final long keptEntries;
    private final byte[] lock;
    private final Ticket ticket;
    private long renewedNanos;

    Eviction(String node, Store store, SizeBounds.Bound bound) {
        this.store = store;
        this.pages = new MapPages(store, ReservedKeys.mapPrefix(bound.map()));
        this.timeline = new WriteTimeline(store);
        this.maxEntries = bound.maxEntries();
        this.keptEntries = maxEntries - maxEntries / 10;
        this.lock = ("ekv.eviction:" + bound.map()).getBytes(UTF_8);
        this.ticket = new Ticket(UUID.randomUUID().getLeastSignificantBits(), 1, 1, LEASE_MILLIS, node);
    }

    /**
     * Records the current version of every shard, from which the ages of entries are later estimated, and returns the
     * size of the map. Must be called before {@link #run}.
     */
    CompletableFuture<Long> measure() {
        return timeline.mark().thenCompose(marked -> pages.count());
    }

    /**
     * Evicts entries and returns their number. Holds a cluster-wide lock meanwhile, because several nodes that each
     * removed the excess would remove too much. Returns 0 if another node holds the lock.
     */
    CompletableFuture<Long> run() {
        return acquire(LeaseCommand.Action.TRY)
                .thenCompose(held -> held
                        ? evict().whenComplete((count, failure) ->
                                Futures.ignore(send(LeaseCommand.Action.RELEASE), "releasing the eviction lock"))
                        : CompletableFuture.completedFuture(0L));
    }

    private CompletableFuture<Long> evict() {
        AgeSample ages = new AgeSample(new SplittableRandom(ticket.id()));
        return sumWhileLocked(page -> {
                    page.entries().entrySet().forEach(entry -> ages.add(ageOf(entry)));
                    return CompletableFuture.completedFuture(page.count());
                })
                .thenCompose(size -> size <= maxEntries
                        ? CompletableFuture.completedFuture(0L)
                        : delete(ages.oldest(size - keptEntries), size - keptEntries));
    }

    /**
     * Deletes at most {@code limit} old entries. An entry that is overwritten after this method has read its version is
     * kept.
     */
    private CompletableFuture<Long> delete(Predicate<Age> isOld, long limit) {
        AtomicLong remaining = new AtomicLong(limit);
        return sumWhileLocked(page -> {
            var victims = page.entries().entrySet().stream()
                    .filter(entry -> isOld.test(ageOf(entry)))
                    .sorted(Comparator.comparingLong(entry -> entry.getValue().version()))
                    .limit(remaining.get())
                    .toList();
            remaining.addAndGet(-victims.size());
            return Futures.all(victims.stream()
                            .map(victim -> store.async()
                                    .delete(
                                            victim.getKey(),
                                            Condition.versionIs(
                                                    victim.getValue().version()))))
                    .thenApply(results ->
                            results.stream().filter(WriteResult::applied).count());
        });
    }

    private Age ageOf(Map.Entry<Bytes, VersionedValue> entry) {
        long version = entry.getValue().version();
        return new Age(timeline.periodOf(KeySlot.of(entry.getKey()), version), version);
    }

    /**
     * Applies {@code action} to each page of keys and returns the sum of the results. Renews the lease of the
     * cluster-wide eviction lock along the way, and skips the remaining pages if the lock is lost.
     */
    private CompletableFuture<Long> sumWhileLocked(Function<EntryPage, CompletableFuture<Long>> action) {
        return pages.sum(
                Detail.KEYS,
                page -> System.nanoTime() - renewedNanos < RENEWAL_NANOS
                        ? action.apply(page)
                        : acquire(LeaseCommand.Action.RENEW)
                                .thenCompose(
                                        held -> held ? action.apply(page) : CompletableFuture.completedFuture(0L)));
    }

    private CompletableFuture<Boolean> acquire(LeaseCommand.Action action) {
        long sentNanos = System.nanoTime();
        return send(action).thenApply(result -> {
            boolean held = ((CommandResult.Leased) result).token() > 0;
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
