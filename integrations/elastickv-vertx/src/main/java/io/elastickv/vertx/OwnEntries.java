package io.elastickv.vertx;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.InvalidRequestException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The ephemeral entries of one Vert.x instance. An entry is written again whenever it is lost, for example after a
 * pause that is longer than the lease. Thread-safe, because only the worker uses the state.
 */
final class OwnEntries {
    private static final Duration LEASE = Duration.ofSeconds(10);

    private final Worker worker;
    private final Map<Object, Kept> entries = new HashMap<>();
    private boolean closed;

    OwnEntries(Worker worker) {
        this.worker = worker;
    }

    /**
     * Reports the outcome of the first write. The attempts continue after a temporary failure, because Vert.x keeps a
     * consumer whose registration has failed. Keys must be unique across maps.
     */
    <K, V> CompletableFuture<Void> put(AsyncDistributedMap<K, V> map, K key, V value) {
        return worker.start(() -> {
            if (closed) {
                throw ElastickvClusterManager.notJoined();
            }
            var replaced = endAll(Stream.ofNullable(entries.get(key)));
            Kept entry = new Kept(() -> replaced.thenCompose(gone -> map.putEphemeral(key, value, LEASE)));
            entries.put(key, entry);
            entry.watch();
            return entry.latest.thenRun(() -> {});
        });
    }

    CompletableFuture<Void> remove(Object key) {
        return worker.start(() -> endAll(Stream.ofNullable(entries.remove(key))));
    }

    CompletableFuture<Void> close() {
        return worker.start(() -> {
            closed = true;
            return endAll(entries.values().stream());
        });
    }

    private static CompletableFuture<Void> endAll(Stream<Kept> ending) {
        return CompletableFuture.allOf(ending.map(Kept::end).toArray(CompletableFuture<?>[]::new));
    }

    private final class Kept {
        private final Supplier<CompletableFuture<EphemeralEntry>> write;
        private CompletableFuture<EphemeralEntry> latest;
        private boolean wanted = true;

        Kept(Supplier<CompletableFuture<EphemeralEntry>> write) {
            this.write = write;
            this.latest = write.get();
        }

        void watch() {
            worker.after(latest.thenCompose(EphemeralEntry::ended), ended -> restore(), failure -> {
                if (!(failure instanceof InvalidRequestException)) {
                    worker.later(this::restore);
                }
            });
        }

        private void restore() {
            if (wanted) {
                latest = write.get();
                watch();
            }
        }

        /** If the write has failed, the node deletes the value itself. */
        CompletableFuture<Void> end() {
            wanted = false;
            return latest.thenCompose(EphemeralEntry::closeAsync).exceptionally(failure -> null);
        }
    }
}
