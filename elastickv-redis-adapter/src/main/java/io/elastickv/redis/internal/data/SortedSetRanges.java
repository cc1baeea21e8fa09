package io.elastickv.redis.internal.data;

import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.SortedSetResults.Shape;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The commands that read, count, copy or remove a range of a sorted set. */
final class SortedSetRanges {

    private static final String COMPLEXITY =
            "O(log(N)+M) where N is the size of the sorted set and M is the number of returned members.";
    private static final String OPTIONS = " [BYSCORE|BYLEX] [REV] [LIMIT offset count]";

    /** The parsed arguments of any form of {@code ZRANGE}. */
    private record Query(Function<SortedSetValue, IndexRange> positions, boolean reverse, boolean withScores) {}

    private SortedSetRanges() {}

    static void define(Family family) {
        defineRead(family, "zrange", "1.2.0", null, false)
                .doc("Returns the members in a range.", "key start stop" + OPTIONS + " [WITHSCORES]");
        defineRead(family, "zrevrange", "1.2.0", SortedSetBounds.RANK, true)
                .doc("Returns the members between two positions, highest first.", "key start stop [WITHSCORES]");
        defineRead(family, "zrangebyscore", "1.0.5", SortedSetBounds.SCORE, false)
                .doc("Returns the members between two scores.", "key min max [WITHSCORES] [LIMIT offset count]");
        defineRead(family, "zrevrangebyscore", "2.2.0", SortedSetBounds.SCORE, true)
                .doc(
                        "Returns the members between two scores, highest first.",
                        "key max min [WITHSCORES] [LIMIT offset count]");
        defineRead(family, "zrangebylex", "2.8.9", SortedSetBounds.LEX, false)
                .doc("Returns the members between two strings.", "key min max [LIMIT offset count]");
        defineRead(family, "zrevrangebylex", "2.8.9", SortedSetBounds.LEX, true)
                .doc("Returns the members between two strings, highest first.", "key max min [LIMIT offset count]");
        family.add("zrangestore", -5, "6.2.0", "write denyoom", "OW update")
                .key(2, 0, 1, "RO access")
                .doc("Stores the members in a range under another key.", "destination source min max" + OPTIONS)
                .runs(SortedSetRanges::store);
        family.add("zcount", 4, "2.0.0", "readonly fast", "RO access")
                .complexity("O(log(N)) where N is the size of the sorted set.")
                .doc("Counts the members between two scores.", "key min max")
                .runs(in -> count(in, SortedSetBounds.SCORE));
        family.add("zlexcount", 4, "2.8.9", "readonly fast", "RO access")
                .complexity("O(log(N)) where N is the size of the sorted set.")
                .doc("Counts the members between two strings.", "key min max")
                .runs(in -> count(in, SortedSetBounds.LEX));
        defineRemove(family, "zremrangebyrank", "2.0.0", SortedSetBounds.RANK)
                .doc("Removes the members between two positions.", "key start stop");
        defineRemove(family, "zremrangebyscore", "1.2.0", SortedSetBounds.SCORE)
                .doc("Removes the members between two scores.", "key min max");
        defineRemove(family, "zremrangebylex", "2.8.9", SortedSetBounds.LEX)
                .doc("Removes the members between two strings.", "key min max");
    }

    private static CommandSpec defineRead(
            Family family, String name, String since, @Nullable SortedSetBounds bounds, boolean reverse) {
        return family.add(name, -4, since, "readonly", "RO access")
                .complexity(COMPLEXITY)
                .runs(in -> read(in, parse(in, 1, bounds, reverse)));
    }

    private static CommandSpec defineRemove(Family family, String name, String since, SortedSetBounds bounds) {
        return family.add(name, 4, since, "write", "RW delete").runs(in -> remove(in, name, bounds));
    }

    /**
     * Parses the arguments that follow the source key.
     *
     * @param keyIndex the index of the source key, which is 2 for {@code ZRANGESTORE} and otherwise 1
     * @param fixed the kind of range that the command's name implies, or null if options choose the kind and direction
     */
    private static Query parse(Invocation in, int keyIndex, @Nullable SortedSetBounds fixed, boolean fixedReverse) {
        SortedSetBounds bounds = fixed;
        boolean reverse = fixedReverse;
        boolean withScores = false;
        long offset = 0;
        long count = -1;
        int next = keyIndex + 3;
        while (next < in.size()) {
            int i = next++;
            if (keyIndex == 1 && in.is(i, "withscores")) {
                withScores = true;
            } else if (in.is(i, "limit") && i + 2 < in.size()) {
                offset = in.integer(next++);
                count = in.integer(next++);
            } else if (fixed == null && !reverse && in.is(i, "rev")) {
                reverse = true;
            } else if (bounds == null && (in.is(i, "byscore") || in.is(i, "bylex"))) {
                bounds = in.is(i, "bylex") ? SortedSetBounds.LEX : SortedSetBounds.SCORE;
            } else {
                throw CommandException.syntax();
            }
        }
        if (bounds == null || bounds == SortedSetBounds.RANK) {
            if (count != -1) {
                throw new CommandException(
                        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
            }
            Function<SortedSetValue, IndexRange> ranks = SortedSetBounds.RANK.parse(in, keyIndex + 1, keyIndex + 2);
            return new Query(reverse ? set -> ranks.apply(set).mirror(set.size()) : ranks, reverse, withScores);
        }
        if (withScores && bounds == SortedSetBounds.LEX) {
            throw new CommandException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        Function<SortedSetValue, IndexRange> all =
                bounds.parse(in, keyIndex + (reverse ? 2 : 1), keyIndex + (reverse ? 1 : 2));
        return new Query(all.andThen(limit(offset, count, reverse)), reverse, withScores);
    }

    private static Function<IndexRange, IndexRange> limit(long offset, long count, boolean reverse) {
        return range -> range.limit(offset, count, reverse);
    }

    private static Reply read(Invocation in, Query query) {
        SortedSetValue set = SortedSetCommands.find(in);
        if (set == null) {
            return Replies.EMPTY_ARRAY;
        }
        IndexRange range = query.positions().apply(set);
        Iterator<Scored> members = set.from(range.start(query.reverse()), query.reverse());
        return SortedSetResults.reply(members, range.length(), Shape.of(in, query.withScores()));
    }

    private static Reply store(Invocation in) {
        Query query = parse(in, 2, null, false);
        SortedSetValue source = SortedSetValue.find(in.keyspace(), in.key(2));
        List<Scored> members = new ArrayList<>();
        if (source != null) {
            IndexRange range = query.positions().apply(source);
            ReplyBudget budget = new ReplyBudget();
            for (Iterator<Scored> rest = source.from(range.from(), false); members.size() < range.length(); ) {
                Scored next = rest.next();
                budget.chargeScored(next.member());
                members.add(next);
            }
        }
        return SortedSetResults.store(in, members, "zrangestore");
    }

    private static Reply count(Invocation in, SortedSetBounds bounds) {
        Function<SortedSetValue, IndexRange> positions = bounds.parse(in, 2, 3);
        SortedSetValue set = SortedSetCommands.find(in);
        return Reply.integer(set == null ? 0 : positions.apply(set).length());
    }

    private static Reply remove(Invocation in, String event, SortedSetBounds bounds) {
        Function<SortedSetValue, IndexRange> positions = bounds.parse(in, 2, 3);
        SortedSetValue set = SortedSetCommands.find(in);
        if (set == null) {
            return Replies.ZERO;
        }
        IndexRange range = positions.apply(set);
        if (range.length() > 0) {
            set.removeRange(range.from(), range.to());
            Pops.removed(in, 'z', event, in.key(1), set.size());
        }
        return Reply.integer(range.length());
    }
}
