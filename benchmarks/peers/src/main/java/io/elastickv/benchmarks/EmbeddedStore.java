package io.elastickv.benchmarks;

import io.elastickv.api.Bytes;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The one node of a store that {@link DiskNodeMain} embeds. The node runs until the process exits. */
interface EmbeddedStore {

    Duration WAIT_TIMEOUT = Duration.ofMinutes(5);

    /** Waits until the node can serve requests. */
    void awaitReady() throws InterruptedException;

    /** Writes a key. The future fails unless the write is acknowledged. */
    CompletableFuture<?> put(Bytes key, Bytes value);

    /** Writes a batch of the initial data. */
    default CompletableFuture<?> putAll(Map<Bytes, Bytes> entries) {
        return CompletableFuture.allOf(entries.entrySet().stream()
                .map(entry -> put(entry.getKey(), entry.getValue()))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Reads a key linearizably. The future fails if the key is absent. */
    CompletableFuture<Bytes> get(Bytes key);

    /** Executes a request that only this kind of store understands, and returns the answer. */
    default Object administer(String[] request) {
        throw new UnsupportedOperationException(request[0]);
    }
}
