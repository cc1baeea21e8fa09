package io.elastickv.embedded.internal.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.index.Matches.Match;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the matching entries of a query in order. The reader fetches the values that a search has left out, and checks
 * each value with the caller's function. Each read must end before the next starts, and a failed read can be repeated.
 */
final class IndexReader<K, V> {

    /** An entry, with the row that its value has now. */
    record Found<V>(byte[] row, Bytes storeKey, V value, long version) {}

    private final StoreIndex<?, K, V> index;
    private final IndexDefinition<?, K, V> definition;
    private final boolean onlyIndexed;
    private final Deque<Match> buffer = new ArrayDeque<>();
    private byte @Nullable [] resumeRow;
    private byte @Nullable [] lastRow;
    private boolean exhausted;

    IndexReader(StoreIndex<?, K, V> index, byte @Nullable [] after, boolean onlyIndexed) {
        this.index = index;
        this.definition = index.definition;
        this.resumeRow = after;
        this.onlyIndexed = onlyIndexed;
    }

    boolean hasEnded() {
        return exhausted && buffer.isEmpty();
    }

    /** Returns the row after which another reader would continue, or null if no rows follow. */
    byte @Nullable [] position() {
        return buffer.isEmpty() ? resumeRow : lastRow;
    }

    /** Reads up to {@code wanted} keys. */
    CompletableFuture<List<Bytes>> nextKeys(Store store, int wanted) {
        return search(store, Detail.KEYS, wanted)
                .thenApply(rows -> rows.stream().map(this::storeKey).toList());
    }

    /** Reads up to {@code wanted} entries, of about 1 MiB at most. The result may be empty although entries follow. */
    CompletableFuture<List<Found<V>>> next(Store store, int wanted) {
        long deadlineNanos = store.deadlineNanos();
        CompletableFuture<Boolean> filled = buffer.isEmpty()
                ? search(store, Detail.VALUES, wanted).thenApply(buffer::addAll)
                : completedFuture(true);
        return filled.thenCompose(done -> {
            // The scan for a function with inputs may have outlasted the timeout.
            Chunk chunk =
                    new Chunk(store, wanted, definition.version.hasInputs() ? store.deadlineNanos() : deadlineNanos);
            chunk.fill();
            return chunk.result;
        });
    }

    private CompletableFuture<List<Match>> search(Store store, Detail detail, int wanted) {
        return index.search(store, detail, resumeRow, wanted, onlyIndexed).thenApply(found -> {
            resumeRow = found.resumeRow();
            exhausted = resumeRow == null;
            return found.rows();
        });
    }

    private Bytes storeKey(Match match) {
        return UnsafeBytes.wrap(Rows.concat(definition.prefix, Rows.keyOf(match.row())));
    }

    /** Takes entries from the buffer, which changes only if the whole read succeeds. */
    private final class Chunk {
        final CompletableFuture<List<Found<V>>> result = new CompletableFuture<>();
        private final Iterator<Match> rows = buffer.iterator();
        private final List<Found<V>> entries = new ArrayList<>();
        private final Store store;
        private final int wanted;
        private final long deadlineNanos;
        private int taken;
        private long bytes;

        Chunk(Store store, int wanted, long deadlineNanos) {
            this.store = store;
            this.wanted = wanted;
            this.deadlineNanos = deadlineNanos;
        }

        void fill() {
            while (rows.hasNext() && entries.size() < wanted && bytes < IndexQuery.PAGE_BYTES) {
                Match match = rows.next();
                StoredValue value = match.value();
                if (value != null) {
                    taken++;
                    add(storeKey(match), UnsafeBytes.wrap(value.value()), value.version());
                } else if (taken > 0
                        && deadlineNanos - store.nanoTime() < store.timeout().toNanos() / 2) {
                    break;
                } else {
                    taken++;
                    fetch(storeKey(match));
                    return;
                }
            }
            for (int i = 0; i < taken; i++) {
                lastRow = buffer.remove().row();
            }
            // A concurrent write may have given an entry another matching term.
            entries.sort(Comparator.comparing(Found::row, KeyInterval.order(index.selection.reverse())));
            result.complete(entries);
        }

        private void fetch(Bytes key) {
            Futures.consume(
                    store.until(deadlineNanos)
                            .async()
                            .get(key)
                            .thenAcceptAsync(
                                    found -> {
                                        found.ifPresent(stored -> add(key, stored.value(), stored.version()));
                                        fill();
                                    },
                                    store::callback),
                    done -> {},
                    result::completeExceptionally);
        }

        private void add(Bytes key, Bytes stored, long version) {
            V value = definition.entries.value(key, stored);
            byte[] term = index.firstMatch(key, value);
            if (term != null) {
                byte[] row = Rows.concat(term, Rows.rest(UnsafeBytes.array(key), definition.prefix.length));
                entries.add(new Found<>(row, key, value, version));
                bytes += stored.length();
            }
        }
    }
}
