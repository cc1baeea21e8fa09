package io.elastickv.embedded.internal.client.call;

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
 * <p>This class paces the writes of one large call. The writes in flight use at most half of the node's limits on
 * concurrent requests, and the remaining writes start as earlier writes finish. Without pacing, the call could exhaust
 * the limits by itself and be partly rejected. Thread-safe once {@link #start} has been called.
 */
final class SlotWrites {

    private record Part(int slot, Command command, int bytes, Completion<CommandResult.Count> completion) {}

    private final Requests requests;
    private final long deadlineNanos;
    private final int maxParts;
    private final long maxBytes;
    private final ArrayDeque<Part> waiting = new ArrayDeque<>();
    /**
     * Ensures that only one thread at a time starts queued writes. Each thread that wants writes to be started
     * increments this counter. The thread that raises the counter from 0 to 1 does the work, also for the threads that
     * increment the counter in the meantime.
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
