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
 * The writes that a call on many keys comes to, one for each slot. No more of them are under way at once than half of
 * what the node admits, the others begin as these end: a call must not be refused in part for what it has under way
 * itself. Thread-safe once it is started.
 */
final class SlotWrites {

    private record Part(int slot, Command command, int bytes, Completion<CommandResult.Count> completion) {}

    private final Requests requests;
    private final long deadlineNanos;
    private final int maxParts;
    private final long maxBytes;
    private final ArrayDeque<Part> waiting = new ArrayDeque<>();
    /** How often somebody wanted to start some; whoever makes it 1 does it, for all who come meanwhile. */
    private final AtomicInteger wanted = new AtomicInteger();

    private int underWay;
    private long bytesUnderWay;

    SlotWrites(Requests requests, long deadlineNanos) {
        this.requests = requests;
        this.deadlineNanos = deadlineNanos;
        this.maxParts = requests.maxOperations() / 2;
        this.maxBytes = requests.maxBytes() / 2;
    }

    /** Adds one, before the start. */
    void add(int slot, Command command, int bytes, Completion<CommandResult.Count> completion) {
        waiting.add(new Part(slot, command, bytes, completion));
    }

    void start() {
        // A write may end within the call that starts it: that must not nest thousands deep.
        if (wanted.getAndIncrement() > 0) {
            return;
        }
        int seen = 1;
        while (seen > 0) {
            Part next = next();
            while (next != null) {
                write(next);
                next = next();
            }
            seen = wanted.addAndGet(-seen);
        }
    }

    private synchronized @Nullable Part next() {
        Part next = waiting.peek();
        if (next == null || (underWay > 0 && (underWay >= maxParts || bytesUnderWay + next.bytes > maxBytes))) {
            return null;
        }
        underWay++;
        bytesUnderWay += next.bytes;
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
            underWay--;
            bytesUnderWay -= part.bytes;
        }
        start();
    }
}
