package io.elastickv.redis.internal.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements the commands that compute the intersection, union or difference of sets. */
final class SetAlgebra {

    /** The number of members whose pages are read with one request. */
    private static final int BATCH = 128;
    /** Redis returns a result of at most this many integers in numeric order. */
    private static final int MAX_SORTED_INTEGERS = 512;

    /** Computes the distinct members of a result. A null operand stands for a key that does not exist. */
    private interface Operation {
        List<byte[]> apply(Invocation in, List<@Nullable SetValue> operands);
    }

    private SetAlgebra() {}

    static void define(Family set) {
        define(set, "sinter", "intersection", "RW update", SetAlgebra::intersection);
        define(set, "sunion", "union", "OW update", SetAlgebra::union);
        define(set, "sdiff", "difference", "OW update", SetAlgebra::difference);
        set.add("sintercard", -3, "7.0.0", "readonly")
                .countedKeys(1, "RO access")
                .doc("Counts the members of the intersection of sets.", "numkeys key [key ...] [LIMIT limit]")
                .runs(SetAlgebra::countIntersection);
    }

    private static void define(Family set, String name, String result, String destinationFlags, Operation operation) {
        set.add(name, -2, "1.0.0", "readonly")
                .key(1, -1, 1, "RO access")
                .tips("nondeterministic_output_order")
                .doc("Returns the " + result + " of sets.", "key [key ...]")
                .runs(in -> reply(operation.apply(in, operands(in, 1, in.size()))));
        set.add(name + "store", -3, "1.0.0", "write denyoom", destinationFlags)
                .key(2, -1, 1, "RO access")
                .doc("Stores the " + result + " of sets in a key.", "destination key [key ...]")
                .runs(in -> store(in, name + "store", operation.apply(in, operands(in, 2, in.size()))));
    }

    /** Returns the first operand and the distinct other operands. A repeated key would only repeat the work. */
    private static List<@Nullable SetValue> operands(Invocation in, int from, int to) {
        List<@Nullable SetValue> operands = new ArrayList<>();
        Set<Bytes> seen = new HashSet<>();
        for (int i = from; i < to; i++) {
            Bytes key = in.key(i);
            if (i == from || seen.add(key)) {
                operands.add(SetValue.find(in.keyspace(), key));
            }
        }
        return operands;
    }

    private static List<SetValue> existing(List<@Nullable SetValue> operands) {
        return operands.stream().filter(Objects::nonNull).collect(Collectors.toCollection(ArrayList::new));
    }

    private static List<byte[]> intersection(Invocation in, List<@Nullable SetValue> operands) {
        List<byte[]> result = new ArrayList<>();
        intersect(in, operands, Long.MAX_VALUE, collector(result));
        return result;
    }

    private static long intersect(
            Invocation in, List<@Nullable SetValue> operands, long limit, Consumer<byte[]> visitor) {
        List<SetValue> sets = existing(operands);
        if (sets.size() < operands.size()) {
            return 0;
        }
        sets.sort(Comparator.comparingLong(SetValue::size));
        return filter(in, sets.get(0), sets.subList(1, sets.size()), true, limit, visitor);
    }

    private static List<byte[]> difference(Invocation in, List<@Nullable SetValue> operands) {
        List<byte[]> result = new ArrayList<>();
        SetValue first = operands.get(0);
        if (first != null) {
            filter(in, first, existing(operands.subList(1, operands.size())), false, Long.MAX_VALUE, collector(result));
        }
        return result;
    }

    private static List<byte[]> union(Invocation in, List<@Nullable SetValue> operands) {
        List<byte[]> result = new ArrayList<>();
        Consumer<byte[]> collector = collector(result);
        Set<Bytes> seen = new HashSet<>();
        for (SetValue set : existing(operands)) {
            set.iterator().forEachRemaining(member -> {
                if (seen.add(UnsafeBytes.wrap(member))) {
                    collector.accept(member);
                }
            });
        }
        return result;
    }

    /** Returns a visitor that adds members to {@code result}, which may become as large as a reply. */
    private static Consumer<byte[]> collector(List<byte[]> result) {
        ReplyBudget budget = new ReplyBudget();
        return member -> {
            budget.bulk(member);
            result.add(member);
        };
    }

    /**
     * Visits at most {@code limit} members of {@code source}, and returns their number.
     *
     * @param inAll true to visit the members that all other sets have, false to visit those that no other set has
     */
    private static long filter(
            Invocation in,
            SetValue source,
            List<SetValue> others,
            boolean inAll,
            long limit,
            Consumer<byte[]> visitor) {
        long visited = 0;
        Iterator<byte[]> members = source.iterator();
        while (visited < limit && members.hasNext()) {
            List<byte[]> batch = new ArrayList<>();
            while (batch.size() < Math.min(BATCH, limit - visited) && members.hasNext()) {
                batch.add(members.next());
            }
            for (int i = 0; i < others.size() && !batch.isEmpty(); i++) {
                SetValue other = others.get(i);
                in.checkTime();
                other.prefetch(batch);
                batch.removeIf(member -> other.contains(member) != inAll);
            }
            batch.forEach(visitor);
            visited += batch.size();
        }
        return visited;
    }

    private static Reply countIntersection(Invocation in) {
        long keys = Pops.atLeast(in, 1, 1, "ERR numkeys should be greater than 0");
        if (keys > in.size() - 2) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        }
        int end = 2 + (int) keys;
        long limit = 0;
        for (int i = end; i < in.size(); i += 2) {
            if (!in.is(i, "limit") || i + 1 == in.size()) {
                throw CommandException.syntax();
            }
            limit = Pops.atLeast(in, i + 1, 0, "ERR LIMIT can't be negative");
        }
        return Reply.integer(intersect(in, operands(in, 2, end), limit == 0 ? Long.MAX_VALUE : limit, member -> {}));
    }

    private static Reply reply(List<byte[]> members) {
        if (members.size() <= MAX_SORTED_INTEGERS && members.stream().allMatch(Ascii::isLong)) {
            members.sort(Comparator.comparingLong(member -> Long.parseLong(new String(member, ISO_8859_1))));
        }
        return new Reply.Group(members.stream().map(Reply::bulk).toList());
    }

    private static Reply store(Invocation in, String event, List<byte[]> members) {
        Bytes key = in.key(1);
        boolean existed = in.keyspace().delete(key);
        if (!members.isEmpty()) {
            members.forEach(SetValue.findOrCreate(in.keyspace(), key)::add);
            in.event('s', event, key);
        } else if (existed) {
            in.event('g', "del", key);
        }
        return Reply.integer(members.size());
    }
}
