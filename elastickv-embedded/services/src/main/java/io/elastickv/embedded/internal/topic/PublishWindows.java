package io.elastickv.embedded.internal.topic;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps a node from publishing faster than the subscribers' nodes can fetch the messages. Thread-safe.
 *
 * <p>A shard keeps published messages only in its watch history, a small buffer of recent changes. If a burst
 * overflowed this buffer before the nodes had fetched the messages, the subscribers of all topics could miss messages.
 *
 * <p>A publishing node has a <em>window</em> for each shard: a limit on the bytes that it has published there and that
 * other nodes may not have fetched yet. While the window is full, further messages wait. When half of the window is
 * used, the node asks the connected nodes to reply once they have fetched its latest message. The replies, or a
 * timeout, free that part of the window.
 */
final class PublishWindows {
    static final long WINDOW_BYTES = Math.min(1 << 20, MemoryLimits.HERE.inFlightBytes() / 4);

    /** The space that a message needs in the watch history, in addition to its channel and payload. */
    static final int HISTORY_BYTES_PER_MESSAGE = 600;

    private static final PeerRequest.Fetched NO_MESSAGE = new PeerRequest.Fetched(0, 0);

    private record Publication(
            int slot, long bytes, Supplier<CompletableFuture<Long>> commit, CompletableFuture<Long> result) {}

    private static final class Window {
        final Queue<Publication> waiting = new ArrayDeque<>();

        /** The bytes that are being committed, or are committed but not confirmed. */
        long usedBytes;

        /** The part of {@link #usedBytes} that is committed, and for which no confirmation has been requested yet. */
        long committedBytes;

        /** The latest message among {@link #committedBytes}. */
        PeerRequest.Fetched latest = NO_MESSAGE;
    }

    private final Executor executor;
    private final Function<PeerRequest.Fetched, CompletableFuture<?>> confirmation;

    /** The windows, by the first slot of their shard. */
    private final Map<Integer, Window> windows = new HashMap<>();

    private final HeapAccount waitingBytes = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.pendingBytes());

    /** @param confirmation returns a future that completes when the nodes have fetched a message, or soon afterwards */
    PublishWindows(Executor executor, Function<PeerRequest.Fetched, CompletableFuture<?>> confirmation) {
        this.executor = executor;
        this.confirmation = confirmation;
    }

    /**
     * Runs a commit as soon as the window of its shard has room.
     *
     * @param firstSlot the first slot of the shard that owns {@code slot}
     * @param blocking whether a thread waits for the result, in which case a busy node does not refuse the commit
     * @param commit publishes the messages, and returns the version of the commit
     */
    CompletableFuture<Long> submit(
            int firstSlot, int slot, long bytes, boolean blocking, Supplier<CompletableFuture<Long>> commit) {
        Publication publication = new Publication(slot, bytes, commit, new CompletableFuture<>());
        Window window;
        synchronized (this) {
            if (!blocking && waitingBytes.isExceeded()) {
                return CompletableFuture.failedFuture(new OverloadedException(
                        "too many messages are waiting to be published on this node; wait for earlier messages, then"
                                + " retry",
                        Duration.ofMillis(10)));
            }
            window = windows.computeIfAbsent(firstSlot, any -> new Window());
            window.waiting.add(publication);
            waitingBytes.add(bytes);
        }
        advance(window);
        return publication.result;
    }

    /** Starts the commits that fit into a window, and requests a confirmation if the window is getting full. */
    private void advance(Window window) {
        List<Publication> admitted = new ArrayList<>();
        long toConfirm;
        PeerRequest.Fetched latest;
        synchronized (this) {
            while (!window.waiting.isEmpty() && window.usedBytes < WINDOW_BYTES) {
                Publication next = window.waiting.remove();
                waitingBytes.add(-next.bytes);
                window.usedBytes += next.bytes;
                admitted.add(next);
            }
            toConfirm = window.committedBytes >= WINDOW_BYTES / 2 ? window.committedBytes : 0;
            window.committedBytes -= toConfirm;
            latest = window.latest;
            if (toConfirm > 0) {
                window.latest = NO_MESSAGE; // After a loss of data, later commits can have lower versions.
            }
        }
        if (toConfirm > 0) {
            Futures.consume(
                    Futures.guarded(() -> confirmation.apply(latest).thenApply(done -> true)),
                    done -> release(window, toConfirm),
                    failure -> release(window, toConfirm));
        }
        admitted.forEach(publication -> start(window, publication));
    }

    private void start(Window window, Publication publication) {
        Futures.consume(
                Futures.guarded(publication.commit),
                version -> {
                    synchronized (this) {
                        window.committedBytes += publication.bytes;
                        if (version > window.latest.version()) {
                            window.latest = new PeerRequest.Fetched(publication.slot, version);
                        }
                    }
                    publication.result.complete(version);
                    advance(window);
                },
                failure -> {
                    publication.result.completeExceptionally(failure);
                    release(window, publication.bytes);
                });
    }

    private void release(Window window, long bytes) {
        synchronized (this) {
            window.usedBytes -= bytes;
        }
        executor.execute(() -> advance(window)); // A direct call would recurse if many commits fail immediately.
    }
}
