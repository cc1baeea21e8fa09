package io.elastickv.jgroupsraft.internal.protocol;

import java.util.ArrayDeque;
import java.util.Deque;

/** Limits the bytes of the entries that a receiver has been given but has not confirmed. */
final class Window {

    private record Batch(long lastIndex, long bytes) {}

    private final Deque<Batch> batches = new ArrayDeque<>();
    private final long maxBytes;
    private long bytes;

    Window(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    boolean isFull() {
        return bytes >= maxBytes;
    }

    void add(long lastIndex, long batchBytes) {
        batches.add(new Batch(lastIndex, batchBytes));
        bytes += batchBytes;
    }

    /** Frees the room of the batches that end at or before {@code index}. */
    void release(long index) {
        while (!batches.isEmpty() && batches.getFirst().lastIndex() <= index) {
            bytes -= batches.removeFirst().bytes();
        }
    }

    void clear() {
        batches.clear();
        bytes = 0;
    }
}
