package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Subscriber;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.memory.RequestMemory;
import io.elastickv.redis.internal.resp.RequestParser;

/**
 * Counts the memory that a connection keeps for as long as its client wants: queued commands, watched keys,
 * subscriptions, names, a blocking command and the input behind that command. Used only on the connection's event loop.
 */
final class KeptMemory {
    /** The memory for waiting for the change of one key. */
    private static final int WAIT_BYTES = 512;

    private static final int WATCH_BYTES = 320;

    /** {@code CLIENT LIST} copies a client's names several times. */
    private static final int NAME_COPIES = 8;

    private final ClientState client;
    private final RequestMemory.Account account;
    private long callBytes;
    private long inputBytes;
    private boolean closed;

    KeptMemory(ClientState client, RequestMemory.Account account) {
        this.client = client;
        this.account = account;
    }

    /** Returns the memory of a command that may wait for data. */
    static long ofBlocking(PendingCall call) {
        return call.requestBytes() + (long) WAIT_BYTES * call.size();
    }

    /** Returns at least the memory that the connection would keep for a command that is not blocking. */
    long of(CommandSpec spec, PendingCall call) {
        if (client.multi().takes(spec)) {
            return call.requestBytes() + RequestParser.runningBytes(call.size());
        }
        return switch (spec.name()) {
            case "watch" -> call.requestBytes() + (long) WATCH_BYTES * call.size();
            case "subscribe", "ssubscribe" -> ofSubscriptions(call, false);
            case "psubscribe" -> ofSubscriptions(call, true);
            case "setname", "setinfo" -> NAME_COPIES * call.requestBytes();
            case "hello" -> call.requestBytes() < 1024 ? 0 : NAME_COPIES * call.requestBytes();
            default -> 0;
        };
    }

    private static long ofSubscriptions(Call call, boolean patterns) {
        long bytes = 0;
        for (int i = 1; i < call.size(); i++) {
            bytes += Subscriber.memoryBytes(patterns, call.raw(i).length);
        }
        return bytes;
    }

    /**
     * Checks that the connection may keep more memory.
     *
     * @throws CommandException if the limit of the adapter is reached
     */
    void check(long bytes) {
        if (bytes > 0 && !account.mayKeep(bytes)) {
            throw new CommandException(
                    "ERR the transactions, subscriptions and blocking commands of all clients need too"
                            + " much memory: use fewer or smaller ones, or increase the heap (-Xmx)");
        }
    }

    /** Counts a running {@code EXEC} or blocking command. A negative number of bytes stands for a finished command. */
    void addCall(long bytes) {
        callBytes += bytes;
        update();
    }

    /** Sets the size of the input that waits behind a blocking command, and returns whether there is room for it. */
    boolean setInput(long bytes) {
        boolean room = bytes <= inputBytes || account.mayKeep(bytes - inputBytes);
        inputBytes = bytes;
        update();
        return room;
    }

    /** Reports the connection's current state to the adapter's total. */
    void update() {
        long names = (long) client.name().length()
                + client.library(false).length()
                + client.library(true).length();
        account.keep(
                closed
                        ? 0
                        : callBytes
                                + inputBytes
                                + NAME_COPIES * names
                                + client.multi().memoryBytes()
                                + client.subscriber().memoryBytes());
    }

    /** Stops counting the connection. */
    void close() {
        closed = true;
        update();
    }
}
