package io.elastickv.embedded.internal.watch;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads all pages of a map. */
public final class MapPages {
    private final Store store;
    private final byte[] prefix;

    public MapPages(Store store, byte[] prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** Returns all slots in order, divided into ranges that each belong to one shard as far as this node knows. */
    public List<SlotRange> slotsByShard() {
        return store.shards().byOwner(0, KeySlot.COUNT - 1);
    }

    /**
     * Counts the map's entries by asking all shards in parallel. A shard normally answers from its counters in a single
     * response. Further requests are needed in two cases:
     *
     * <ul>
     *   <li>The shard has been split in the meantime.
     *   <li>The answering node runs the previous release, which counts at most 100,000 entries per response.
     * </ul>
     */
    public CompletableFuture<Long> count() {
        return Futures.all(slotsByShard().stream()
                        .map(slots -> sum(
                                EntryPage.ofMap(prefix, Detail.COUNT, slots),
                                page -> CompletableFuture.completedFuture(page.count()),
                                0)))
                .thenApply(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }

    /** Applies {@code each} to one page after another and returns the sum of the results. */
    public CompletableFuture<Long> sum(Detail detail, Function<EntryPage, CompletableFuture<Long>> each) {
        return sum(EntryPage.ofMap(prefix, detail), each, 0);
    }

    /** Applies {@code each} to the pages of the given slots, one after another, and returns the sum of the results. */
    public CompletableFuture<Long> sum(
            List<SlotRange> slots, Detail detail, Function<EntryPage, CompletableFuture<Long>> each) {
        CompletableFuture<Long> total = CompletableFuture.completedFuture(0L);
        for (SlotRange range : slots) {
            total = total.thenCompose(before -> sum(EntryPage.ofMap(prefix, detail, range), each, before));
        }
        return total;
    }

    private CompletableFuture<Long> sum(
            EntryPage.@Nullable Source source, Function<EntryPage, CompletableFuture<Long>> each, long before) {
        return source == null
                ? CompletableFuture.completedFuture(before)
                : source.read(store)
                        .thenCompose(
                                page -> each.apply(page).thenCompose(count -> sum(page.next(), each, before + count)));
    }
}
