package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.SortedSetResults.Shape;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** The union, intersection and difference of sorted sets. An instance holds the arguments of one command. */
final class SortedSetAlgebra {

    private static final String KEYS = "numkeys key [key ...]";
    private static final String WEIGHTED = KEYS + " [WEIGHTS weight [weight ...]] [AGGREGATE (SUM|MIN|MAX)]";
    /** The number of members that are looked up together in another input. */
    private static final int BATCH = 256;

    /** Orders members as a sorted set does. Adding 0.0 makes the scores -0.0 and 0.0 equal. */
    private static final Comparator<Scored> ORDER = Comparator.<Scored>comparingDouble(next -> next.score() + 0.0)
            .thenComparing(Scored::member, Arrays::compareUnsigned);

    private enum Operation {
        UNION,
        INTERSECTION,
        DIFFERENCE
    }

    private enum Output {
        REPLY,
        STORE,
        COUNT
    }

    private enum Aggregate {
        SUM,
        MIN,
        MAX;

        /** Combines the score so far with another score. Unlike {@link Math#min}, MIN and MAX ignore a NaN. */
        double apply(double total, double score) {
            return switch (this) {
                case SUM -> zeroIfNaN(total + score);
                case MIN -> score < total ? score : total;
                case MAX -> score > total ? score : total;
            };
        }
    }

    private final List<SortedSetOperand> inputs = new ArrayList<>();
    private final Runnable checkTime;
    private Aggregate aggregate = Aggregate.SUM;
    private boolean withScores;
    private long limit = Long.MAX_VALUE;

    private SortedSetAlgebra(Runnable checkTime) {
        this.checkTime = checkTime;
    }

    static void define(Family family) {
        define(family, "zunion", Operation.UNION, "2.0.0", WEIGHTED);
        define(family, "zinter", Operation.INTERSECTION, "2.0.0", WEIGHTED);
        define(family, "zdiff", Operation.DIFFERENCE, "6.2.0", KEYS);
        family.add("zintercard", -3, "7.0.0", "readonly")
                .countedKeys(1, "RO access")
                .doc("Returns the size of the intersection of sorted sets.", KEYS + " [LIMIT limit]")
                .runs(in -> run(in, "zintercard", Operation.INTERSECTION, Output.COUNT));
    }

    private static void define(Family family, String name, Operation operation, String storeSince, String syntax) {
        String result = "the " + operation.name().toLowerCase(Locale.ROOT) + " of sorted sets.";
        family.add(name, -3, "6.2.0", "readonly")
                .countedKeys(1, "RO access")
                .doc("Returns " + result, syntax + " [WITHSCORES]")
                .runs(in -> run(in, name, operation, Output.REPLY));
        String storeName = name + "store";
        family.add(storeName, -4, storeSince, "write denyoom", "OW update")
                .countedKeys(2, "RO access")
                .doc("Stores " + result, "destination " + syntax)
                .runs(in -> run(in, storeName, operation, Output.STORE));
    }

    private static Reply run(Invocation in, String name, Operation operation, Output output) {
        SortedSetAlgebra command = new SortedSetAlgebra(in::checkTime);
        int options = command.openInputs(in, name, output == Output.STORE ? 2 : 1);
        command.parseOptions(in, options, operation != Operation.DIFFERENCE && output != Output.COUNT, output);
        if (operation != Operation.DIFFERENCE) {
            // An intersection iterates over the smallest input. For a union, the order determines the rounding of sums.
            command.inputs.sort(Comparator.comparingLong(SortedSetOperand::size));
        }
        if (output == Output.COUNT) {
            return Reply.integer(Math.min(command.limit, command.filterFirst(true, _ -> {})));
        }
        List<Scored> members = new ArrayList<>();
        if (operation == Operation.UNION) {
            command.unite(members::add);
        } else {
            ReplyBudget budget = new ReplyBudget();
            command.filterFirst(operation == Operation.INTERSECTION, next -> {
                budget.chargeScored(next.member());
                members.add(next);
            });
        }
        members.sort(ORDER);
        return output == Output.STORE
                ? SortedSetResults.store(in, members, name)
                : SortedSetResults.reply(members.iterator(), members.size(), Shape.of(in, command.withScores));
    }

    /** Opens the keys that follow {@code numkeys}, and returns the index of the next argument. */
    private int openInputs(Invocation in, String name, int countIndex) {
        long count = in.integer(countIndex);
        if (count < 1) {
            throw new CommandException("ERR at least 1 input key is needed for '" + name + "' command");
        }
        if (count >= in.size() - countIndex) {
            throw CommandException.syntax();
        }
        int end = countIndex + 1 + (int) count;
        in.keys(countIndex + 1, end).forEach(key -> inputs.add(new SortedSetOperand(in, key)));
        return end;
    }

    private void parseOptions(Invocation in, int first, boolean weighted, Output output) {
        int next = first;
        while (next < in.size()) {
            int option = next++;
            int remaining = in.size() - next;
            if (weighted && remaining >= inputs.size() && in.is(option, "weights")) {
                for (SortedSetOperand input : inputs) {
                    input.weight = Scores.parse(in.raw(next++), "ERR weight value is not a float");
                }
            } else if (weighted && remaining > 0 && in.is(option, "aggregate")) {
                aggregate = aggregate(in, next++);
            } else if (output == Output.REPLY && in.is(option, "withscores")) {
                withScores = true;
            } else if (output == Output.COUNT && remaining > 0 && in.is(option, "limit")) {
                long value = Pops.atLeast(in, next++, 0, "ERR LIMIT can't be negative");
                limit = value == 0 ? Long.MAX_VALUE : value;
            } else {
                throw CommandException.syntax();
            }
        }
    }

    private static Aggregate aggregate(Invocation in, int index) {
        if (in.is(index, "sum")) {
            return Aggregate.SUM;
        }
        return Pops.isLast(in, index, "min", "max") ? Aggregate.MAX : Aggregate.MIN;
    }

    private void unite(Consumer<Scored> result) {
        Map<Bytes, Double> totals = new HashMap<>();
        ReplyBudget budget = new ReplyBudget();
        for (SortedSetOperand input : inputs) {
            checkTime.run();
            input.members().forEachRemaining(next -> {
                Bytes member = UnsafeBytes.wrap(next.member());
                if (!totals.containsKey(member)) {
                    budget.chargeScored(next.member());
                }
                totals.merge(member, zeroIfNaN(input.weight * next.score()), aggregate::apply);
            });
        }
        totals.forEach((member, score) -> result.accept(new Scored(UnsafeBytes.array(member), score)));
    }

    /**
     * Selects the members of the first input that are in all other inputs if {@code inAll} is true, and otherwise those
     * that are in no other input. Returns the number of selected members, and stops soon after reaching the limit.
     */
    private long filterFirst(boolean inAll, Consumer<Scored> result) {
        SortedSetOperand first = inputs.get(0);
        long count = 0;
        for (Iterator<Scored> rest = first.members(); count < limit && rest.hasNext(); ) {
            List<Scored> candidates = new ArrayList<>();
            while (candidates.size() < BATCH && rest.hasNext()) {
                Scored next = rest.next();
                candidates.add(new Scored(next.member(), zeroIfNaN(first.weight * next.score())));
            }
            for (SortedSetOperand other : inputs.subList(1, inputs.size())) {
                candidates = filter(candidates, other, inAll);
            }
            candidates.forEach(result);
            count += candidates.size();
        }
        return count;
    }

    private List<Scored> filter(List<Scored> candidates, SortedSetOperand other, boolean keepCommon) {
        checkTime.run();
        other.prefetch(candidates);
        List<Scored> kept = new ArrayList<>();
        for (Scored candidate : candidates) {
            Double score = other.score(candidate.member());
            if (score != null && keepCommon) {
                kept.add(new Scored(candidate.member(), aggregate.apply(candidate.score(), other.weight * score)));
            } else if (score == null && !keepCommon) {
                kept.add(candidate);
            }
        }
        return kept;
    }

    private static double zeroIfNaN(double score) {
        return Double.isNaN(score) ? 0 : score;
    }
}
