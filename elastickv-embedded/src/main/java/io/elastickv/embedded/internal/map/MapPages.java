package io.elastickv.embedded.internal.map;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads all pages of a map. */
final class MapPages {
    private final Store store;
    private final byte[] prefix;

    MapPages(Store store, byte[] prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /**
     * Counts the entries. The requests go to all shards in parallel, because a page that holds only a count is small.
     */
    CompletableFuture<Long> count() {
        return Futures.all(store.byOwner(0, KeySlot.COUNT - 1).stream()
                        .map(slots -> sum(
                                EntryPage.ofMap(prefix, Detail.COUNT, slots),
                                page -> CompletableFuture.completedFuture(page.count()),
                                0)))
                .thenApply(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }

    /** Applies {@code each} to one page after another and returns the sum of the results. */
    CompletableFuture<Long> sum(Detail detail, Function<EntryPage, CompletableFuture<Long>> each) {
        return sum(EntryPage.ofMap(prefix, detail), each, 0);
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
