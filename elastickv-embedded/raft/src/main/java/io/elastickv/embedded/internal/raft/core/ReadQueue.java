package io.elastickv.embedded.internal.raft.core;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A FIFO queue of pending reads. Parallel arrays hold the requester, the context and the deadline of each read. */
final class ReadQueue {

    private long[] contexts = new long[16];
    private long[] deadlines = new long[16];
    private @Nullable String[] origins = new @Nullable String[16];
    private int head;
    private int tail;

    void add(@Nullable String origin, long context, long deadlineNanos) {
        if (tail == contexts.length) {
            makeRoom();
        }
        contexts[tail] = context;
        deadlines[tail] = deadlineNanos;
        origins[tail] = origin;
        tail++;
    }

    boolean isEmpty() {
        return head == tail;
    }

    int size() {
        return tail - head;
    }

    long context(int i) {
        return contexts[head + i];
    }

    /** Returns the follower that sent the read at position {@code i}, or null if the read is local. */
    @Nullable
    String origin(int i) {
        return origins[head + i];
    }

    /** Returns the deadline of the oldest read. The queue must not be empty. */
    long firstDeadlineNanos() {
        return deadlines[head];
    }

    void removeFirst() {
        head++;
        if (head == tail) {
            clear();
        }
    }

    void clear() {
        head = 0;
        tail = 0;
    }

    private void makeRoom() {
        int size = tail - head;
        int length = size > contexts.length / 2 ? contexts.length * 2 : contexts.length;
        contexts = Arrays.copyOf(Arrays.copyOfRange(contexts, head, tail), length);
        deadlines = Arrays.copyOf(Arrays.copyOfRange(deadlines, head, tail), length);
        origins = Arrays.copyOf(Arrays.copyOfRange(origins, head, tail), length);
        head = 0;
        tail = size;
    }
}
