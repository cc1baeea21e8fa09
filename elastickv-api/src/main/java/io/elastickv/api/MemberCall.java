package io.elastickv.api;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A named operation that members run for each other. Obtain an instance from {@link Members#call}. Instances are
 * immutable and thread-safe.
 *
 * <pre>{@code
 * MemberCall<String, Long> freeSpace = node.members().call("free-space", Codecs.utf8(), Codecs.int64());
 * freeSpace.handle(path -> new File(path).getUsableSpace()); // On every node.
 * Map<ClusterMember, CompletableFuture<Long>> answers = freeSpace.onAll("/tmp");
 * }</pre>
 *
 * <p>A call runs at most once, is not stored, and needs no majority. Concurrent calls have no defined order. A timeout
 * or a cancelled future does not interrupt the handler. A future fails with one of these exceptions:
 *
 * <ul>
 *   <li>{@link UnavailableException}: the handler did not run, because the member has left or is unreachable.
 *   <li>{@link OverloadedException}: the handler did not run, because too many calls are in progress.
 *   <li>{@link InvalidRequestException}: the member has no such handler, or the argument is too large or unreadable.
 *   <li>{@link OutcomeUnknownException}: the call timed out, or the member was lost. The handler may have run, or may
 *       still run.
 *   <li>{@link HandlerException}: the handler ran and failed.
 *   <li>{@link CodecException}: the handler ran, but this node cannot decode the result.
 * </ul>
 *
 * @param <A> the type of the argument
 * @param <R> the type of the result
 */
public interface MemberCall<A, R> {
    /** The maximum size of an encoded argument or result, which is 1 MiB. */
    int MAX_BYTES = 1 << 20;

    /** Reports that a handler threw an exception, or returned a result that cannot be sent. */
    final class HandlerException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message names the call, the member and the failure
         */
        public HandlerException(String message) {
            super(message);
        }
    }

    /**
     * Registers this node's handler without blocking, and replaces any handler with the same name. The handler runs on
     * up to 32 of the node's threads at a time, while further calls wait. The handler may block and may call members.
     *
     * <p>The calls that a handler makes on its own thread never wait for the threads of the calls that led to them,
     * because each of the first 16 levels of nesting has its own 32 threads. A handler that calls members from another
     * thread should use {@link #handleAsync} instead of waiting for that thread.
     *
     * @param handler computes the result, which must not be null
     * @return the registration. After it is closed, this node accepts no further calls for the handler.
     */
    Watch.Registration handle(Function<? super A, ? extends R> handler);

    /**
     * Registers a handler that returns a future, and otherwise works like {@link #handle}. A call occupies no thread
     * while its future is incomplete, but counts as a waiting call until the future completes or the call times out. A
     * future that fails causes a {@link HandlerException}. The node never cancels the future.
     *
     * <p>The default implementation waits for the future in a blocking handler.
     *
     * @param handler starts the work, and returns a future of the result, which must not be null
     * @return the registration. After it is closed, this node accepts no further calls for the handler.
     */
    default Watch.Registration handleAsync(Function<? super A, ? extends CompletionStage<? extends R>> handler) {
        Objects.requireNonNull(handler, "handler");
        return handle(argument -> handler.apply(argument).toCompletableFuture().join());
    }

    /**
     * Calls one member, which may be the local one. Does not block.
     *
     * @param member the member; a later member with the same name does not receive the call
     * @param argument the argument
     * @return a future of the handler's result
     */
    CompletableFuture<R> on(ClusterMember member, A argument);

    /**
     * Calls all members, including the local one. Blocks and fails like {@link Members#list}.
     *
     * @param argument the argument
     * @return a future for each member, oldest member first
     */
    default Map<ClusterMember, CompletableFuture<R>> onAll(A argument) {
        return onAll(member -> true, argument);
    }

    /**
     * Calls the members that match a filter. Blocks and fails like {@link Members#list}.
     *
     * @param filter selects the members, on the calling thread
     * @param argument the argument
     * @return a future for each selected member, oldest member first
     */
    Map<ClusterMember, CompletableFuture<R>> onAll(Predicate<? super ClusterMember> filter, A argument);

    /**
     * Returns a view with a different timeout.
     *
     * @param timeout the time limit of each call, including the time in the handler
     * @return the view
     * @throws IllegalArgumentException if the timeout is zero or negative
     */
    MemberCall<A, R> withTimeout(Duration timeout);
}
