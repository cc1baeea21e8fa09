package io.elastickv.api;

import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A durable set in which each member has a score. The members are ordered by score, and members with equal scores by
 * their encoded bytes. An operation on one member takes O(log n) time. Obtain a sorted set from
 * {@link ElastickvNode#sortedSet}. Implementations are thread-safe.
 *
 * <pre>{@code
 * DistributedSortedSet<String> players = node.sortedSet("players", Codecs.utf8());
 * players.incrementScore("ann", 30);
 * var topTen = players.descendingRange(0, 10);
 * }</pre>
 *
 * <p>Each operation is atomic and linearizable, and fails in the same ways as the operations of the
 * {@link KeyValueStore}. Two members are equal if the codec encodes them to the same bytes. An encoded member may have
 * at most 64 KiB. All members are stored in one shard. While some nodes still run a release without sets, the methods
 * fail with {@link UnavailableException}. The same applies to {@link #addIfHigher}, {@link #addIfLower} and
 * {@link #descendingRangeByScore} while some nodes run a release without these methods.
 *
 * @param <E> the type of the members
 */
public interface DistributedSortedSet<E> extends Iterable<DistributedSortedSet.Scored<E>> {

    /**
     * A member and its score.
     *
     * @param <E> the type of the member
     * @param member the member
     * @param score the score
     */
    record Scored<E>(E member, double score) {}

    /**
     * A range of scores whose bounds may be exclusive. For example, {@code ScoreRange.all().above(10).atMost(20)}
     * contains 20 but not 10. An exclusive bound is represented by the adjacent {@code double} inside the range.
     *
     * @param min the lowest score, inclusive
     * @param max the highest score, inclusive; the range is empty if this score is less than {@code min}
     */
    record ScoreRange(double min, double max) {
        private static final ScoreRange EMPTY = new ScoreRange(Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY);

        /**
         * Creates a range with two inclusive bounds.
         *
         * @param min the lowest score
         * @param max the highest score
         * @throws InvalidRequestException if a bound is NaN
         */
        public ScoreRange {
            if (Double.isNaN(min) || Double.isNaN(max)) {
                throw new InvalidRequestException(
                        InvalidRequestException.Reason.INVALID_ARGUMENT, "score = NaN: must be a number");
            }
        }

        /**
         * Returns the range of all scores, including the infinite scores.
         *
         * @return the range
         */
        public static ScoreRange all() {
            return new ScoreRange(Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY);
        }

        /**
         * Returns the part of this range that is greater than or equal to a score.
         *
         * @param score the inclusive lower bound
         * @return the narrower range
         */
        public ScoreRange atLeast(double score) {
            return new ScoreRange(Math.max(min, score), max);
        }

        /**
         * Returns the part of this range that is greater than a score.
         *
         * @param score the exclusive lower bound
         * @return the narrower range
         */
        public ScoreRange above(double score) {
            return score == Double.POSITIVE_INFINITY ? EMPTY : atLeast(Math.nextUp(score));
        }

        /**
         * Returns the part of this range that is less than or equal to a score.
         *
         * @param score the inclusive upper bound
         * @return the narrower range
         */
        public ScoreRange atMost(double score) {
            return new ScoreRange(min, Math.min(max, score));
        }

        /**
         * Returns the part of this range that is less than a score.
         *
         * @param score the exclusive upper bound
         * @return the narrower range
         */
        public ScoreRange below(double score) {
            return score == Double.NEGATIVE_INFINITY ? EMPTY : atMost(Math.nextDown(score));
        }
    }

    /**
     * Returns the name of this set.
     *
     * @return the name
     */
    String name();

    /**
     * Returns the key under which the set is stored, which is {@code zset:} followed by the name. Redis clients use the
     * set under this key, and a transaction can declare this key.
     *
     * @return the key in the store
     */
    Bytes storeKey();

    /**
     * Adds a member, or changes its score.
     *
     * @param member the member to add
     * @param score the score, which may be infinite
     * @return whether the member is new
     * @throws InvalidRequestException if a score is NaN
     */
    boolean add(E member, double score);

    /**
     * Adds a member, or changes its score if the given score is higher than the current score.
     *
     * @param member the member to add
     * @param score the score, which may be infinite
     * @return whether the member is new or its score has changed
     * @throws InvalidRequestException if the score is NaN
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean addIfHigher(E member, double score) {
        throw new UnsupportedOperationException("addIfHigher");
    }

    /**
     * Adds a member, or changes its score if the given score is lower than the current score.
     *
     * @param member the member to add
     * @param score the score, which may be infinite
     * @return whether the member is new or its score has changed
     * @throws InvalidRequestException if the score is NaN
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean addIfLower(E member, double score) {
        throw new UnsupportedOperationException("addIfLower");
    }

    /**
     * Adds several members, or changes their scores, atomically.
     *
     * @param scores at most 10,000 members and their scores
     * @return the number of new members
     * @throws InvalidRequestException if a score is NaN
     */
    int addAll(Map<? extends E, Double> scores);

    /**
     * Adds a number to the score of a member. A new member starts with the score 0.
     *
     * @param member the member to change
     * @param delta the number to add, which may be negative
     * @return the new score
     * @throws InvalidRequestException if the new score would be NaN
     */
    double incrementScore(E member, double delta);

    /**
     * Reads the score of a member.
     *
     * @param member the member to look for
     * @return the score, or an empty optional if the set does not contain the member
     */
    OptionalDouble score(E member);

    /**
     * Finds the position of a member in ascending order. The member with the lowest score has the rank 0.
     *
     * @param member the member to look for
     * @return the rank, or an empty optional if the set does not contain the member
     */
    OptionalLong rank(E member);

    /**
     * Finds the position of a member in descending order. The member with the highest score has the rank 0.
     *
     * @param member the member to look for
     * @return the rank, or an empty optional if the set does not contain the member
     */
    OptionalLong descendingRank(E member);

    /**
     * Reads consecutive members in ascending order.
     *
     * @param rank the number of members to skip, starting with the lowest score
     * @param limit the maximum number of members, from 0 to 10,000
     * @return an unmodifiable list of the members and their scores
     */
    List<Scored<E>> range(long rank, int limit);

    /**
     * Reads consecutive members in descending order. For example, {@code descendingRange(0, 10)} reads the ten members
     * with the highest scores.
     *
     * @param rank the number of members to skip, starting with the highest score
     * @param limit the maximum number of members, from 0 to 10,000
     * @return an unmodifiable list of the members and their scores
     */
    List<Scored<E>> descendingRange(long rank, int limit);

    /**
     * Reads the first members whose scores are within two bounds, in ascending order.
     *
     * @param min the lowest score, inclusive
     * @param max the highest score, inclusive
     * @param limit the maximum number of members, from 0 to 10,000
     * @return an unmodifiable list of the members and their scores
     */
    List<Scored<E>> rangeByScore(double min, double max, int limit);

    /**
     * Reads the members with the lowest scores within a range, in ascending order.
     *
     * @param scores the range of scores
     * @param limit the maximum number of members, from 0 to 10,000
     * @return an unmodifiable list of the members and their scores
     */
    default List<Scored<E>> rangeByScore(ScoreRange scores, int limit) {
        return rangeByScore(scores.min(), scores.max(), limit);
    }

    /**
     * Reads the members with the highest scores within a range, in descending order.
     *
     * @param scores the range of scores
     * @param limit the maximum number of members, from 0 to 10,000
     * @return an unmodifiable list of the members and their scores
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default List<Scored<E>> descendingRangeByScore(ScoreRange scores, int limit) {
        throw new UnsupportedOperationException("descendingRangeByScore");
    }

    /**
     * Counts the members whose scores are within two bounds, without reading those members.
     *
     * @param min the lowest score, inclusive
     * @param max the highest score, inclusive
     * @return the number of members
     */
    long countByScore(double min, double max);

    /**
     * Counts the members whose scores are within a range, without reading those members.
     *
     * @param scores the range of scores
     * @return the number of members
     */
    default long countByScore(ScoreRange scores) {
        return countByScore(scores.min(), scores.max());
    }

    /**
     * Removes the members whose scores are within two bounds atomically. The time is proportional to the number of
     * removed members.
     *
     * @param min the lowest score, inclusive
     * @param max the highest score, inclusive
     * @return the number of members that were removed
     * @throws InvalidRequestException if the removal exceeds the size limit of a transaction
     */
    long removeByScore(double min, double max);

    /**
     * Removes the members whose scores are within a range, like {@link #removeByScore(double, double)}.
     *
     * @param scores the range of scores
     * @return the number of members that were removed
     */
    default long removeByScore(ScoreRange scores) {
        return removeByScore(scores.min(), scores.max());
    }

    /**
     * Removes the member with the lowest score.
     *
     * @return the removed member, or an empty optional if the set is empty
     * @throws CodecException if the codec cannot decode the member, which then stays in the set
     */
    Optional<Scored<E>> popLowest();

    /**
     * Removes the member with the highest score.
     *
     * @return the removed member, or an empty optional if the set is empty
     * @throws CodecException if the codec cannot decode the member, which then stays in the set
     */
    Optional<Scored<E>> popHighest();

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
     * Iterates over the members in ascending order, reading a few hundred members with each request. The iteration is
     * not a snapshot. It returns each member exactly once that keeps its score for the whole iteration.
     *
     * @return an iterator that does not support removal
     */
    @Override
    Iterator<Scored<E>> iterator();

    /**
     * Returns the members as a stream, which reads them like {@link #iterator}.
     *
     * @return a sequential stream
     */
    default Stream<Scored<E>> stream() {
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
    DistributedSortedSet<E> in(Transaction transaction);

    /**
     * Returns the asynchronous view of this set.
     *
     * @return the view
     * @throws IllegalStateException if this set is a view for a transaction
     */
    Async<E> async();

    /**
     * The asynchronous view of a {@link DistributedSortedSet}. No method blocks, and the futures complete on the node's
     * callback executor. Calls that are in progress at the same time may take effect in any order.
     *
     * @param <E> the type of the members
     */
    interface Async<E> {

        /**
         * Asynchronous form of {@link DistributedSortedSet#add}.
         *
         * @param member the member to add
         * @param score the score, which may be infinite
         * @return a future that completes with whether the member is new
         */
        CompletableFuture<Boolean> add(E member, double score);

        /**
         * Asynchronous form of {@link DistributedSortedSet#addIfHigher}.
         *
         * @param member the member to add
         * @param score the score, which may be infinite
         * @return a future that completes with whether the member is new or its score has changed
         */
        default CompletableFuture<Boolean> addIfHigher(E member, double score) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException("addIfHigher"));
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#addIfLower}.
         *
         * @param member the member to add
         * @param score the score, which may be infinite
         * @return a future that completes with whether the member is new or its score has changed
         */
        default CompletableFuture<Boolean> addIfLower(E member, double score) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException("addIfLower"));
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#addAll}.
         *
         * @param scores at most 10,000 members and their scores
         * @return a future that completes with the number of new members
         */
        CompletableFuture<Integer> addAll(Map<? extends E, Double> scores);

        /**
         * Asynchronous form of {@link DistributedSortedSet#incrementScore}.
         *
         * @param member the member to change
         * @param delta the number to add, which may be negative
         * @return a future that completes with the new score
         */
        CompletableFuture<Double> incrementScore(E member, double delta);

        /**
         * Asynchronous form of {@link DistributedSortedSet#score}.
         *
         * @param member the member to look for
         * @return a future that completes with the score, or an empty optional if the set does not contain the member
         */
        CompletableFuture<OptionalDouble> score(E member);

        /**
         * Asynchronous form of {@link DistributedSortedSet#rank}.
         *
         * @param member the member to look for
         * @return a future that completes with the rank, or an empty optional if the set does not contain the member
         */
        CompletableFuture<OptionalLong> rank(E member);

        /**
         * Asynchronous form of {@link DistributedSortedSet#descendingRank}.
         *
         * @param member the member to look for
         * @return a future that completes with the rank, or an empty optional if the set does not contain the member
         */
        CompletableFuture<OptionalLong> descendingRank(E member);

        /**
         * Asynchronous form of {@link DistributedSortedSet#range}.
         *
         * @param rank the number of members to skip, starting with the lowest score
         * @param limit the maximum number of members, from 0 to 10,000
         * @return a future that completes with an unmodifiable list of the members and their scores
         */
        CompletableFuture<List<Scored<E>>> range(long rank, int limit);

        /**
         * Asynchronous form of {@link DistributedSortedSet#descendingRange}.
         *
         * @param rank the number of members to skip, starting with the highest score
         * @param limit the maximum number of members, from 0 to 10,000
         * @return a future that completes with an unmodifiable list of the members and their scores
         */
        CompletableFuture<List<Scored<E>>> descendingRange(long rank, int limit);

        /**
         * Asynchronous form of {@link DistributedSortedSet#rangeByScore(double, double, int)}.
         *
         * @param min the lowest score, inclusive
         * @param max the highest score, inclusive
         * @param limit the maximum number of members, from 0 to 10,000
         * @return a future that completes with an unmodifiable list of the members and their scores
         */
        CompletableFuture<List<Scored<E>>> rangeByScore(double min, double max, int limit);

        /**
         * Asynchronous form of {@link DistributedSortedSet#rangeByScore(ScoreRange, int)}.
         *
         * @param scores the range of scores
         * @param limit the maximum number of members, from 0 to 10,000
         * @return a future that completes with an unmodifiable list of the members and their scores
         */
        default CompletableFuture<List<Scored<E>>> rangeByScore(ScoreRange scores, int limit) {
            return rangeByScore(scores.min(), scores.max(), limit);
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#descendingRangeByScore(ScoreRange, int)}.
         *
         * @param scores the range of scores
         * @param limit the maximum number of members, from 0 to 10,000
         * @return a future that completes with an unmodifiable list of the members and their scores
         */
        default CompletableFuture<List<Scored<E>>> descendingRangeByScore(ScoreRange scores, int limit) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException("descendingRangeByScore"));
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#countByScore(double, double)}.
         *
         * @param min the lowest score, inclusive
         * @param max the highest score, inclusive
         * @return a future that completes with the number of members
         */
        CompletableFuture<Long> countByScore(double min, double max);

        /**
         * Asynchronous form of {@link DistributedSortedSet#countByScore(ScoreRange)}.
         *
         * @param scores the range of scores
         * @return a future that completes with the number of members
         */
        default CompletableFuture<Long> countByScore(ScoreRange scores) {
            return countByScore(scores.min(), scores.max());
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#removeByScore(double, double)}.
         *
         * @param min the lowest score, inclusive
         * @param max the highest score, inclusive
         * @return a future that completes with the number of members that were removed
         */
        CompletableFuture<Long> removeByScore(double min, double max);

        /**
         * Asynchronous form of {@link DistributedSortedSet#removeByScore(ScoreRange)}.
         *
         * @param scores the range of scores
         * @return a future that completes with the number of members that were removed
         */
        default CompletableFuture<Long> removeByScore(ScoreRange scores) {
            return removeByScore(scores.min(), scores.max());
        }

        /**
         * Asynchronous form of {@link DistributedSortedSet#popLowest}.
         *
         * @return a future that completes with the removed member, or an empty optional if the set is empty
         */
        CompletableFuture<Optional<Scored<E>>> popLowest();

        /**
         * Asynchronous form of {@link DistributedSortedSet#popHighest}.
         *
         * @return a future that completes with the removed member, or an empty optional if the set is empty
         */
        CompletableFuture<Optional<Scored<E>>> popHighest();

        /**
         * Asynchronous form of {@link DistributedSortedSet#remove}.
         *
         * @param member the member to remove
         * @return a future that completes with whether the set contained the member
         */
        CompletableFuture<Boolean> remove(E member);

        /**
         * Asynchronous form of {@link DistributedSortedSet#removeAll}.
         *
         * @param members at most 10,000 members to remove
         * @return a future that completes with the number of members that were removed
         */
        CompletableFuture<Integer> removeAll(Collection<? extends E> members);

        /**
         * Asynchronous form of {@link DistributedSortedSet#size}.
         *
         * @return a future that completes with the number of members
         */
        CompletableFuture<Long> size();

        /**
         * Asynchronous form of {@link DistributedSortedSet#clear}.
         *
         * @return a future that completes when the operation has finished
         */
        CompletableFuture<@Nullable Void> clear();

        /**
         * Asynchronous form of {@link DistributedSortedSet#expire}.
         *
         * @param expiry the new expiry, or {@link Expiry#never()} to keep the set
         * @return a future that completes with whether the set has members; an empty set cannot have an expiry
         */
        CompletableFuture<Boolean> expire(Expiry expiry);

        /**
         * Passes the members to an action, like {@link DistributedSortedSet#iterator}. The action runs on the callback
         * executor, for one member at a time. Cancelling the future ends the iteration.
         *
         * @param action receives each member
         * @return a future that completes after the last member, or fails if the action throws
         */
        CompletableFuture<@Nullable Void> forEach(Consumer<? super Scored<E>> action);
    }
}
