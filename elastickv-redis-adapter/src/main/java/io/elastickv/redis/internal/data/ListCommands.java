package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.ListValue;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that read, extend and edit a list. {@link ListPops} has the commands that take elements from an end. */
public final class ListCommands {

    private static final String BY_POSITION = "O(log(N)) where N is the length of the list.";
    private static final String SEARCH = "O(N) where N is the length of the list.";
    private static final String PUSH_SYNTAX = "key element [element ...]";

    private ListCommands() {}

    /** Adds all list commands to the table. */
    public static void define(CommandTable table) {
        Family lists = Family.collections(table, "list");
        definePush(lists, "lpush", false, false).doc("Adds elements at the start of a list.", PUSH_SYNTAX);
        definePush(lists, "rpush", true, false).doc("Adds elements at the end of a list.", PUSH_SYNTAX);
        definePush(lists, "lpushx", false, true).doc("Adds elements at the start of an existing list.", PUSH_SYNTAX);
        definePush(lists, "rpushx", true, true).doc("Adds elements at the end of an existing list.", PUSH_SYNTAX);
        lists.add("llen", 2, "1.0.0", "readonly fast", "RO")
                .complexity("O(1)")
                .doc("Returns the length of a list.", "key")
                .runs(ListCommands::length);
        lists.add("lindex", 3, "1.0.0", "readonly", "RO access")
                .complexity(BY_POSITION)
                .doc("Returns the element at a position.", "key index")
                .runs(ListCommands::get);
        lists.add("lset", 4, "1.0.0", "write denyoom", "RW update")
                .complexity(BY_POSITION)
                .doc("Replaces the element at a position.", "key index element")
                .runs(ListCommands::set);
        lists.add("lrange", 4, "1.0.0", "readonly", "RO access")
                .complexity("O(log(N)+M) where N is the length of the list and M is the number of returned elements.")
                .doc("Returns the elements between two positions.", "key start stop")
                .runs(ListCommands::range);
        lists.add("ltrim", 4, "1.0.0", "write", "RW delete")
                .complexity(BY_POSITION)
                .doc("Keeps only the elements between two positions.", "key start stop")
                .runs(ListCommands::trim);
        lists.add("linsert", 5, "2.2.0", "write denyoom", "RW insert")
                .complexity(SEARCH)
                .doc("Inserts an element next to another element.", "key (BEFORE|AFTER) pivot element")
                .runs(ListCommands::insert);
        lists.add("lrem", 4, "1.0.0", "write", "RW delete")
                .complexity(SEARCH)
                .doc("Removes occurrences of an element.", "key count element")
                .runs(ListCommands::remove);
        lists.add("lpos", -3, "6.0.6", "readonly", "RO access")
                .complexity(SEARCH)
                .doc("Returns the positions of an element.", "key element [RANK rank] [COUNT num-matches] [MAXLEN len]")
                .runs(ListCommands::positions);
        ListPops.define(lists);
    }

    private static CommandSpec definePush(Family lists, String name, boolean last, boolean onlyIfExists) {
        return lists.add(name, -3, onlyIfExists ? "2.2.0" : "1.0.0", "write denyoom fast", "RW insert")
                .complexity("O(log(N)) for each element, where N is the length of the list.")
                .runs(in -> push(in, last, onlyIfExists));
    }

    private static Reply push(Invocation in, boolean last, boolean onlyIfExists) {
        Bytes key = in.key(1);
        if (onlyIfExists && ListValue.find(in.keyspace(), key) == null) {
            return Replies.ZERO;
        }
        ListValue list = ListValue.findOrCreate(in.keyspace(), key);
        for (int i = 2; i < in.size(); i++) {
            list.push(in.raw(i), last);
        }
        in.event('l', last ? "rpush" : "lpush", key);
        return Reply.integer(list.size());
    }

    private static @Nullable ListValue find(Invocation in) {
        return ListValue.find(in.keyspace(), in.key(1));
    }

    private static Reply length(Invocation in) {
        ListValue list = find(in);
        return Reply.integer(list == null ? 0 : list.size());
    }

    private static Reply get(Invocation in) {
        ListValue list = find(in);
        if (list == null) {
            return Replies.NULL;
        }
        long position = position(in.integer(2), list);
        return position < 0 ? Replies.NULL : Reply.bulk(list.get(position));
    }

    private static Reply set(Invocation in) {
        ListValue list = find(in);
        if (list == null) {
            throw new CommandException("ERR no such key");
        }
        long position = position(in.integer(2), list);
        if (position < 0) {
            throw new CommandException("ERR index out of range");
        }
        list.set(position, in.raw(3));
        in.event('l', "lset", in.key(1));
        return Replies.OK;
    }

    /** Returns the position for a client's index, or a negative number if the index is outside the list. */
    private static long position(long index, ListValue list) {
        if (index >= list.size()) {
            return -1;
        }
        return index < 0 ? list.size() + index : index;
    }

    private static Reply range(Invocation in) {
        long start = in.integer(2);
        long stop = in.integer(3);
        ListValue list = find(in);
        return list == null ? Replies.EMPTY_ARRAY : elements(list, IndexRange.of(start, stop, list.size()), false);
    }

    /** Returns the elements in a range as an array. */
    static Reply elements(ListValue list, IndexRange range, boolean reverse) {
        ReplyBudget budget = new ReplyBudget();
        ReplyBudget.checkCount(range.length());
        List<Reply> items = new ArrayList<>();
        for (Iterator<byte[]> rest = list.from(range.start(reverse), reverse); items.size() < range.length(); ) {
            items.add(budget.bulk(rest.next()));
        }
        return Reply.array(items);
    }

    private static Reply trim(Invocation in) {
        long start = in.integer(2);
        long stop = in.integer(3);
        ListValue list = find(in);
        if (list != null) {
            IndexRange kept = IndexRange.of(start, stop, list.size());
            list.removeRange(kept.to(), list.size());
            list.removeRange(0, kept.from());
            Pops.removed(in, 'l', "ltrim", in.key(1), list.size());
        }
        return Replies.OK;
    }

    private static Reply insert(Invocation in) {
        boolean after = Pops.isLast(in, 2, "before", "after");
        ListValue list = find(in);
        if (list == null) {
            return Replies.ZERO;
        }
        long position = 0;
        for (Iterator<byte[]> rest = list.from(0, false); rest.hasNext(); position++) {
            if (Arrays.equals(rest.next(), in.raw(3))) {
                list.insert(after ? position + 1 : position, in.raw(4));
                in.event('l', "linsert", in.key(1));
                return Reply.integer(list.size());
            }
        }
        return Reply.integer(-1);
    }

    private static Reply remove(Invocation in) {
        long count = in.integer(2);
        ListValue list = find(in);
        if (list == null) {
            return Replies.ZERO;
        }
        long limit = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
        long removed = list.remove(in.raw(3), limit, count < 0);
        if (removed > 0) {
            Pops.removed(in, 'l', "lrem", in.key(1), list.size());
        }
        return Reply.integer(removed);
    }

    private static Reply positions(Invocation in) {
        long rank = 1;
        long count = -1;
        long maxLength = 0;
        for (int i = 3; i < in.size(); i += 2) {
            if (i + 1 == in.size()) {
                throw CommandException.syntax();
            } else if (in.is(i, "rank")) {
                rank = in.integer(i + 1);
                if (rank == 0) {
                    throw new CommandException("ERR RANK can't be zero: use 1 to start from the first match, 2 from"
                            + " the second ... or use negative to start from the end of the list");
                }
            } else if (in.is(i, "count")) {
                count = Pops.atLeast(in, i + 1, 0, "ERR COUNT can't be negative");
            } else if (in.is(i, "maxlen")) {
                maxLength = Pops.atLeast(in, i + 1, 0, "ERR MAXLEN can't be negative");
            } else {
                throw CommandException.syntax();
            }
        }
        ListValue list = find(in);
        long wanted = count == 0 ? Long.MAX_VALUE : Math.max(count, 1);
        List<Reply> found = list == null ? List.of() : search(list, in.raw(2), rank, wanted, maxLength);
        if (count >= 0) {
            return Reply.array(found);
        }
        return found.isEmpty() ? Replies.NULL : found.get(0);
    }

    /**
     * Returns up to {@code wanted} positions of an element, starting with occurrence number {@code rank}. A negative
     * rank searches from the end. A positive {@code maxLength} limits the number of compared elements.
     */
    private static List<Reply> search(ListValue list, byte[] element, long rank, long wanted, long maxLength) {
        boolean reverse = rank < 0;
        long toSkip = reverse ? -(rank + 1) : rank - 1;
        long length = maxLength == 0 ? list.size() : Math.min(maxLength, list.size());
        ReplyBudget budget = new ReplyBudget();
        List<Reply> found = new ArrayList<>();
        Iterator<byte[]> rest = list.from(reverse ? list.size() - 1 : 0, reverse);
        for (long i = 0; i < length && found.size() < wanted; i++) {
            if (Arrays.equals(rest.next(), element) && toSkip-- <= 0) {
                found.add(budget.charge(Reply.integer(reverse ? list.size() - 1 - i : i)));
            }
        }
        return found;
    }
}
