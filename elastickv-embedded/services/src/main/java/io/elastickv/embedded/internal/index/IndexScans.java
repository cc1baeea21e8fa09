package io.elastickv.embedded.internal.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.CodecException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Batcher;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.index.Matches.Match;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers queries for the shards that lack an index, by reading all their entries of the map. One scan runs at a time,
 * and the queries that arrive meanwhile share the next scan. Thread-safe.
 */
final class IndexScans extends Batcher<IndexScans.Waiting, List<IndexScans.Waiting>> {

    private static final Logger LOG = LoggerFactory.getLogger(IndexScans.class);
    private static final int MAX_QUERIES = (int) Math.min(256, MemoryLimits.HERE.pendingBytes() >> 17);
    private static final int CHECKS_AT_A_TIME = 128;

    /** A query, and what the scan has found for it so far. */
    static final class Waiting {
        private final IndexQuery query;
        private final BitSet slots;
        private final BitSet unchecked;
        private final CompletableFuture<Matches> result = new CompletableFuture<>();
        private Matches found = Matches.NONE;
        private volatile Runnable cancelTimer = () -> {};

        private Waiting(IndexQuery query, List<SlotRange> slots, List<SlotRange> unchecked) {
            this.query = query;
            this.slots = bitsOf(slots);
            this.unchecked = bitsOf(unchecked);
        }
    }

    final WatchedFunction function;
    private final IndexDefinition<?, ?, ?> definition;
    private final Store store;
    private final Executor workers;
    private final AtomicLong progress = new AtomicLong();
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final OncePerInterval omissionWarnings = new OncePerInterval(Duration.ofMinutes(1));

    IndexScans(IndexDefinition<?, ?, ?> definition, NodeIndexes.Host host) {
        super(1, Overtaking.NEVER, 0, host.store()::after, host.workers());
        this.definition = definition;
        this.function = new WatchedFunction(definition);
        this.store = host.store().patient().direct();
        this.workers = host.workers();
    }

    /**
     * Runs a query in some slots.
     *
     * @param unchecked the slots in which committed transactions may not have been applied yet
     */
    CompletableFuture<Matches> scan(IndexQuery query, List<SlotRange> slots, List<SlotRange> unchecked, long nanos) {
        if (warnings.tryAcquire(store.nanoTime())) {
            LOG.warn(
                    "{}: Queries scan {} shards, because no reachable replica has this version of the index. {}",
                    definition.id,
                    slots.size(),
                    definition.adviceAgainstScans());
        }
        Waiting waiting = new Waiting(query, slots, unchecked);
        watch(waiting, nanos);
        Runnable start;
        synchronized (this) {
            pending.removeIf(earlier -> earlier.result.isDone());
            start = add(waiting);
        }
        start.run();
        return waiting.result.whenComplete((found, failure) -> waiting.cancelTimer.run());
    }

    /**
     * Fails a query after its timeout. A function with inputs may have to scan in a healthy cluster, where release
     * 0.5.0 used an index. Such a query therefore fails only if the scans make no progress.
     */
    private void watch(Waiting waiting, long nanos) {
        long before = progress.get();
        waiting.cancelTimer = store.after(nanos, () -> {
            if (!definition.version.hasInputs() || progress.get() == before || store.hasEnded()) {
                waiting.result.completeExceptionally(new UnavailableException(Objects.requireNonNullElse(
                        function.obstacle(),
                        definition.id + ": The query timed out while it scanned the shards that lack the index."
                                + " Use withTimeout on the map, or avoid the scan. "
                                + definition.adviceAgainstScans())));
            } else if (!waiting.result.isDone()) {
                watch(waiting, nanos);
            }
        });
    }

    @Override
    @GuardedBy("this")
    protected @Nullable List<Waiting> takeBatch() {
        List<Waiting> batch = new ArrayList<>();
        while (!pending.isEmpty() && batch.size() < MAX_QUERIES) {
            batch.add(pending.remove());
        }
        return batch.isEmpty() ? null : batch;
    }

    @Override
    protected void send(List<Waiting> batch, Flight flight) {
        new Scan(batch, flight).awaitTransactions();
    }

    private static BitSet bitsOf(List<SlotRange> ranges) {
        BitSet bits = new BitSet();
        ranges.forEach(range -> bits.set(range.first(), range.last() + 1));
        return bits;
    }

    private record Entry(int slot, byte[] key, StoredValue value, Terms terms) {}

    private final class Scan {
        private final List<Waiting> queries;
        private final Flight flight;
        private final BitSet slots = new BitSet();
        private final BitSet unchecked = new BitSet();
        private long omissions;
        private @Nullable Supplier<String> omissionWarning;

        Scan(List<Waiting> queries, Flight flight) {
            this.queries = queries;
            this.flight = flight;
            for (Waiting waiting : queries) {
                slots.or(waiting.slots);
                unchecked.or(waiting.unchecked);
            }
        }

        /** Counts the map in each unchecked slot. Unlike a scan, such a count waits for prepared transactions. */
        void awaitTransactions() {
            List<Integer> some =
                    unchecked.stream().limit(CHECKS_AT_A_TIME).boxed().toList();
            if (some.isEmpty()) {
                readFrom(0, new byte[0]);
                return;
            }
            some.forEach(unchecked::clear);
            KeyBounds keys = KeyRanges.bounds(KeyInterval.withPrefix(definition.prefix));
            then(
                    Futures.all(some.stream()
                            .map(slot -> store.readRange(new RangeQuery.Count(slot, keys), QueryResult.Count.class))),
                    counts -> awaitTransactions());
        }

        private void readFrom(int slot, byte[] afterKey) {
            int first = slots.nextSetBit(slot);
            if (first < 0 || queries.stream().allMatch(waiting -> waiting.result.isDone())) {
                if (omissionWarning != null && omissionWarnings.tryAcquire(store.nanoTime())) {
                    LOG.warn("{}", omissionWarning.get());
                }
                queries.forEach(waiting -> waiting.result.complete(waiting.found));
                flight.end(0);
                return;
            }
            SlotQuery page = new SlotQuery.Entries(
                    first, afterKey, slots.nextClearBit(first) - 1, definition.prefix, Detail.VALUES);
            then(store.read(page, SlotAnswer.Entries.class), this::accept);
        }

        private void accept(SlotAnswer.Entries page) {
            List<Entry> entries = new ArrayList<>();
            long termBytes = 0;
            progress.incrementAndGet();
            for (MergeChunk.Entry stored : page.entries()) {
                Terms terms = function.apply(
                        stored.key(),
                        stored.value().value(),
                        hang -> then(
                                CompletableFuture.completedFuture(hang),
                                failure -> fail(new CodecException(failure.get().message()))));
                if (terms == null) {
                    return;
                }
                progress.incrementAndGet();
                if (terms.failed()) {
                    throw new CodecException(terms.message());
                }
                if (terms.omitsTerm()) {
                    omissions++;
                    omissionWarning =
                            () -> definition.describeOmissions(omissions, "in the scanned shards", stored.key(), terms);
                }
                entries.add(new Entry(
                        KeySlot.of(stored.key()),
                        Rows.rest(stored.key(), definition.prefix.length),
                        stored.value(),
                        terms));
                termBytes += terms.bytes().length;
                if (termBytes > Rows.MAX_BYTES) {
                    queries.forEach(waiting -> offer(entries, waiting));
                    entries.clear();
                    termBytes = 0;
                }
            }
            queries.forEach(waiting -> offer(entries, waiting));
            readFrom(page.nextSlot(), page.afterKey());
        }

        private void offer(List<Entry> entries, Waiting waiting) {
            IndexQuery query = waiting.query.sharedBy(queries.size());
            byte[] after = query.after();
            List<Match> rows = new ArrayList<>();
            for (Entry entry : entries) {
                byte[] term = waiting.slots.get(entry.slot) ? query.selection().firstMatch(entry.terms) : null;
                byte[] row = term == null ? null : Rows.concat(term, entry.key);
                if (row != null && (after == null || query.order().compare(row, after) > 0)) {
                    // Another page costs another scan, so a page holds only the values that leave room for all rows.
                    boolean fits = entry.value.value().length <= query.maxBytes() / query.limit() / 2;
                    rows.add(new Match(row, query.detail() == Detail.VALUES && fits ? entry.value : null));
                }
            }
            Matches part = query.detail() == Detail.COUNT
                    ? new Matches(rows.size(), List.of(), null)
                    : new Matches(0, rows, null);
            waiting.found = Matches.merge(query, List.of(waiting.found, part));
        }

        private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
            Futures.consume(step.thenAcceptAsync(next, workers), done -> {}, this::fail);
        }

        private void fail(Throwable failure) {
            queries.forEach(waiting -> waiting.result.completeExceptionally(failure));
            flight.end(0);
        }
    }
}
