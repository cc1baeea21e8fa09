package io.elastickv.api;

import java.util.Collection;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A durable set that all nodes share. Obtain a set from {@link ElastickvNode#set}. Implementations are thread-safe.
 *
 * <pre>{@code
 * DistributedSet<String> visitors = node.set("visitors", Codecs.utf8());
 * boolean firstVisit = visitors.add("ann");
 * }</pre>
 *
 * <p>Each operation is atomic and linearizable, and fails in the same ways as the operations of the
 * {@link KeyValueStore}. Two members are equal if the codec encodes them to the same bytes. An encoded member may have
 * at most 64 KiB. All members are stored in one shard. While some nodes still run a release without sets, the methods
 * fail with {@link UnavailableException}.
 *
 * @param <E> the type of the members
 */
public interface DistributedSet<E> extends Iterable<E> {

    /**
     * Returns the name of this set.
     *
     * @return the name
     */
    String name();

    /**
     * Returns the key under which the set is stored, which is {@code set:} followed by the name. Redis clients use the
     * set under this key, and a transaction can declare this key.
     *
     * @return the key in the store
     */
    Bytes storeKey();

    /**
     * Adds a member.
     *
     * @param member the member to add
     * @return whether the member is new
     */
    boolean add(E member);

    /**
     * Adds several members atomically.
     *
     * @param members at most 10,000 members to add
     * @return the number of new members
     */
    int addAll(Collection<? extends E> members);

    /**
     * Tests whether the set contains a member.
     *
     * @param member the member to look for
     * @return whether the set contains the member
     */
    boolean contains(E member);

    /**
     * Removes a random member. Concurrent callers receive different members.
     *
     * @return the removed member, or an empty optional if the set is empty
     * @throws CodecException if the codec cannot decode the member, which then stays in the set
     */
    Optional<E> pop();

    /**
     * Removes a member.
     *
     * @param member the member to remove
     * @return whether the set contained the member
     */
    boolean remove(E member);

    /**
     * Removes several members atomically.
     *
     * @param members at most 10,000 members to remove
     * @return the number of members that were removed
     */
    int removeAll(Collection<? extends E> members);

    /**
     * Counts the members in constant time.
     *
     * @return the number of members
     */
    long size();

    /** Removes all members and the expiry in constant time. The memory is freed in the background. */
    void clear();

    /**
     * Sets the time at which the whole set is removed. Adding or removing members does not change that time. A set that
     * becomes empty loses its expiry.
     *
     * @param expiry the new expiry, or {@link Expiry#never()} to keep the set
     * @return whether the set has members; an empty set cannot have an expiry
     */
    boolean expire(Expiry expiry);

    /**
     * Iterates over the members in no particular order, reading a few hundred members with each request. The iteration
     * is not a snapshot. It returns each member exactly once that is in the set for the whole iteration.
     *
     * @return an iterator that does not support removal
     */
    @Override
    Iterator<E> iterator();

    /**
     * Returns the members as a stream, which reads them like {@link #iterator}.
     *
     * @return a sequential stream
     */
    default Stream<E> stream() {
        return StreamSupport.stream(spliterator(), false);
    }

    /**
     * Returns a view of this set whose operations are part of a transaction. The view sees the transaction's own
     * changes, and may be used only inside the transaction's body. The pages of the set that an operation reads or
     * writes count toward {@link Transaction#MAX_KEYS}.
     *
     * @param transaction the transaction
     * @return the view
     */
    DistributedSet<E> in(Transaction transaction);

    /**
     * Returns the asynchronous view of this set.
     *
     * @return the view
     * @throws IllegalStateException if this set is a view for a transaction
     */
    Async<E> async();

    /**
     * The asynchronous view of a {@link DistributedSet}. No method blocks, and the futures complete on the node's
     * callback executor. Calls that are in progress at the same time may take effect in any order.
     *
     * @param <E> the type of the members
     */
    interface Async<E> {

        /**
         * Asynchronous form of {@link DistributedSet#add}.
         *
         * @param member the member to add
         * @return a future that completes with whether the member is new
         */
        CompletableFuture<Boolean> add(E member);

        /**
         * Asynchronous form of {@link DistributedSet#addAll}.
         *
         * @param members at most 10,000 members to add
         * @return a future that completes with the number of new members
         */
        CompletableFuture<Integer> addAll(Collection<? extends E> members);

        /**
         * Asynchronous form of {@link DistributedSet#contains}.
         *
         * @param member the member to look for
         * @return a future that completes with whether the set contains the member
         */
        CompletableFuture<Boolean> contains(E member);

        /**
         * Asynchronous form of {@link DistributedSet#pop}.
         *
         * @return a future that completes with the removed member, or an empty optional if the set is empty
         */
        CompletableFuture<Optional<E>> pop();

        /**
         * Asynchronous form of {@link DistributedSet#remove}.
         *
         * @param member the member to remove
         * @return a future that completes with whether the set contained the member
         */
        CompletableFuture<Boolean> remove(E member);

        /**
         * Asynchronous form of {@link DistributedSet#removeAll}.
         *
         * @param members at most 10,000 members to remove
         * @return a future that completes with the number of members that were removed
         */
        CompletableFuture<Integer> removeAll(Collection<? extends E> members);

        /**
         * Asynchronous form of {@link DistributedSet#size}.
         *
         * @return a future that completes with the number of members
         */
        CompletableFuture<Long> size();

        /**
         * Asynchronous form of {@link DistributedSet#clear}.
         *
         * @return a future that completes when the operation has finished
         */
        CompletableFuture<@Nullable Void> clear();

        /**
         * Asynchronous form of {@link DistributedSet#expire}.
         *
         * @param expiry the new expiry, or {@link Expiry#never()} to keep the set
         * @return a future that completes with whether the set has members; an empty set cannot have an expiry
         */
        CompletableFuture<Boolean> expire(Expiry expiry);

        /**
         * Passes the members to an action, like {@link DistributedSet#iterator}. The action runs on the callback
         * executor, for one member at a time. Cancelling the future ends the iteration.
         *
         * @param action receives each member
         * @return a future that completes after the last member, or fails if the action throws
         */
        CompletableFuture<@Nullable Void> forEach(Consumer<? super E> action);
    }
}
