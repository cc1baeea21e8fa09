package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.RangeSource;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads a key range of a map in key order, by combining several sorted streams of entries (a k-way merge). Each stream
 * is called a <em>run</em>. A run covers a range of slots that one shard owned when the run was created.
 *
 * <p>Shards may split or merge during the read. After a split, a shard answers only for the lower slots of the
 * requested range, and the reader starts a separate sorted stream for the remaining slots. After a merge, one shard
 * simply answers the requests for the streams of both former shards.
 *
 * <p>Each run (one shard's sorted stream) buffers one page of entries. A run requests its next page only when its
 * buffer is empty, so no entry is read twice.
 *
 * <p>The buffers for the pages read from the shards share one memory budget. If a value exceeds one buffer's share, the
 * page contains the key without the value. When that key is next in order, the reader fetches the value with an extra
 * request.
 */
final class MergingReader implements RangeSource.Reader {

    private static final int BUFFER_BYTES = 4 << 20;
    private static final int BUFFER_ENTRIES = 32_768;
    private static final int MIN_RUN_BYTES = 16 << 10;
    private static final int MIN_RUN_ENTRIES = 16;

    private static final class Run {
        private SlotRange slots;

        /** The part of the key range that has not been requested yet, or null if there are no more pages to request. */
        private @Nullable KeyInterval rest;

        private final Deque<RangePage.Item> buffer = new ArrayDeque<>();
        private int lastLimit;

        Run(SlotRange slots, KeyInterval rest) {
            this.slots = slots;
            this.rest = rest;
        }
    }

    private final KeyInterval keys;
    private final boolean reverse;

    /** The runs with buffered entries, ordered by their next key. */
    private final PriorityQueue<Run> buffered;

    /** The runs that need another page before the merge can continue. */
    private final List<Run> drained = new ArrayList<>();

    private boolean started;

    /** The merged entries that have not been returned yet. They are kept if a request fails. */
    private final Deque<Map.Entry<Bytes, VersionedValue>> merged = new ArrayDeque<>();

    private long mergedBytes;

    MergingReader(KeyInterval keys, boolean reverse) {
        this.keys = keys;
        this.reverse = reverse;
        this.buffered = new PriorityQueue<>(
                Comparator.comparing(run -> run.buffer.getFirst().key(), KeyInterval.order(reverse)));
    }

    @Override
    public CompletableFuture<RangeSource.Chunk> next(Store store, int wanted) {
        if (!started) {
            started = true;
            store.shards().byOwner(0, KeySlot.COUNT - 1).forEach(slots -> drained.add(new Run(slots, keys)));
        }
        while (merged.size() < Math.min(wanted, BUFFER_ENTRIES) && mergedBytes < BUFFER_BYTES && !isExhausted()) {
            if (!drained.isEmpty()) {
                return refill(store, wanted - merged.size()).thenCompose(done -> next(store, wanted));
            }
            RangePage.Item item = buffered.element().buffer.getFirst();
            Bytes key = UnsafeBytes.wrap(item.key());
            StoredValue value = item.value();
            if (value == null) {
                return store.async().get(key).thenCompose(found -> {
                    advance(key, found.orElse(null));
                    return next(store, wanted);
                });
            }
            advance(key, ApiMapping.toApiValue(value));
        }
        return CompletableFuture.completedFuture(takeChunk(wanted));
    }

    private boolean isExhausted() {
        return drained.isEmpty() && buffered.isEmpty();
    }

    /** Moves past the next key. The value is null if the key was deleted before its value could be fetched. */
    private void advance(Bytes key, @Nullable VersionedValue value) {
        Run run = buffered.remove();
        run.buffer.removeFirst();
        enqueue(run);
        if (value != null) {
            merged.add(Map.entry(key, value));
            mergedBytes += key.length() + value.value().length();
        }
    }

    private void enqueue(Run run) {
        if (!run.buffer.isEmpty()) {
            buffered.add(run);
        } else if (run.rest != null) {
            drained.add(run);
        }
    }

    private RangeSource.Chunk takeChunk(int wanted) {
        List<Map.Entry<Bytes, VersionedValue>> entries = new ArrayList<>();
        while (entries.size() < wanted && !merged.isEmpty()) {
            Map.Entry<Bytes, VersionedValue> entry = merged.remove();
            mergedBytes -= entry.getKey().length() + entry.getValue().value().length();
            entries.add(entry);
        }
        return new RangeSource.Chunk(
                entries,
                merged.isEmpty() && isExhausted()
                        ? null
                        : UnsafeBytes.array(entries.get(entries.size() - 1).getKey()));
    }

    /**
     * Requests the next page, in parallel, for each run (one shard's sorted stream) whose buffer is empty. The runs are
     * updated only after all pages have arrived.
     */
    private CompletableFuture<?> refill(Store store, int wanted) {
        List<Run> runs = List.copyOf(drained);
        int allRuns = runs.size() + buffered.size();
        List<RangeQuery.MapPage> queries =
                runs.stream().map(run -> nextQuery(run, wanted, allRuns)).toList();
        return Futures.all(queries.stream().map(query -> store.readRange(query, RangePage.class)))
                .thenAccept(pages -> {
                    drained.clear();
                    for (int i = 0; i < runs.size(); i++) {
                        accept(runs.get(i), queries.get(i), pages.get(i));
                    }
                });
    }

    /**
     * Returns the query for the next page of one run (the sorted stream of entries from one shard). If 1,000 entries
     * are wanted from 10 runs, each run will supply about 100, so a run's first query asks for a little more than 100.
     * Later queries ask for larger pages, so that fewer queries are needed. Even a query for a small page is expensive,
     * because the shard must search every slot of the run.
     */
    private RangeQuery.MapPage nextQuery(Run run, int wanted, int allRuns) {
        long share = Math.min(wanted, MIN_RUN_ENTRIES + 5L * wanted / (4L * allRuns));
        int maxEntries = Math.min(RangeQuery.MapPage.MAX_ENTRIES, Math.max(MIN_RUN_ENTRIES, BUFFER_ENTRIES / allRuns));
        int limit = (int) Math.min(maxEntries, Math.max(share, 4L * run.lastLimit));
        return new RangeQuery.MapPage(
                run.slots.first(),
                run.slots.last(),
                KeyRanges.bounds(Objects.requireNonNull(run.rest)),
                reverse,
                limit,
                Math.max(MIN_RUN_BYTES, BUFFER_BYTES / allRuns),
                true);
    }

    private void accept(Run run, RangeQuery.MapPage query, RangePage page) {
        KeyInterval requested = Objects.requireNonNull(run.rest);
        if (page.lastSlot() < query.lastSlot()) {
            run.slots = new SlotRange(query.slot(), page.lastSlot());
            drained.add(new Run(new SlotRange(page.lastSlot() + 1, query.lastSlot()), requested));
        }
        byte[] resumeKey = page.resumeKey();
        run.rest = resumeKey == null ? null : requested.beyond(resumeKey, reverse);
        run.lastLimit = query.limit();
        run.buffer.addAll(page.items());
        enqueue(run);
    }
}
