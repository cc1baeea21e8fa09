package io.elastickv.redis.internal.blocking;

import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The state of one blocking command, from its arrival to its reply. Only {@link BlockedClients} uses this state. */
final class Waiter {

    final BlockingRequest request;
    /** The position of the command in the order of arrival. */
    final long arrival;
    /** The lines in which the command waits, one for each key. The list is empty until the command blocks. */
    final List<WaitLine> lines = new ArrayList<>(1);
    /** Completes with the reply that the client received. */
    final CompletableFuture<Reply> outcome = new CompletableFuture<>();

    /** Completes when the command starts to wait, or when the command ends without having waited. */
    final CompletableFuture<Void> blockedOrEnded = new CompletableFuture<>();

    /** The reply for an expired timeout, or null if the command has not blocked yet. */
    @Nullable
    Reply onTimeout;

    /** The arguments for further attempts, or null if further attempts use the client's arguments. */
    byte @Nullable [][] retryArguments;

    @Nullable
    Future<?> timer;

    /** Whether an attempt is in flight. */
    boolean attempting;

    /**
     * A reply that has been postponed, or null if there is none. If a command is told to end while it is trying to get
     * data, for example by its timeout, that attempt may already have removed an element, which must not be lost. The
     * reply that ends the command is therefore kept here, and is sent only if the attempt gets no data.
     */
    @Nullable
    Reply ending;

    Waiter(BlockingRequest request, long arrival) {
        this.request = request;
        this.arrival = arrival;
    }
}
