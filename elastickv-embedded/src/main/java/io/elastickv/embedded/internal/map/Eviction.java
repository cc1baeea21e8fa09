package io.elastickv.embedded.internal.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeySlot;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Takes a map that has grown too large down to nine tenths of its bound. Versions tell the order of writes only within
 * a shard, so each page loses the same share, its oldest. That is too coarse for a small map, of which it is therefore
 * remembered in which run each write was first seen. One run at a time.
 */
final class Eviction {
    private static final int SMALL_ENTRIES = 500;
    private static final long LEASE_MILLIS = 10_000;

    private record Write(Bytes key, long version) {}

    /** @param rank its place among the writes of its page, from 0 for the oldest to 1 */
    private record Ranked(Write write, double rank) {}

    final MapPages pages;

    private final Store store;
    private final long maxEntries;
    private final long keptEntries;
    private final byte[] lock;
    private final Ticket ticket;
    private Map<Write, Long> firstSeen = Map.of();
    private long runs;

    Eviction(String node, Store store, SizeBounds.Bound bound) {
        this.store = store;
        this.pages = new MapPages(store, ReservedKeys.mapPrefix(bound.map()));
        this.maxEntries = bound.maxEntries();
        this.keptEntries = maxEntries - maxEntries / 10;
        this.lock = ("ekv.eviction:" + bound.map()).getBytes(UTF_8);
        this.ticket = new Ticket(UUID.randomUUID().getLeastSignificantBits(), 1, 1, LEASE_MILLIS, node);
    }

    /** Under a lock, or each node would take its share of what the others have left. Gives how many it has removed. */
    CompletableFuture<Long> run() {
        return ifHeld(
                LeaseCommand.Action.TRY,
                () -> pages.count()
                        .thenCompose(this::evict)
                        .whenComplete(
                                (count, failure) -> Futures.ignore(send(LeaseCommand.Action.RELEASE), "a release")));
    }

    private CompletableFuture<CommandResult> send(LeaseCommand.Action action) {
        return store.write(new LeaseCommand(KeySlot.of(lock), lock, action, ticket));
    }

    private CompletableFuture<Long> ifHeld(LeaseCommand.Action action, Supplier<CompletableFuture<Long>> work) {
        return send(action)
                .thenCompose(result -> ((CommandResult.Leased) result).token() > 0
                        ? work.get()
                        : CompletableFuture.completedFuture(0L));
    }

    private CompletableFuture<Long> evict(long size) {
        if (size <= maxEntries) {
            return CompletableFuture.completedFuture(0L);
        }
        return size <= SMALL_ENTRIES ? evictOldest() : evictShare(1 - (double) keptEntries / size);
    }

    private CompletableFuture<Long> evictShare(double share) {
        AtomicLong passed = new AtomicLong();
        return pages.sum(Detail.KEYS, page -> {
            long before = passed.getAndAdd(page.count());
            long victims = Math.round(share * (double) passed.get()) - Math.round(share * (double) before);
            return ifHeld(
                    LeaseCommand.Action.RENEW,
                    () -> delete(oldestFirst(page).stream().limit(victims)));
        });
    }

    private CompletableFuture<Long> evictOldest() {
        List<Ranked> all = new ArrayList<>();
        return pages.sum(Detail.KEYS, page -> {
                    all.addAll(oldestFirst(page));
                    return CompletableFuture.completedFuture(page.count());
                })
                .thenCompose(size -> {
                    long run = ++runs;
                    firstSeen = all.stream()
                            .collect(
                                    Collectors.toMap(Ranked::write, entry -> firstSeen.getOrDefault(entry.write, run)));
                    all.sort(Comparator.<Ranked>comparingLong(entry -> firstSeen.getOrDefault(entry.write, run))
                            .thenComparingDouble(Ranked::rank));
                    return delete(all.stream().limit(Math.max(0, size - keptEntries)));
                });
    }

    private static List<Ranked> oldestFirst(EntryPage page) {
        List<Write> writes = page.entries().entrySet().stream()
                .map(entry -> new Write(entry.getKey(), entry.getValue().version()))
                .sorted(Comparator.comparingLong(Write::version))
                .toList();
        return IntStream.range(0, writes.size())
                .mapToObj(i -> new Ranked(writes.get(i), (i + 0.5) / writes.size()))
                .toList();
    }

    /** Unless they were written again meanwhile. */
    private CompletableFuture<Long> delete(Stream<Ranked> victims) {
        return Futures.all(victims.map(
                        victim -> store.async().delete(victim.write.key, Condition.versionIs(victim.write.version))))
                .thenApply(
                        results -> results.stream().filter(WriteResult::applied).count());
    }
}
