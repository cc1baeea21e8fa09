package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.SortedSetResults.Shape;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Objects;

/** The commands that take the members with the lowest or highest scores, in their immediate and blocking forms. */
final class SortedSetPops {

    private static final String MULTIPLE = "numkeys key [key ...] (MIN|MAX) [COUNT count]";

    private SortedSetPops() {}

    static void define(Family family) {
        defineEnd(family, "zpopmin", "lowest", false);
        defineEnd(family, "zpopmax", "highest", true);
        family.add("zmpop", -4, "7.0.0", "write")
                .countedKeys(1, Pops.KEY_FLAGS)
                .doc("Removes and returns members of the first sorted set that exists.", MULTIPLE)
                .runs(in -> {
                    Pops.Multiple request = Pops.Multiple.parse(in, 1, "min", "max");
                    return Pops.fromFirst(in, request.keys(), key -> popNamed(in, key, request));
                });
        family.add("bzmpop", -5, "7.0.0", "write blocking")
                .countedKeys(2, Pops.KEY_FLAGS)
                .doc("Works like ZMPOP, but waits for a member.", "timeout " + MULTIPLE)
                .runs(in -> {
                    Pops.Multiple request = Pops.Multiple.parse(in, 2, "min", "max");
                    long timeout = Pops.timeoutMillis(in, 1);
                    return Pops.fromFirstOrBlock(
                            in, request.keys(), ValueType.SORTED_SET, timeout, key -> popNamed(in, key, request));
                });
    }

    private static void defineEnd(Family family, String name, String end, boolean highest) {
        family.add(name, -2, "5.0.0", "write fast", Pops.KEY_FLAGS)
                .doc("Removes and returns the members with the " + end + " scores.", "key [count]")
                .runs(in -> pop(in, highest));
        family.add("b" + name, -3, "5.0.0", "write noscript blocking fast")
                .key(1, -2, 1, Pops.KEY_FLAGS)
                .doc(
                        "Waits for a sorted set, and removes and returns the member with the " + end + " score.",
                        "key [key ...] timeout")
                .runs(in -> popOrBlock(in, highest));
    }

    private static Reply pop(Invocation in, boolean highest) {
        if (in.size() > 3) {
            throw CommandException.syntax();
        }
        long count = Pops.count(in);
        if (SortedSetCommands.find(in) == null || count == 0) {
            return Replies.EMPTY_ARRAY;
        }
        return popMany(in, in.key(1), highest, count, in.size() == 2 ? Shape.FLAT : Shape.of(in, true));
    }

    private static Reply popOrBlock(Invocation in, boolean highest) {
        long timeout = Pops.timeoutMillis(in, in.size() - 1);
        return Pops.fromFirstOrBlock(in, in.keys(1, in.size() - 1), ValueType.SORTED_SET, timeout, key -> {
            SortedSetValue set = existing(in, key);
            Scored popped = set.pop(1, highest).get(0);
            popped(in, key, set, highest);
            return Reply.array(Pops.name(key), Reply.bulk(popped.member()), Reply.real(popped.score()));
        });
    }

    private static Reply popNamed(Invocation in, Bytes key, Pops.Multiple request) {
        return Reply.array(Pops.name(key), popMany(in, key, request.last(), request.count(), Shape.PAIRS));
    }

    private static Reply popMany(Invocation in, Bytes key, boolean highest, long count, Shape shape) {
        SortedSetValue set = existing(in, key);
        IndexRange range = IndexRange.atEnd(count, set.size(), highest);
        Reply members = SortedSetResults.reply(set.from(range.start(highest), highest), range.length(), shape);
        set.removeRange(range.from(), range.to());
        popped(in, key, set, highest);
        return members;
    }

    private static SortedSetValue existing(Invocation in, Bytes key) {
        return Objects.requireNonNull(SortedSetValue.find(in.keyspace(), key));
    }

    private static void popped(Invocation in, Bytes key, SortedSetValue set, boolean highest) {
        Pops.removed(in, 'z', highest ? "zpopmax" : "zpopmin", key, set.size());
    }
}
