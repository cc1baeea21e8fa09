package io.elastickv.redis.internal.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.SortedSetResults.Shape;
import io.elastickv.redis.internal.resp.Reals;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The commands on single members of a sorted set. This class also defines the rest of the command family. */
public final class SortedSetCommands {

    /** The options of {@code ZADD}. */
    private enum Option {
        NX,
        XX,
        GT,
        LT,
        CH,
        INCR;

        private final String word = name().toLowerCase(Locale.ROOT);

        static @Nullable Option at(Invocation in, int index) {
            for (Option option : values()) {
                if (index < in.size() && in.is(index, option.word)) {
                    return option;
                }
            }
            return null;
        }
    }

    private SortedSetCommands() {}

    /** Adds all sorted set commands to the table. */
    public static void define(CommandTable table) {
        Family family = Family.collections(table, "sorted-set");
        family.add("zadd", -4, "1.2.0", "write denyoom fast", "RW update")
                .doc(
                        "Adds members or changes their scores.",
                        "key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]")
                .runs(in -> put(in, EnumSet.noneOf(Option.class)));
        family.add("zincrby", 4, "1.2.0", "write denyoom fast", "RW access update")
                .doc("Adds a number to the score of a member.", "key increment member")
                .runs(in -> put(in, EnumSet.of(Option.INCR)));
        family.add("zrem", -3, "1.2.0", "write fast", "RW delete")
                .doc("Removes members.", "key member [member ...]")
                .runs(SortedSetCommands::remove);
        family.add("zcard", 2, "1.2.0", "readonly fast", "RO")
                .complexity("O(1)")
                .doc("Returns the number of members.", "key")
                .runs(SortedSetCommands::size);
        family.add("zscore", 3, "1.2.0", "readonly fast", "RO access")
                .doc("Returns the score of a member.", "key member")
                .runs(in -> score(find(in), in.raw(2)));
        family.add("zmscore", -3, "6.2.0", "readonly fast", "RO access")
                .doc("Returns the scores of several members.", "key member [member ...]")
                .runs(SortedSetCommands::scores);
        family.add("zrank", 3, "2.0.0", "readonly fast", "RO access")
                .doc("Returns the position of a member, counted from the lowest score.", "key member")
                .runs(in -> rank(in, false));
        family.add("zrevrank", 3, "2.0.0", "readonly fast", "RO access")
                .doc("Returns the position of a member, counted from the highest score.", "key member")
                .runs(in -> rank(in, true));
        family.add("zrandmember", -2, "6.2.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Returns random members.", "key [count [WITHSCORES]]")
                .runs(SortedSetCommands::random);
        family.add("zscan", -3, "2.8.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Iterates over the members and their scores.", "key cursor [MATCH pattern] [COUNT count]")
                .runs(in -> ElementScan.run(in, SortedSetCommands::find, SortedSetCommands::scan));
        SortedSetRanges.define(family);
        SortedSetPops.define(family);
        SortedSetAlgebra.define(family);
    }

    /** Returns the sorted set that the first argument names, or null if the key does not exist. */
    static @Nullable SortedSetValue find(Invocation in) {
        return SortedSetValue.find(in.keyspace(), in.key(1));
    }

    private static Reply put(Invocation in, EnumSet<Option> options) {
        int first = 2;
        for (Option option = Option.at(in, first); option != null; option = Option.at(in, ++first)) {
            options.add(option);
        }
        check(options, in.size() - first);
        List<Scored> pairs = new ArrayList<>();
        for (int i = first; i < in.size(); i += 2) {
            pairs.add(new Scored(in.raw(i + 1), Scores.parse(in.raw(i))));
        }
        boolean increment = options.contains(Option.INCR);
        if (options.contains(Option.XX) && find(in) == null) {
            return increment ? Replies.NULL : Replies.ZERO;
        }
        Bytes key = in.key(1);
        SortedSetValue set = SortedSetValue.findOrCreate(in.keyspace(), key);
        if (pairs.size() > 1) {
            set.prefetch(pairs.stream().map(Scored::member).toList());
        }
        long sizeBefore = set.size();
        long changed = 0;
        Double score = null;
        for (Scored pair : pairs) {
            Double previous = set.score(pair.member());
            score = newScore(options, previous, pair.score());
            if (score != null && (previous == null || previous.doubleValue() != score.doubleValue())) {
                set.put(pair.member(), score);
                changed++;
            }
        }
        if (changed > 0) {
            in.event('z', increment ? "zincr" : "zadd", key);
        }
        if (increment) {
            return score == null ? Replies.NULL : Reply.real(score);
        }
        return Reply.integer(options.contains(Option.CH) ? changed : set.size() - sizeBefore);
    }

    private static void check(EnumSet<Option> options, int remainingArguments) {
        if (remainingArguments == 0 || remainingArguments % 2 != 0) {
            throw CommandException.syntax();
        }
        boolean onlyNew = options.contains(Option.NX);
        boolean greater = options.contains(Option.GT);
        boolean less = options.contains(Option.LT);
        if (onlyNew && options.contains(Option.XX)) {
            throw new CommandException("ERR XX and NX options at the same time are not compatible");
        }
        if ((greater && less) || (onlyNew && (greater || less))) {
            throw new CommandException("ERR GT, LT, and/or NX options at the same time are not compatible");
        }
        if (options.contains(Option.INCR) && remainingArguments > 2) {
            throw new CommandException("ERR INCR option supports a single increment-element pair");
        }
    }

    /** Returns the score that a member gets, or null if the options forbid the change. */
    private static @Nullable Double newScore(EnumSet<Option> options, @Nullable Double previous, double argument) {
        if (options.contains(previous == null ? Option.XX : Option.NX)) {
            return null;
        }
        if (previous == null) {
            return argument;
        }
        double score = options.contains(Option.INCR) ? previous + argument : argument;
        if (Double.isNaN(score)) {
            throw new CommandException("ERR resulting score is not a number (NaN)");
        }
        if ((options.contains(Option.GT) && score <= previous) || (options.contains(Option.LT) && score >= previous)) {
            return null;
        }
        return score;
    }

    private static List<byte[]> members(Invocation in, @Nullable SortedSetValue set) {
        List<byte[]> members = Arrays.asList(in.arguments()).subList(2, in.size());
        if (set != null && members.size() > 1) {
            set.prefetch(members);
        }
        return members;
    }

    private static Reply remove(Invocation in) {
        SortedSetValue set = find(in);
        if (set == null) {
            return Replies.ZERO;
        }
        long sizeBefore = set.size();
        members(in, set).forEach(set::remove);
        if (set.size() < sizeBefore) {
            Pops.removed(in, 'z', "zrem", in.key(1), set.size());
        }
        return Reply.integer(sizeBefore - set.size());
    }

    private static Reply size(Invocation in) {
        SortedSetValue set = find(in);
        return Reply.integer(set == null ? 0 : set.size());
    }

    private static Reply score(@Nullable SortedSetValue set, byte[] member) {
        Double score = set == null ? null : set.score(member);
        return score == null ? Replies.NULL : Reply.real(score);
    }

    private static Reply scores(Invocation in) {
        SortedSetValue set = find(in);
        return Reply.array(
                members(in, set).stream().map(member -> score(set, member)).toList());
    }

    private static Reply rank(Invocation in, boolean reverse) {
        SortedSetValue set = find(in);
        long rank = set == null ? -1 : set.rank(in.raw(2));
        if (set == null || rank < 0) {
            return Replies.NULL;
        }
        return Reply.integer(reverse ? set.size() - 1 - rank : rank);
    }

    private static Reply random(Invocation in) {
        if (in.size() == 2) {
            SortedSetValue set = find(in);
            return set == null
                    ? Replies.NULL
                    : Reply.bulk(set.random(in.random()).member());
        }
        long count = RandomPicks.count(in);
        Shape shape = Shape.of(in, RandomPicks.hasOption(in, count, "withscores"));
        SortedSetValue set = find(in);
        if (set == null) {
            return Replies.EMPTY_ARRAY;
        }
        SortedSetResults results = new SortedSetResults(shape);
        RandomPicks.pick(
                count, set.size(), () -> set.random(in.random()), many -> set.sample(many, in.random()), results::add);
        return results.toReply();
    }

    private static long scan(SortedSetValue set, long cursor, ElementScan scan, Consumer<byte[]> items) {
        boolean small = set.encoding().equals("listpack");
        return set.scan(cursor, scan.count(), found -> {
            if (scan.matches(found.member())) {
                items.accept(found.member());
                items.accept(scanText(found.score(), small).getBytes(UTF_8));
            }
        });
    }

    /** Formats a score for {@code ZSCAN}. Redis shows the whole numbers of a small sorted set without an exponent. */
    private static String scanText(double score, boolean small) {
        boolean whole = Math.abs(score) <= 0x1p62 && score == Math.rint(score);
        return small && whole ? Long.toString((long) score) : Reals.format(score);
    }
}
