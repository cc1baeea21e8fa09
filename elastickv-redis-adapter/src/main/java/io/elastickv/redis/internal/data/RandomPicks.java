package io.elastickv.redis.internal.data;

import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** Handles the count of {@code HRANDFIELD}, {@code SRANDMEMBER} and {@code ZRANDMEMBER}. */
final class RandomPicks {

    /** The limit for a negative count. The size of the collection does not limit the work for such a count. */
    private static final int MAX_REPEATED = 1_000_000;

    private RandomPicks() {}

    /** Parses the count, which is the argument after the key. */
    static long count(Invocation in) {
        long count = in.integer(2);
        if (count == Long.MIN_VALUE) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + -Long.MAX_VALUE + " and " + Long.MAX_VALUE);
        }
        return count;
    }

    /** Returns whether the count is followed by {@code option}, such as {@code withvalues}, which doubles the reply. */
    static boolean hasOption(Invocation in, long count, String option) {
        if (in.size() == 3) {
            return false;
        }
        if (in.size() > 4 || !in.is(3, option)) {
            throw CommandException.syntax();
        }
        if (Math.abs(count) > Long.MAX_VALUE / 2) {
            throw new CommandException("ERR value is out of range");
        }
        return true;
    }

    /**
     * Passes random elements of a collection to {@code visitor}. A positive count selects distinct elements, and a
     * negative count allows repetitions.
     *
     * @param size the size of the collection, which must not be empty
     * @param one returns one random element
     * @param distinct returns the given number of distinct random elements
     */
    static <T> void pick(long count, long size, Supplier<T> one, LongFunction<List<T>> distinct, Consumer<T> visitor) {
        if (count > 0) {
            ReplyBudget.checkCount(Math.min(count, size));
            distinct.apply(Math.min(count, size)).forEach(visitor);
            return;
        }
        if (count < -MAX_REPEATED) {
            throw new CommandException(
                    "ERR value is out of range: ask for at most " + MAX_REPEATED + " random elements at a time");
        }
        for (long i = count; i < 0; i++) {
            visitor.accept(one.get());
        }
    }
}
