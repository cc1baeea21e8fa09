package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the requests in flight to each shard, and starts the other requests in the order of their arrival. Without the
 * limit, a renewal could wait behind a burst of this node's own requests until the lease is over. Runs on the node's
 * {@link SerialExecutor}.
 */
final class RequestWindow {
    private static final int MAX_IN_FLIGHT = 256;

    private static final class Lane {
        final Queue<Supplier<CompletableFuture<?>>> waiting = new ArrayDeque<>();
        int inFlight;
    }

    private final Store store;

    /** The lanes by the first slot of their shard. */
    private final Map<Integer, Lane> lanes = new HashMap<>();

    RequestWindow(Store store) {
        this.store = store;
    }

    /** Returns the slots of the shard that owns a slot, as far as this node knows the shards. */
    static SlotRange shardOf(Store store, int slot) {
        return store.byOwner(0, KeySlot.COUNT - 1).stream()
                .filter(range -> range.first() <= slot && slot <= range.last())
                .findFirst()
                .orElseGet(() -> new SlotRange(slot, slot));
    }

    /** Starts a request now or later. The request is in flight until its future completes. */
    void submit(int slot, Supplier<CompletableFuture<?>> request) {
        int shard = shardOf(store, slot).first();
        Lane lane = lanes.computeIfAbsent(shard, first -> new Lane());
        if (lane.inFlight < MAX_IN_FLIGHT) {
            lane.inFlight++;
            start(shard, lane, request);
        } else {
            lane.waiting.add(request);
        }
    }

    private void start(int shard, Lane lane, Supplier<CompletableFuture<?>> request) {
        Futures.ignore(
                request.get().whenCompleteAsync((result, failure) -> startNext(shard, lane), store::callback),
                "a request of the lock service");
    }

    private void startNext(int shard, Lane lane) {
        Supplier<CompletableFuture<?>> next = lane.waiting.poll();
        if (next != null) {
            start(shard, lane, next);
        } else if (--lane.inFlight == 0) {
            lanes.remove(shard);
        }
    }
}
