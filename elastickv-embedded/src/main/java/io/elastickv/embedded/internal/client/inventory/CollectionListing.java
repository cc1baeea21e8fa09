package io.elastickv.embedded.internal.client.inventory;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.CollectionInfo.Kind;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.internal.Directory;
import io.elastickv.api.internal.HiddenKeys;
import io.elastickv.api.internal.collection.Head;
import io.elastickv.api.internal.collection.ValueType;
import io.elastickv.embedded.internal.client.ScanCalls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.queue.NodeQueues;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Lists the queues, sets and sorted sets in the {@link Directory}, and reads their sizes. */
final class CollectionListing {
    private static final int SCAN_KEYS = 2_000;
    private static final int PARALLEL_READS = 64;

    private CollectionListing() {}

    /**
     * Returns the first collections of each kind, ordered by kind and name. Blocks until all shards have answered or
     * the deadline has passed.
     */
    static List<CollectionInfo> read(Store store, int limitPerKind, long deadlineNanos) {
        List<CollectionInfo> found = new ArrayList<>();
        List<Bytes> entries = firstEntries(store, limitPerKind, deadlineNanos);
        for (int from = 0; from < entries.size(); from += PARALLEL_READS) {
            List<Bytes> page = entries.subList(from, Math.min(entries.size(), from + PARALLEL_READS));
            store.until(deadlineNanos)
                    .await(false, here -> Futures.all(page.stream().map(entry -> describe(here, entry, deadlineNanos))))
                    .forEach(described -> described.ifPresent(found::add));
        }
        return found;
    }

    private static List<Bytes> firstEntries(Store store, int limitPerKind, long deadlineNanos) {
        Map<Kind, TreeMap<String, Bytes>> byKind = new TreeMap<>();
        ScanCursor cursor = ScanCursor.START;
        do {
            ScanCursor from = cursor;
            ScanPage page = store.until(deadlineNanos)
                    .await(false, here -> here.future(ScanCalls.scan(HiddenKeys.DIRECTORY, from, SCAN_KEYS)));
            for (Bytes entry : page.keys()) {
                kindOf(entry).ifPresent(kind -> {
                    TreeMap<String, Bytes> byName = byKind.computeIfAbsent(kind, absent -> new TreeMap<>());
                    byName.put(Directory.nameOf(entry), entry);
                    if (byName.size() > limitPerKind) {
                        byName.pollLastEntry();
                    }
                });
            }
            cursor = page.next();
        } while (!cursor.isStart());
        return byKind.values().stream()
                .flatMap(byName -> byName.values().stream())
                .toList();
    }

    /** Returns an empty optional for a kind that a later release has added. */
    private static Optional<Kind> kindOf(Bytes entry) {
        return switch (Directory.kindOf(entry)) {
            case Directory.QUEUE -> Optional.of(Kind.QUEUE);
            case Directory.SET -> Optional.of(Kind.SET);
            case Directory.SORTED_SET -> Optional.of(Kind.SORTED_SET);
            default -> Optional.empty();
        };
    }

    /** The result is empty if the collection no longer exists. */
    private static CompletableFuture<Optional<CollectionInfo>> describe(Store store, Bytes entry, long deadlineNanos) {
        return store.async().get(entry).thenCompose(listed -> {
            if (listed.isEmpty()) {
                return completedFuture(Optional.empty());
            }
            Bytes headKey = listed.get().value();
            return store.until(deadlineNanos)
                    .async()
                    .get(headKey)
                    .thenCompose(head -> head.isEmpty()
                            ? completedFuture(Optional.empty())
                            : measure(
                                    store.until(deadlineNanos),
                                    entry,
                                    headKey,
                                    head.get().value()));
        });
    }

    private static CompletableFuture<Optional<CollectionInfo>> measure(
            Store store, Bytes entry, Bytes headKey, Bytes head) {
        Kind kind = kindOf(entry).orElseThrow();
        String name = Directory.nameOf(entry);
        if (kind == Kind.QUEUE) {
            return NodeQueues.count(store, name)
                    .thenApply(
                            counts -> Optional.of(new CollectionInfo(kind, name, counts.size(), Optional.of(counts))));
        }
        ValueType expected = kind == Kind.SET ? ValueType.SET : ValueType.SORTED_SET;
        return completedFuture(
                Head.typeOf(headKey, head) == expected
                        ? Optional.of(new CollectionInfo(kind, name, Head.size(headKey, head), Optional.empty()))
                        : Optional.empty());
    }
}
