package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.node.base.Timer;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.FetchCallback;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Fetches snapshots from other nodes and limits the number of concurrent transfers. Thread-safe. */
public final class SnapshotFetcher {

    /**
     * The maximum number of concurrent transfers. It equals the number of threads that write snapshots, because more
     * transfers would only slow each other down.
     */
    private static final int MAX_RUNNING = 2;

    final RpcSender<String> calls;
    final Timer timer;
    final LongSupplier nanos;
    final SnapshotMemory memory;
    final BooleanSupplier direct;
    private final ArrayDeque<SnapshotFetch> waiting = new ArrayDeque<>();
    private int running;

    /**
     * Creates a fetcher.
     *
     * @param nanos the monotonic clock
     * @param direct returns whether snapshots may come from followers, and as the files of a database
     */
    public SnapshotFetcher(
            RpcSender<String> calls, Timer timer, LongSupplier nanos, SnapshotMemory memory, BooleanSupplier direct) {
        this.direct = direct;
        this.memory = memory;
        this.calls = calls;
        this.timer = timer;
        this.nanos = nanos;
    }

    /** Starts or queues a transfer. The callback receives the result exactly once, on any thread. */
    SnapshotFetch fetch(ShardCheckpoints replica, String node, long leastIndex, FetchCallback callback) {
        SnapshotFetch fetch = new SnapshotFetch(this, replica, node, leastIndex, callback);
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
