package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Implements the commands for the members of a set. {@link SetAlgebra} has the commands that combine sets. */
public final class SetCommands {

    private SetCommands() {}

    /** Adds all commands for sets to the table. */
    public static void define(CommandTable table) {
        Family set = Family.collections(table, "set");
        set.add("sadd", -3, "1.0.0", "write denyoom fast", "RW insert")
                .doc("Adds members to a set.", "key member [member ...]")
                .runs(in -> Reply.integer(add(in, in.key(1), members(in))));
        set.add("srem", -3, "1.0.0", "write fast", "RW delete")
                .doc("Removes members from a set.", "key member [member ...]")
                .runs(in -> Reply.integer(remove(in, members(in))));
        set.add("smove", 4, "1.0.0", "write fast", "RW access delete")
                .key(2, 0, 1, "RW insert")
                .doc("Moves a member from one set to another.", "source destination member")
                .runs(SetCommands::move);
        set.add("spop", -2, "1.0.0", "write fast", "RW access delete")
                .tips("nondeterministic_output")
                .doc("Removes and returns random members of a set.", "key [count]")
                .runs(SetCommands::pop);
        set.add("scard", 2, "1.0.0", "readonly fast", "RO")
                .doc("Counts the members of a set.", "key")
                .runs(in -> {
                    SetValue found = find(in);
                    return Reply.integer(found == null ? 0 : found.size());
                });
        set.add("sismember", 3, "1.0.0", "readonly fast", "RO")
                .doc("Reports whether a set has a member.", "key member")
                .runs(in -> {
                    SetValue found = find(in);
                    return Reply.integer(found != null && found.contains(in.raw(2)));
                });
        set.add("smismember", -3, "6.2.0", "readonly fast", "RO access")
                .doc("Reports for each argument whether it is a member of a set.", "key member [member ...]")
                .runs(SetCommands::containsEach);
        set.add("smembers", 2, "1.0.0", "readonly", "RO access")
                .tips("nondeterministic_output_order")
                .doc("Returns all members of a set.", "key")
                .runs(SetCommands::list);
        set.add("srandmember", -2, "1.0.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Returns random members of a set.", "key [count]")
                .runs(SetCommands::random);
        set.add("sscan", -3, "2.8.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Returns some members of a set and the next cursor.", "key cursor [MATCH pattern] [COUNT count]")
                .runs(in -> ElementScan.run(in, SetCommands::find, SetCommands::scan));
        SetAlgebra.define(set);
    }

    private static @Nullable SetValue find(Invocation in) {
        return SetValue.find(in.keyspace(), in.key(1));
    }

    private static List<byte[]> members(Invocation in) {
        return Arrays.asList(in.arguments()).subList(2, in.size());
    }

    private static long add(Invocation in, Bytes key, List<byte[]> members) {
        SetValue set = SetValue.findOrCreate(in.keyspace(), key);
        if (members.size() > 1) {
            set.prefetch(members);
        }
        long added = 0;
        for (byte[] member : members) {
            added += set.add(member) ? 1 : 0;
        }
        if (added > 0) {
            in.event('s', "sadd", key);
        }
        return added;
    }

    private static long remove(Invocation in, List<byte[]> members) {
        SetValue set = find(in);
        if (set == null) {
            return 0;
        }
        set.prefetch(members);
        long removed = 0;
        for (byte[] member : members) {
            removed += set.remove(member) ? 1 : 0;
        }
        if (removed > 0) {
            Pops.removed(in, 's', "srem", in.key(1), set.size());
        }
        return removed;
    }

    private static Reply move(Invocation in) {
        SetValue source = find(in);
        if (source == null) {
            return Replies.ZERO;
        }
        Bytes destination = in.key(2);
        // A destination of the wrong type is an error even if the source does not have the member.
        SetValue.find(in.keyspace(), destination);
        boolean present = source.contains(in.raw(3));
        if (present && !destination.equals(in.key(1))) {
            remove(in, List.of(in.raw(3)));
            add(in, destination, List.of(in.raw(3)));
        }
        return Reply.integer(present);
    }

    private static Reply pop(Invocation in) {
        if (in.size() > 3) {
            throw CommandException.syntax();
        }
        boolean single = in.size() == 2;
        long count = Pops.count(in);
        SetValue set = find(in);
        if (set == null || count == 0) {
            return single ? Replies.NULL : new Reply.Group(List.of());
        }
        boolean all = count >= set.size();
        List<Reply> popped;
        if (all) {
            popped = replies(set.iterator(), set.size());
            in.keyspace().delete(in.key(1));
        } else {
            ReplyBudget.checkCount(count);
            popped = replies(set.pop(count, in.random()).iterator(), count);
        }
        Pops.removed(in, 's', "spop", in.key(1), all ? 0 : set.size());
        return single ? popped.get(0) : new Reply.Group(popped);
    }

    private static Reply containsEach(Invocation in) {
        SetValue set = find(in);
        List<byte[]> members = members(in);
        if (set == null) {
            return Reply.array(Collections.nCopies(members.size(), Replies.ZERO));
        }
        set.prefetch(members);
        return new ReplyBudget().array(members, member -> Reply.integer(set.contains(member)));
    }

    private static Reply list(Invocation in) {
        SetValue set = find(in);
        return new Reply.Group(set == null ? List.of() : replies(set.iterator(), set.size()));
    }

    private static List<Reply> replies(Iterator<byte[]> members, long count) {
        ReplyBudget.checkCount(count);
        ReplyBudget budget = new ReplyBudget();
        List<Reply> items = new ArrayList<>();
        members.forEachRemaining(member -> items.add(budget.bulk(member)));
        return items;
    }

    private static Reply random(Invocation in) {
        if (in.size() > 3) {
            throw CommandException.syntax();
        }
        RandomGenerator random = in.random();
        if (in.size() == 2) {
            SetValue set = find(in);
            return set == null ? Replies.NULL : Reply.bulk(set.random(random));
        }
        long count = RandomPicks.count(in);
        SetValue set = find(in);
        if (set == null) {
            return Replies.EMPTY_ARRAY;
        }
        if (count >= set.size()) {
            return Reply.array(replies(set.iterator(), set.size()));
        }
        ReplyBudget budget = new ReplyBudget();
        List<Reply> items = new ArrayList<>();
        RandomPicks.pick(
                count,
                set.size(),
                () -> set.random(random),
                n -> set.sample(n, random),
                member -> items.add(budget.bulk(member)));
        return Reply.array(items);
    }

    private static long scan(SetValue set, long cursor, ElementScan scan, Consumer<byte[]> items) {
        return set.scan(cursor, scan.count(), member -> {
            if (scan.matches(member)) {
                items.accept(member);
            }
        });
    }
}
