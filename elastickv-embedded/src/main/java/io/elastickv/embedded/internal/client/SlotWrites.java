package io.elastickv.embedded.internal.client;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the writes of a multi-key call, one write per slot.
 *
 * <p>The writes in flight use at most half of the node's admission limits, and the remaining writes start as earlier
 * writes finish. Otherwise a large call could exhaust the limits by itself and be partly rejected. This class is
 * thread-safe once {@link #start} has been called.
 */
final class SlotWrites {

    private record Part(int slot, Command command, int bytes, Completion<CommandResult.Count> completion) {}

    private final Requests requests;
    private final long deadlineNanos;
    private final int maxParts;
    private final long maxBytes;
    private final ArrayDeque<Part> waiting = new ArrayDeque<>();
    /**
     * Counts the requests to start queued writes. The thread that raises the count from 0 to 1 starts the writes, also
     * on behalf of the threads that arrive in the meantime.
     */
    private final AtomicInteger drainRequests = new AtomicInteger();

    private int inFlight;
    private long bytesInFlight;

    SlotWrites(Requests requests, long deadlineNanos) {
        this.requests = requests;
        this.deadlineNanos = deadlineNanos;
        this.maxParts = requests.maxOperations() / 2;
        this.maxBytes = requests.maxBytes() / 2;
    }

    /** Queues the write for one slot. Must be called before {@link #start}. */
    void add(int slot, Command command, int bytes, Completion<CommandResult.Count> completion) {
        waiting.add(new Part(slot, command, bytes, completion));
    }

    void start() {
        // A write may finish immediately and call this method again. The counter turns that
        // recursion into a loop.
        if (drainRequests.getAndIncrement() > 0) {
            return;
        }
        int seen = 1;
        while (seen > 0) {
            Part next = next();
            while (next != null) {
                write(next);
                next = next();
            }
            seen = drainRequests.addAndGet(-seen);
        }
    }

    private synchronized @Nullable Part next() {
        Part next = waiting.peek();
        if (next == null || (inFlight > 0 && (inFlight >= maxParts || bytesInFlight + next.bytes > maxBytes))) {
            return null;
        }
        inFlight++;
        bytesInFlight += next.bytes;
        return waiting.poll();
    }

    private void write(Part part) {
        requests.write(
                part.slot,
                part.command,
                part.bytes,
                deadlineNanos,
                ShardCalls.expecting(CommandResult.Count.class, new Completion<>() {
                    @Override
                    public void success(CommandResult.Count result) {
                        ended(part);
                        part.completion.success(result);
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        ended(part);
                        part.completion.failure(failure);
                    }
                }));
    }

    private void ended(Part part) {
        synchronized (this) {
            inFlight--;
            bytesInFlight -= part.bytes;
        }
        start();
    }
}
