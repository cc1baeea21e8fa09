package io.elastickv.embedded.internal.map;

import io.elastickv.embedded.internal.command.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Goes through all pages of a map, one after the other. */
final class MapPages {
    private final Store store;
    private final byte[] prefix;

    MapPages(Store store, byte[] prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    CompletableFuture<Long> count() {
        return sum(Detail.COUNT, page -> CompletableFuture.completedFuture(page.count()));
    }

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
