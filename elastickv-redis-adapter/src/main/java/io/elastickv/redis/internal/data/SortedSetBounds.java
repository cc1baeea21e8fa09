package io.elastickv.redis.internal.data;

import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.Arrays;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The ways to give the two ends of a range in a sorted set. Each way resolves the ends to positions. */
enum SortedSetBounds {
    /** The ends are inclusive indexes. */
    RANK,
    /** The ends are scores, which are exclusive after an opening parenthesis. */
    SCORE,
    /** The ends are members, which are inclusive after {@code [} and exclusive after {@code (}, or else - and +. */
    LEX;

    /**
     * Parses two arguments, and returns a function that finds the positions between both ends.
     *
     * @throws CommandException if an argument is invalid
     */
    Function<SortedSetValue, IndexRange> parse(Invocation in, int lowIndex, int highIndex) {
        if (this == RANK) {
            long start = in.integer(lowIndex);
            long stop = in.integer(highIndex);
            return set -> IndexRange.of(start, stop, set.size());
        }
        ToLongFunction<SortedSetValue> from = end(in.raw(lowIndex), false);
        ToLongFunction<SortedSetValue> to = end(in.raw(highIndex), true);
        return set -> IndexRange.between(from.applyAsLong(set), to.applyAsLong(set));
    }

    /** Returns a function that counts the members before the lower end, or before and within the upper end. */
    private ToLongFunction<SortedSetValue> end(byte[] argument, boolean upper) {
        int prefix = argument.length == 0 ? 0 : argument[0];
        boolean exclusive = prefix == '(';
        boolean afterEqual = upper != exclusive;
        if (this == SCORE) {
            double score = Scores.parseBound(argument, exclusive ? 1 : 0);
            return set -> set.rankOfScore(score, afterEqual);
        }
        if (exclusive || prefix == '[') {
            byte[] member = Arrays.copyOfRange(argument, 1, argument.length);
            return set -> countBefore(set, member, afterEqual);
        }
        if ((prefix == '-' || prefix == '+') && (argument.length == 1 || argument[1] == 0)) {
            return set -> prefix == '-' ? 0 : set.size();
        }
        throw new CommandException("ERR min or max not valid string range item");
    }

    /**
     * Returns the number of members that are less than {@code member} when their bytes are compared. If
     * {@code afterEqual} is true, a member that equals {@code member} is counted too.
     *
     * <p>Redis specifies lexicographic ranges only for sorted sets in which all scores are equal. In practice, Redis
     * also answers correctly if sorting by score happens to sort the members by their bytes, as with {@code a} at score
     * 1 and {@code b} at score 2. To match Redis for such sets, this method uses a binary search over the positions if
     * the scores differ.
     */
    private static long countBefore(SortedSetValue set, byte[] member, boolean afterEqual) {
        long low = 0;
        long high = set.size();
        if (set.at(0).score() == set.at(high - 1).score()) {
            return set.rankOfMember(member, afterEqual);
        }
        while (low < high) {
            long middle = (low + high) >>> 1;
            int order = Arrays.compareUnsigned(set.at(middle).member(), member);
            if (order < 0 || (order == 0 && afterEqual)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
