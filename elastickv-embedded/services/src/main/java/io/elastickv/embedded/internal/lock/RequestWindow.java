package io.elastickv.embedded.internal.lock;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * Limits the number of this node's lock requests in flight to each shard. Further requests wait and start in arrival
 * order. Without the limit, a lease renewal could be stuck behind a burst of this node's own requests until the lease
 * expires. Runs on the node's {@link SerialExecutor}.
 */
final class RequestWindow {
    private static final int MAX_IN_FLIGHT = 256;

    /** A command that is ready to be sent. */
    interface Request {
        /**
         * Sends the command. The request is in flight until the returned future completes.
         *
         * @param progressNanos the time from which the request's timeout can be counted, so that waiting behind other
         *     requests does not use up the timeout. This is the time when the request was submitted, or the time when
         *     the shard last answered another request, whichever is later.
         */
        CompletableFuture<?> send(long progressNanos);
    }

    private record Submitted(Request request, long nanos) {}

    private static final class Lane {
        final Queue<Submitted> waiting = new ArrayDeque<>();
        int inFlight;
        long answeredNanos;

        Lane(long nowNanos) {
            answeredNanos = nowNanos;
        }
    }

    private final Store store;

    /** The lanes by the first slot of their shard. */
    private final Map<Integer, Lane> lanes = new HashMap<>();

    private int waiting;

    RequestWindow(Store store) {
        this.store = store;
    }

    /** Returns the slots of the shard that owns a slot, as far as this node knows the shards. */
    static SlotRange shardOf(Store store, int slot) {
        return store.shards().byOwner(0, KeySlot.COUNT - 1).stream()
                .filter(range -> range.first() <= slot && slot <= range.last())
                .findFirst()
                .orElseGet(() -> new SlotRange(slot, slot));
    }

    /** Returns the number of requests that have not been sent yet. */
    int waiting() {
        return waiting;
    }

    /** Sends a request now or later. */
    void submit(int slot, Request request) {
        int shard = shardOf(store, slot).first();
        long nowNanos = store.nanoTime();
        Lane lane = lanes.computeIfAbsent(shard, first -> new Lane(nowNanos));
        if (lane.inFlight < MAX_IN_FLIGHT) {
            lane.inFlight++;
            start(shard, lane, request, nowNanos);
        } else {
            lane.waiting.add(new Submitted(request, nowNanos));
            waiting++;
        }
    }

    private void start(int shard, Lane lane, Request request, long progressNanos) {
        CompletableFuture<?> answer = request.send(progressNanos);
        boolean sent = !answer.isDone();
        Futures.ignore(
                answer.whenCompleteAsync(
                        (result, failure) -> {
                            if (sent && failure == null) {
                                lane.answeredNanos = store.nanoTime();
                            }
                            startNext(shard, lane);
                        },
                        store::callback),
                "a request of the lock service");
    }

    private void startNext(int shard, Lane lane) {
        Submitted next = lane.waiting.poll();
        if (next != null) {
            waiting--;
            start(shard, lane, next.request, lane.answeredNanos - next.nanos > 0 ? lane.answeredNanos : next.nanos);
        } else if (--lane.inFlight == 0) {
            lanes.remove(shard);
        }
    }
}
