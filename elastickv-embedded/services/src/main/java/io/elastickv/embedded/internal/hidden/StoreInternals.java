package io.elastickv.embedded.internal.hidden;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.ScanCalls;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.shared.BorrowedPolicies;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.ExpiryChecks;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.shared.SlotScans;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements {@link NodeInternals} and {@link SlotScans} with a node's store and functions. Thread-safe. */
public final class StoreInternals implements NodeInternals, SlotScans {
    private static final int KEYS_PER_DELETE = 500;

    private final Store store;
    private final NodeFunctions functions;
    private final ChangeWaits waits;
    private final @Nullable ExpiryChecks expiryChecks;
    private final @Nullable BorrowedPolicies borrowedPolicies;

    public StoreInternals(Store store, NodeFunctions functions) {
        this(store, functions, null, null);
    }

    public StoreInternals(
            Store store,
            NodeFunctions functions,
            @Nullable ExpiryChecks expiryChecks,
            @Nullable BorrowedPolicies borrowedPolicies) {
        this.borrowedPolicies = borrowedPolicies;
        this.expiryChecks = expiryChecks;
        this.store = store;
        this.functions = functions;
        this.waits = new ChangeWaits(store);
    }

    @Override
    public Optional<BorrowedPolicies> borrowedPolicies() {
        return Optional.ofNullable(borrowedPolicies);
    }

    @Override
    public AsyncKeyValueStore directStore() {
        return store.direct().async();
    }

    @Override
    @SuppressWarnings("NullableOptional") // An empty optional is an absent key.
    public @Nullable Optional<VersionedValue> getUnderLease(Bytes key) {
        return store.getUnderLease(key);
    }

    @Override
    public @Nullable Map<Bytes, VersionedValue> snapshotUnderLease(List<Bytes> keys, long maxBytes) {
        List<@Nullable StoredValue> values = store.leasedReads()
                .snapshot(keys.stream().map(ApiMapping::checkKey).toList(), maxBytes);
        if (values == null) {
            return null;
        }
        Map<Bytes, VersionedValue> found = new HashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            StoredValue value = values.get(i);
            if (value != null) {
                found.put(keys.get(i), ApiMapping.toApiValue(value));
            }
        }
        return found;
    }

    @Override
    public Duration timeToLiveUnderLease(Bytes key) {
        return store.leasedReads().timeToLive(key);
    }

    @Override
    public Optional<ExpiryChecks> expiryChecks() {
        return Optional.ofNullable(expiryChecks);
    }

    @Override
    public boolean isActive(ClusterFeature feature) {
        return store.isActive(feature);
    }

    @Override
    public CompletableFuture<?> whenActive(ClusterFeature feature) {
        return store.whenActive(feature);
    }

    @Override
    public CompletableFuture<@Nullable Void> awaitChange(Bytes key, long version) {
        return waits.await(key, version);
    }

    @Override
    public CompletableFuture<Bytes> call(String function, List<Bytes> keys, Bytes argument, Duration timeout) {
        return functions.callInternal(function, keys, argument, timeout);
    }

    @Override
    public CompletableFuture<Bytes> callReading(String function, List<Bytes> keys, Bytes argument, Duration timeout) {
        return keys.stream().map(UnsafeBytes::array).allMatch(store.leasedReads()::covers)
                ? functions.callHere(function, keys, argument, timeout)
                : call(function, keys, argument, timeout);
    }

    @Override
    public CompletableFuture<Long> size(byte space) {
        return Futures.guarded(() -> store.future(ScanCalls.size(space)));
    }

    @Override
    public CompletableFuture<ScanPage> scan(byte space, ScanCursor cursor, int limit) {
        return Futures.guarded(() -> store.future(ScanCalls.scan(space, cursor, limit)));
    }

    @Override
    public CompletableFuture<Long> size(byte space, List<SlotRange> slots) {
        return Futures.guarded(() -> store.future(ScanCalls.size(space, slots)));
    }

    @Override
    public CompletableFuture<ScanPage> scan(byte space, List<SlotRange> slots, ScanCursor cursor, int limit) {
        return Futures.guarded(() -> store.future(ScanCalls.scan(space, slots, cursor, limit)));
    }

    @Override
    public CompletableFuture<Optional<Bytes>> randomKey(byte space) {
        return Futures.guarded(() -> store.future(ScanCalls.randomKey(space)));
    }

    @Override
    public CompletableFuture<@Nullable Void> clear(byte space) {
        return space == HiddenKeys.VISIBLE && !supportsCollections()
                ? deleteVisibleKeys(ScanCursor.START)
                : store.<@Nullable Void>future(ScanCalls.clear(space));
    }

    /**
     * Deletes all keys that are not hidden, by scanning them and deleting them in batches. This method is used while
     * this node does not know cluster version 3 to be active, so it uses only commands that every version understands.
     *
     * <p>This method cannot use the store's faster {@code clear()}, which would also delete hidden keys, such as those
     * of work queues. Hidden keys exist only from cluster version 3 on, but that version may be active without this
     * node knowing it. A node that has just started may not have learned the cluster's version yet.
     */
    private CompletableFuture<@Nullable Void> deleteVisibleKeys(ScanCursor cursor) {
        return store.async()
                .scan(cursor, KEYS_PER_DELETE)
                .thenCompose(page -> store.async()
                        .deleteAll(page.keys())
                        .thenCompose(deleted -> page.next().isStart()
                                ? CompletableFuture.<@Nullable Void>completedFuture(null)
                                : deleteVisibleKeys(page.next())));
    }
}
