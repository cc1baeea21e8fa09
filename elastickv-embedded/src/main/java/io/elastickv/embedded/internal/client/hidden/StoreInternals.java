package io.elastickv.embedded.internal.client.hidden;

import io.elastickv.api.Bytes;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.internal.NodeInternals;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.function.NodeFunctions;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements {@link NodeInternals} with a node's store and functions. Thread-safe. */
public final class StoreInternals implements NodeInternals {
    private final Store store;
    private final NodeFunctions functions;

    public StoreInternals(Store store, NodeFunctions functions) {
        this.store = store;
        this.functions = functions;
    }

    @Override
    public boolean supportsCollections() {
        return store.isActive(ClusterVersion.THIRD);
    }

    @Override
    public CompletableFuture<@Nullable Void> awaitChange(Bytes key, long version) {
        throw new UnsupportedOperationException("awaitChange is not built yet");
    }

    @Override
    public CompletableFuture<Bytes> call(String function, List<Bytes> keys, Bytes argument, Duration timeout) {
        return functions.callInternal(function, keys, argument, timeout);
    }

    @Override
    public CompletableFuture<Long> size(byte space) {
        throw new UnsupportedOperationException("size is not built yet");
    }

    @Override
    public CompletableFuture<ScanPage> scan(byte space, ScanCursor cursor, int limit) {
        throw new UnsupportedOperationException("scan is not built yet");
    }

    @Override
    public CompletableFuture<Optional<Bytes>> randomKey(byte space) {
        throw new UnsupportedOperationException("randomKey is not built yet");
    }

    @Override
    public CompletableFuture<@Nullable Void> clear(byte space) {
        throw new UnsupportedOperationException("clear is not built yet");
    }
}
