package io.elastickv.embedded.internal.node.checkpoint;

import io.elastickv.embedded.internal.node.base.Timer;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Fetches snapshots from other nodes and limits the number of concurrent transfers. Thread-safe. */
public final class SnapshotFetcher {

    /**
     * The maximum number of concurrent transfers. It equals the number of threads that write snapshots, because more
     * transfers would only slow each other down.
     */
    private static final int MAX_RUNNING = 2;

    /** Sends RPCs to other nodes without blocking. */
    @FunctionalInterface
    public interface Calls {
        /** See {@code Rpc.call}. */
        void call(String node, int method, byte[] payload, long timeoutNanos, RpcCallback callback);
    }

    /** Receives the result of a fetch, exactly once and on any thread. */
    interface Callback {
        /**
         * Called when the snapshot is stored and verified.
         *
         * @param fitsBeside whether the node has memory for both the snapshot and the replica's old state
         * @param release must be run once, when the snapshot has been installed or dropped. Until then, the transfer
         *     counts as running and keeps its memory reservation.
         */
        void fetched(CheckpointManifest manifest, boolean fitsBeside, Runnable release);

        void failed(Throwable cause);
    }

    final Calls calls;
    final Timer timer;
    final LongSupplier nanos;
    final SnapshotMemory memory;
    private final ArrayDeque<SnapshotFetch> waiting = new ArrayDeque<>();
    private int running;

    /** Creates a fetcher. {@code nanos} is the monotonic clock. */
    public SnapshotFetcher(Calls calls, Timer timer, LongSupplier nanos, SnapshotMemory memory) {
        this.memory = memory;
        this.calls = calls;
        this.timer = timer;
        this.nanos = nanos;
    }

    /**
     * Starts fetching a snapshot, or queues the fetch if too many are running. The executor {@code background} writes
     * the received files. {@code current} measures the state that the snapshot will replace.
     */
    SnapshotFetch fetch(
            String node,
            int group,
            long leastIndex,
            CheckpointDirectory directory,
            Executor background,
            Supplier<DataSize> current,
            Callback callback) {
        SnapshotFetch fetch =
                new SnapshotFetch(this, node, group, leastIndex, directory, background, current, callback);
        boolean now;
        synchronized (this) {
            now = running < MAX_RUNNING;
            if (now) {
                running++;
            } else {
                waiting.add(fetch);
            }
        }
        if (now) {
            fetch.begin();
        }
        return fetch;
    }

    /** Records that a running fetch has ended, and starts the next queued fetch. */
    void ended(SnapshotFetch fetch) {
        memory.release(fetch);
        SnapshotFetch next;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                running--;
            }
        }
        if (next != null) {
            next.begin();
        }
    }
}
