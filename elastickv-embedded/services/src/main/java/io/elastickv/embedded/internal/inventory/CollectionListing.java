package io.elastickv.embedded.internal.inventory;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.CollectionInfo.Kind;
import io.elastickv.api.Condition;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ScanCalls;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.shared.Directory;
import io.elastickv.embedded.internal.shared.HiddenKeys;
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
    static List<CollectionInfo> read(Store store, int limitPerKind, ReadConsistency consistency, long deadlineNanos) {
        List<CollectionInfo> found = new ArrayList<>();
        List<Bytes> entries = firstEntries(store, limitPerKind, consistency, deadlineNanos);
        for (int from = 0; from < entries.size(); from += PARALLEL_READS) {
            List<Bytes> page = entries.subList(from, Math.min(entries.size(), from + PARALLEL_READS));
            store.until(deadlineNanos)
                    .await(
                            false,
                            here -> Futures.all(
                                    page.stream().map(entry -> describe(here, entry, consistency, deadlineNanos))))
                    .forEach(described -> described.ifPresent(found::add));
        }
        return found;
    }

    private static List<Bytes> firstEntries(
            Store store, int limitPerKind, ReadConsistency consistency, long deadlineNanos) {
        Map<Kind, TreeMap<String, Bytes>> byKind = new TreeMap<>();
        ScanCursor cursor = ScanCursor.START;
        do {
            ScanCursor from = cursor;
            ScanPage page = store.until(deadlineNanos)
                    .await(
                            false,
                            here -> here.future(ScanCalls.scan(HiddenKeys.DIRECTORY, from, SCAN_KEYS, consistency)));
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
    private static CompletableFuture<Optional<CollectionInfo>> describe(
            Store store, Bytes entry, ReadConsistency consistency, long deadlineNanos) {
        return store.async().get(entry, consistency).thenCompose(listed -> {
            if (listed.isEmpty()) {
                return completedFuture(Optional.empty());
            }
            Bytes headKey = listed.get().value();
            Store inTime = store.until(deadlineNanos);
            return inTime.async().get(headKey, consistency).thenCompose(head -> measure(inTime, entry, headKey, head));
        });
    }

    private static CompletableFuture<Optional<CollectionInfo>> measure(
            Store store, Bytes entry, Bytes headKey, Optional<VersionedValue> head) {
        Kind kind = kindOf(entry).orElseThrow();
        String name = Directory.nameOf(entry);
        if (kind == Kind.QUEUE) {
            return head.isEmpty()
                    ? completedFuture(Optional.empty())
                    : NodeQueues.count(store, name)
                            .thenApply(counts ->
                                    Optional.of(new CollectionInfo(kind, name, counts.size(), Optional.of(counts))));
        }
        ValueType expected = kind == Kind.SET ? ValueType.SET : ValueType.SORTED_SET;
        if (head.isEmpty() || Head.typeOf(headKey, head.get().value()) != expected) {
            return removeOutdated(store, entry, headKey, head).thenApply(removed -> Optional.empty());
        }
        long size = Head.size(headKey, head.get().value());
        return completedFuture(Optional.of(new CollectionInfo(kind, name, size, Optional.empty())));
    }

    /**
     * Removes the directory entry of a set whose key was deleted or overwritten by a Redis client or through the plain
     * store API. The entry would otherwise take a place in every later listing. If the removal fails, the next listing
     * tries again.
     */
    private static CompletableFuture<Boolean> removeOutdated(
            Store store, Bytes entry, Bytes headKey, Optional<VersionedValue> head) {
        Condition unchanged =
                head.map(found -> Condition.versionIs(found.version())).orElse(Condition.absent());
        return store.async()
                .execute(Batch.builder()
                        .require(headKey, unchanged)
                        .delete(entry)
                        .build())
                .handle((result, failure) -> failure == null);
    }
}
