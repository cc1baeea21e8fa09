package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Deletes selected entries of a map from a range of slots. */
record SlotSweep(Store store, SlotRange slots) {
    private static final int DELETES_AT_A_TIME = 256;

    /** Deletes the entries that match. An entry that is written again in the meantime stays. */
    CompletableFuture<Boolean> delete(String map, BiPredicate<Bytes, VersionedValue> selected) {
        return delete(EntryPage.ofMap(ReservedKeys.mapPrefix(map), Detail.VALUES, slots), selected);
    }

    private CompletableFuture<Boolean> delete(
            EntryPage.@Nullable Source source, BiPredicate<Bytes, VersionedValue> selected) {
        if (source == null) {
            return completedFuture(true);
        }
        return source.read(store)
                .thenCompose(page -> deleteAll(page.entries().entrySet().stream()
                                .filter(entry -> selected.test(entry.getKey(), entry.getValue()))
                                .toList())
                        .thenCompose(deleted -> delete(page.next(), selected)));
    }

    private CompletableFuture<Boolean> deleteAll(List<Map.Entry<Bytes, VersionedValue>> entries) {
        if (entries.isEmpty()) {
            return completedFuture(true);
        }
        var first = entries.subList(0, Math.min(DELETES_AT_A_TIME, entries.size()));
        // The bulk command also skips the keys that a split has moved, so an incomplete result proves nothing.
        return deleteInBulk(first)
                .thenCompose(complete -> complete ? completedFuture(true) : deleteSingly(first))
                .thenCompose(deleted -> deleteAll(entries.subList(first.size(), entries.size())));
    }

    private CompletableFuture<Boolean> deleteInBulk(List<Map.Entry<Bytes, VersionedValue>> entries) {
        if (!store.isActive(ClusterFeature.BULK_DELETES)) {
            return completedFuture(false);
        }
        List<byte[]> keys =
                entries.stream().map(entry -> UnsafeBytes.array(entry.getKey())).toList();
        List<Long> versions =
                entries.stream().map(entry -> entry.getValue().version()).toList();
        return store.write(new DeleteUnchanged(KeySlot.of(keys.get(0)), keys, versions))
                .thenApply(result -> result instanceof CommandResult.Count deleted && deleted.count() == keys.size());
    }

    private CompletableFuture<Boolean> deleteSingly(List<Map.Entry<Bytes, VersionedValue>> entries) {
        return Futures.all(entries.stream()
                        .map(entry -> store.async()
                                .delete(
                                        entry.getKey(),
                                        Condition.versionIs(entry.getValue().version()))))
                .thenApply(results -> true);
    }
}
