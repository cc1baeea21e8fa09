package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.api.MapInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.JdkTimer;
import io.elastickv.embedded.internal.shared.OpenCache;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Implements {@link CacheRoom} for a node with or without storage. */
public final class NodeCacheRoom implements CacheRoom {
    private static final int ENTRY_OVERHEAD_BYTES = 192;
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(5);

    private final Store store;
    private final KeyUses uses;
    private final SizeBounds bounds;
    private final Inventory inventory;
    private final WriteCredit copies;
    private final WriteCredit state;

    public NodeCacheRoom(Store store, ReachableNodes peers, KeyUses uses, SizeBounds bounds, Inventory inventory) {
        this.store = store;
        this.uses = uses;
        this.bounds = bounds;
        this.inventory = inventory;
        this.copies = new WriteCredit(store.scheduler(), new RoomSurvey(store, peers, inventory, bounds, false)::run);
        this.state = new WriteCredit(store.scheduler(), new RoomSurvey(store, peers, inventory, bounds, true)::run);
    }

    @Override
    public List<String> storedCaches() {
        if (store.outages().any()) {
            throw new UnavailableException("The caches cannot be listed while a shard is unavailable.");
        }
        return inventory.maps(LISTING_TIMEOUT).stream()
                .map(MapInfo::name)
                .filter(map -> PREFIXES.stream().anyMatch(map::startsWith))
                .toList();
    }

    @Override
    public OpenCache open(String map, Optional<Boolean> evictable) {
        return CacheRoom.isCache(map)
                ? RuleKeeper.start(
                        store,
                        map,
                        evictable.map(on -> on ? CacheRule.ON : CacheRule.OFF).orElse(null))
                : () -> CacheRule.OFF;
    }

    @Override
    public void forget(String map) {
        if (store.isActive(ClusterFeature.HIDDEN_KEYS)) {
            store.blocking().delete(StoredRules.keyOf(map));
        }
    }

    @Override
    public boolean fitsReserve(String map, long bytes, long replacedBytes) {
        return fitsReserve(copies, map, bytes, replacedBytes);
    }

    private static boolean fitsReserve(WriteCredit credit, String map, long bytes, long replacedBytes) {
        long growth = replacedBytes == 0 ? bytes + ENTRY_OVERHEAD_BYTES : bytes - replacedBytes;
        return growth <= 0 || credit.takeReserve(map, growth);
    }

    @Override
    public void used(Bytes key) {
        uses.used(key);
    }

    @Override
    public boolean hasRoom() {
        return !copies.refuses(ENTRY_OVERHEAD_BYTES);
    }

    @Override
    public <T> Optional<T> writeIfRoom(long bytes, Supplier<T> write) {
        return writeIfRoom(copies, bytes, write);
    }

    private <T> Optional<T> writeIfRoom(WriteCredit credit, long bytes, Supplier<T> write) {
        CompletableFuture<Boolean> admitted = credit.take(bytes + ENTRY_OVERHEAD_BYTES);
        try {
            boolean fits = admitted.isDone() ? admitted.join() : store.await(false, here -> admitted.copy());
            return fits ? Optional.of(write.get()) : Optional.empty();
        } finally {
            release(credit, admitted, bytes);
        }
    }

    @Override
    public <T> CompletableFuture<Optional<T>> writeIfRoomAsync(long bytes, Supplier<CompletableFuture<T>> write) {
        return writeIfRoomAsync(copies, bytes, write);
    }

    private <T> CompletableFuture<Optional<T>> writeIfRoomAsync(
            WriteCredit credit, long bytes, Supplier<CompletableFuture<T>> write) {
        CompletableFuture<Boolean> admitted = credit.take(bytes + ENTRY_OVERHEAD_BYTES);
        // A survey may end on an event loop, where the application's stages must not run.
        var decided = admitted.isDone() ? admitted : admitted.thenApplyAsync(fits -> fits, store::callback);
        return decided.thenCompose(fits -> fits
                        ? write.get().thenApply(Optional::of)
                        : CompletableFuture.completedFuture(Optional.<T>empty()))
                .whenComplete((result, failure) -> release(credit, admitted, bytes))
                .copy();
    }

    @Override
    public <T> T writeState(String map, long bytes, LongSupplier replacedBytes, Supplier<T> write) {
        try {
            return writeIfRoom(state, bytes, write).orElseGet(() -> {
                checkReserve(map, bytes, replacedBytes.getAsLong());
                return write.get();
            });
        } catch (OverloadedException e) {
            throw explained(map, e);
        }
    }

    @Override
    public <T> CompletableFuture<T> writeStateAsync(
            String map, long bytes, long replacedBytes, Supplier<CompletableFuture<T>> write) {
        return writeIfRoomAsync(state, bytes, write).thenCompose(result -> {
            if (result.isPresent()) {
                return CompletableFuture.completedFuture(result.get());
            }
            checkReserve(map, bytes, replacedBytes);
            return write.get();
        });
    }

    private void checkReserve(String map, long bytes, long replacedBytes) {
        if (!fitsReserve(state, map, bytes, replacedBytes)) {
            throw FullNode.noRoomForState(map, CacheRoom.adviceOnState(map));
        }
    }

    /** Adds the advice for the cache to the refusal of a full node. */
    private static OverloadedException explained(String map, OverloadedException failure) {
        return FullNode.isFull(failure)
                ? new OverloadedException(
                        failure.reason(),
                        "The cache " + map + " cannot store state: " + failure.getMessage() + ". "
                                + CacheRoom.adviceOnState(map),
                        failure.retryAfter())
                : failure;
    }

    /** Ends a write. The write of an interrupted caller may be admitted only later. */
    private static void release(WriteCredit credit, CompletableFuture<Boolean> admitted, long bytes) {
        Futures.ignore(
                admitted.thenAccept(fits -> credit.ended(fits ? bytes + ENTRY_OVERHEAD_BYTES : 0)),
                "ending a cache write");
    }

    @Override
    public CompletableFuture<Boolean> limitEntries(String map, long max, int written) {
        return limit(new SizeBounds.Bound(map, max), written);
    }

    @Override
    public CompletableFuture<Boolean> limitBytes(String map, long max, int written) {
        return limit(new SizeBounds.Bound(map, max, true, true), written);
    }

    private CompletableFuture<Boolean> limit(SizeBounds.Bound bound, int written) {
        CompletableFuture<Boolean> room = bounds.written(bound, written);
        if (room.isDone()) {
            return room;
        }
        if (store.outages().any()) {
            // The eviction may need the unavailable shard, and catches up later.
            return CompletableFuture.completedFuture(false);
        }
        JdkTimer.start(); // Unlike the node's timers, the JDK's timer also fires after the node has closed.
        return room.copy().completeOnTimeout(false, WriteCredit.MAX_WAIT_NANOS, TimeUnit.NANOSECONDS);
    }
}
