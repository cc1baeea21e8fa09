package io.elastickv.embedded.internal.topic;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.watch.Cursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Tracks which messages a node's watch has fetched, so that publishers can wait for the node. Thread-safe. */
final class FetchProgress {
    /** A node that has fallen behind delays a publisher by at most this time. {@link TopicPeers} waits for longer. */
    private static final long MAX_WAIT_NANOS = 700_000_000L;

    private record Wait(PeerRequest.Fetched message, CompletableFuture<Boolean> done) {}

    private final Store store;
    private final Cursor start;
    private final Map<Integer, Long> versionBySlot = new HashMap<>();
    private final List<Wait> waits = new ArrayList<>();

    FetchProgress(Store store, Cursor start) {
        this.store = store;
        this.start = start;
    }

    /** Records that the watch has fetched a message. */
    void advance(int slot, long version) {
        List<Wait> ended;
        synchronized (this) {
            versionBySlot.put(slot, version);
            if (waits.isEmpty()) {
                return;
            }
            ended = waits.stream().filter(wait -> includes(wait.message)).toList();
            waits.removeAll(ended);
        }
        ended.forEach(wait -> wait.done.complete(true));
    }

    /** Returns a future that completes with true when a message has been fetched, or with false after a short time. */
    CompletableFuture<Boolean> await(PeerRequest.Fetched message) {
        Wait wait = new Wait(message, new CompletableFuture<>());
        synchronized (this) {
            if (includes(message)) {
                return CompletableFuture.completedFuture(true);
            }
            waits.add(wait);
        }
        Runnable cancelTimer = store.after(MAX_WAIT_NANOS, () -> {
            synchronized (this) {
                waits.remove(wait);
            }
            wait.done.complete(false);
        });
        return wait.done.whenComplete((fetched, failure) -> cancelTimer.run());
    }

    private boolean includes(PeerRequest.Fetched message) {
        return versionBySlot.getOrDefault(message.slot(), 0L) >= message.version()
                || start.includes(message.slot(), message.version());
    }
}
