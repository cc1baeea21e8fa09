package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.ListValue;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import java.util.Objects;

/** The commands that take elements from an end of a list, in their immediate and their blocking forms. */
final class ListPops {

    private static final String PER_ELEMENT = "O(log(N)) for each element, where N is the length of the list.";
    private static final String MOVE = "source destination (LEFT|RIGHT) (LEFT|RIGHT)";
    private static final String MULTIPLE = "numkeys key [key ...] (LEFT|RIGHT) [COUNT count]";
    private static final String BLOCKING_MOVE = "write denyoom noscript blocking";

    private ListPops() {}

    static void define(Family lists) {
        defineEnd(lists, "lpop", "first", false);
        defineEnd(lists, "rpop", "last", true);
        add(lists, "lmpop", -4, "write", "7.0.0")
                .countedKeys(1, Pops.KEY_FLAGS)
                .doc("Removes and returns elements of the first list that exists.", MULTIPLE)
                .runs(in -> {
                    Pops.Multiple request = Pops.Multiple.parse(in, 1, "left", "right");
                    return Pops.fromFirst(in, request.keys(), key -> popNamed(in, key, request));
                });
        add(lists, "blmpop", -5, "write blocking", "7.0.0")
                .countedKeys(2, Pops.KEY_FLAGS)
                .doc("Works like LMPOP, but waits for an element.", "timeout " + MULTIPLE)
                .runs(in -> {
                    Pops.Multiple request = Pops.Multiple.parse(in, 2, "left", "right");
                    long timeout = Pops.timeoutMillis(in, 1);
                    return Pops.fromFirstOrBlock(
                            in, request.keys(), ValueType.LIST, timeout, key -> popNamed(in, key, request));
                });
        addMove(lists, "lmove", 5, "write denyoom", "6.2.0")
                .doc("Moves an element from an end of a list to an end of another list.", MOVE)
                .runs(in -> move(in, isRight(in, 3), isRight(in, 4)));
        addMove(lists, "rpoplpush", 3, "write denyoom", "1.2.0")
                .doc("Moves the last element of a list to the start of another list.", "source destination")
                .runs(in -> move(in, true, false));
        addMove(lists, "blmove", 6, BLOCKING_MOVE, "6.2.0")
                .doc("Works like LMOVE, but waits for an element.", MOVE + " timeout")
                .runs(in -> moveOrBlock(in, isRight(in, 3), isRight(in, 4)));
        addMove(lists, "brpoplpush", 4, BLOCKING_MOVE, "2.2.0")
                .doc("Works like RPOPLPUSH, but waits for an element.", "source destination timeout")
                .runs(in -> moveOrBlock(in, true, false));
    }

    private static void defineEnd(Family lists, String name, String end, boolean last) {
        add(lists, name, -2, "write fast", "1.0.0")
                .key(1, 0, 1, Pops.KEY_FLAGS)
                .doc("Removes and returns the " + end + " elements of a list.", "key [count]")
                .runs(in -> pop(in, name, last));
        add(lists, "b" + name, -3, "write noscript blocking", "2.0.0")
                .key(1, -2, 1, Pops.KEY_FLAGS)
                .doc("Waits for a list, and removes and returns its " + end + " element.", "key [key ...] timeout")
                .runs(in -> popOrBlock(in, last));
    }

    private static CommandSpec add(Family lists, String name, int arity, String flags, String since) {
        return lists.add(name, arity, since, flags).complexity(PER_ELEMENT);
    }

    private static CommandSpec addMove(Family lists, String name, int arity, String flags, String since) {
        return add(lists, name, arity, flags, since)
                .key(1, 0, 1, Pops.KEY_FLAGS)
                .key(2, 0, 1, "RW insert");
    }

    private static boolean isRight(Invocation in, int index) {
        return Pops.isLast(in, index, "left", "right");
    }

    private static Reply pop(Invocation in, String name, boolean last) {
        if (in.size() > 3) {
            throw CommandException.arity(name);
        }
        long count = Pops.count(in);
        Bytes key = in.key(1);
        if (ListValue.find(in.keyspace(), key) == null) {
            return in.size() == 2 ? Replies.NULL : Replies.NULL_ARRAY;
        }
        return in.size() == 2 ? popOne(in, key, last) : popMany(in, key, last, count);
    }

    private static Reply popOrBlock(Invocation in, boolean last) {
        long timeout = Pops.timeoutMillis(in, in.size() - 1);
        return Pops.fromFirstOrBlock(
                in,
                in.keys(1, in.size() - 1),
                ValueType.LIST,
                timeout,
                key -> Reply.array(Pops.name(key), popOne(in, key, last)));
    }

    private static Reply popNamed(Invocation in, Bytes key, Pops.Multiple request) {
        return Reply.array(Pops.name(key), popMany(in, key, request.last(), request.count()));
    }

    private static Reply popOne(Invocation in, Bytes key, boolean last) {
        ListValue list = existing(in, key);
        byte[] element = list.pop(last);
        popped(in, key, list, last);
        return Reply.bulk(element);
    }

    private static Reply popMany(Invocation in, Bytes key, boolean last, long count) {
        if (count == 0) {
            return Replies.EMPTY_ARRAY;
        }
        ListValue list = existing(in, key);
        IndexRange range = IndexRange.atEnd(count, list.size(), last);
        Reply elements = ListCommands.elements(list, range, last);
        list.removeRange(range.from(), range.to());
        popped(in, key, list, last);
        return elements;
    }

    private static Reply moveOrBlock(Invocation in, boolean fromLast, boolean toLast) {
        long timeout = Pops.timeoutMillis(in, in.size() - 1);
        if (!in.mayBlock()) {
            return move(in, fromLast, toLast);
        }
        return Pops.fromFirstOrBlock(
                in, List.of(in.key(1)), ValueType.LIST, timeout, source -> move(in, fromLast, toLast));
    }

    private static Reply move(Invocation in, boolean fromLast, boolean toLast) {
        Bytes sourceKey = in.key(1);
        ListValue source = ListValue.find(in.keyspace(), sourceKey);
        if (source == null) {
            return Replies.NULL;
        }
        // Look up the destination list before popping from the source, because both may be the same list. Popping the
        // only element would delete that list, and a later lookup would create a new list that lacks the old list's
        // expiry.
        Bytes destinationKey = in.key(2);
        ListValue destination = ListValue.findOrCreate(in.keyspace(), destinationKey);
        byte[] element = source.pop(fromLast);
        destination.push(element, toLast);
        in.event('l', toLast ? "rpush" : "lpush", destinationKey);
        popped(in, sourceKey, source, fromLast);
        return Reply.bulk(element);
    }

    private static ListValue existing(Invocation in, Bytes key) {
        return Objects.requireNonNull(ListValue.find(in.keyspace(), key));
    }

    private static void popped(Invocation in, Bytes key, ListValue list, boolean last) {
        Pops.removed(in, 'l', last ? "rpop" : "lpop", key, list.size());
    }
}
