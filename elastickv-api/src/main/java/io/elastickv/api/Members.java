package io.elastickv.api;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The agreed list of the running nodes, and calls to these nodes. Obtain an instance from
 * {@link ElastickvNode#members()}. Implementations are thread-safe.
 *
 * <p>The cluster starts to keep the list when any node first uses it. From then on, every node that stores data is a
 * member. A storage-less node becomes a member when it uses the list or registers a handler itself.
 *
 * <p>A member leaves the list when its node closes, or has not answered for about five seconds. A node that was only
 * paused or cut off joins again as the youngest member, with a new ID. Until then, the node does not know that it was
 * removed. Use {@link Coordination#elect} rather than the oldest member for work that only one node may do.
 */
public interface Members {
    /**
     * A change of the list.
     *
     * @param kind the kind of change
     * @param member the affected member, with its latest attributes
     * @param members the list after this change, oldest first
     */
    record Event(Kind kind, ClusterMember member, List<ClusterMember> members) {
        /** The kinds of changes. */
        public enum Kind {
            /** The member was added at the end of the list. */
            JOINED,
            /** The member's attributes have changed. */
            UPDATED,
            /** The member was removed. */
            LEFT
        }
    }

    /**
     * Returns this node's copy of the list. Blocks until this node has joined for the first time. Later calls return
     * immediately, also during an outage.
     *
     * @return an unmodifiable snapshot of the members, oldest first
     * @throws UnavailableException if this node has stopped or cannot join within the request timeout, or if some nodes
     *     run a release without this feature
     */
    List<ClusterMember> list();

    /**
     * Returns this node as a member. Blocks and fails like {@link #list}.
     *
     * @return the local member
     */
    ClusterMember local();

    /**
     * Returns a node's current or latest membership, for example to report the role of a node that is down. Blocks and
     * fails like {@link #list}.
     *
     * @param name the name of the node
     * @return the member with its last attributes, or an empty optional if the node is neither in the list nor in the
     *     {@linkplain #listen kept changes}
     */
    Optional<ClusterMember> lastKnown(String name);

    /**
     * Subscribes a listener without blocking. Once this node has joined, the listener receives {@code JOINED} for each
     * current member, and then every change. All nodes deliver the same changes in the same order.
     *
     * <p>The cluster keeps the latest 256 changes, up to 256 KiB. A node or listener that falls further behind receives
     * only the events that turn its last list into the current one. The same happens if the stored list is lost.
     *
     * <p>The listener runs on the node's callback executor, with one event at a time. Its exceptions are logged.
     *
     * @param listener receives the events
     * @return the registration, which ends the subscription when it is closed
     */
    Watch.Registration listen(Consumer<? super Event> listener);

    /**
     * Like {@link ClusterView#setAttribute}, but also reports when the list contains the attribute.
     *
     * @param name the name of the attribute, at most 256 characters
     * @param value the value of the attribute, at most 256 characters
     * @return a future that completes when the change is stored and the responsive members have received it. If the
     *     future fails with an {@link OutcomeUnknownException}, the node keeps trying for as long as it runs.
     * @throws InvalidRequestException if the name or the value is too long, or the node has too many attributes
     */
    CompletableFuture<Void> setAttribute(String name, String value);

    /**
     * Returns the call with the given name, through which this node can both call members and handle their calls.
     *
     * @param <A> the type of the argument
     * @param <R> the type of the result
     * @param name the name, which has 1 to 1,024 bytes in UTF-8
     * @param arguments the codec for the argument
     * @param results the codec for the result
     * @return the call, with the node's request timeout
     * @throws InvalidRequestException if the name is empty or too long
     */
    <A, R> MemberCall<A, R> call(String name, Codec<A> arguments, Codec<R> results);
}
