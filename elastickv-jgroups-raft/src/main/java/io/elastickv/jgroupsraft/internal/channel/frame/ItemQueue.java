package io.elastickv.jgroupsraft.internal.channel.frame;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The Raft messages and RPCs that wait to be sent to one peer. Each of these two kinds has its own size limit, and the
 * two kinds are sent in turns. Neither kind can therefore starve the other. Thread-safe.
 */
public final class ItemQueue {
    /**
     * The size up to which an item counts as small. A full queue keeps some reserve space for small items, so that
     * heartbeats and failure replies can still be sent.
     */
    private static final int SMALL_BYTES = 1 << 10;

    private static final int RESERVE_BYTES = 256 << 10;

    private final Lane raft;
    private final Lane rpc;
    private boolean raftsTurn;
    private boolean closed;

    private static final class Lane {
        final ArrayDeque<Entry> entries = new ArrayDeque<>();
        final HeapAccount bytes;
        long reserveBytes;

        Lane(long maxBytes) {
            bytes = HeapAccount.open(HeapUse.NETWORK, maxBytes);
        }
    }

    private record Entry(Item item, int weight, boolean inReserve) {}

    /**
     * Creates a queue that holds about {@code budgetBytes} of Raft messages, and the same amount of RPCs. Each kind may
     * exceed this limit by one item, plus a small reserve for short items.
     */
    public ItemQueue(long budgetBytes) {
        this.raft = new Lane(budgetBytes);
        this.rpc = new Lane(budgetBytes);
    }

    /** Adds an item, and returns false if the queue is full or closed. */
    public boolean offer(Item item) {
        int weight = item.weight();
        Lane lane = item instanceof Item.Raft ? raft : rpc;
        synchronized (this) {
            boolean full = lane.bytes.bytes() >= lane.bytes.limit();
            if (closed || (full && (weight > SMALL_BYTES || lane.reserveBytes >= RESERVE_BYTES))) {
                return false;
            }
            if (full) {
                lane.reserveBytes += weight;
            } else {
                lane.bytes.add(weight);
            }
            return lane.entries.add(new Entry(item, weight, full));
        }
    }

    /** Removes and returns the next item, or returns null if the queue is empty. */
    public synchronized @Nullable Item poll() {
        raftsTurn = rpc.entries.isEmpty() || (!raftsTurn && !raft.entries.isEmpty());
        return poll(raftsTurn ? raft : rpc);
    }

    /** Removes and returns the next Raft message, or returns null if there is none. */
    public synchronized @Nullable Item pollRaft() {
        return poll(raft);
    }

    private static @Nullable Item poll(Lane lane) {
        Entry next = lane.entries.poll();
        if (next == null) {
            return null;
        }
        if (next.inReserve) {
            lane.reserveBytes -= next.weight;
        } else {
            lane.bytes.add(-next.weight);
        }
        return next.item;
    }

    public synchronized boolean isEmpty() {
        return raft.entries.isEmpty() && rpc.entries.isEmpty();
    }

    /** Discards the queued items and refuses further items. */
    public synchronized void close() {
        closed = true;
        raft.entries.clear();
        rpc.entries.clear();
        raft.bytes.set(0);
        rpc.bytes.set(0);
    }
}
