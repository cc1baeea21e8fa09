package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The argument syntax and the search over several keys that the pop commands of lists and sorted sets share. */
final class Pops {

    /** The key flags of a command that removes and returns elements. */
    static final String KEY_FLAGS = "RW access delete";

    /**
     * The arguments of {@code LMPOP} and {@code ZMPOP}: {@code numkeys key [key ...] end [COUNT count]}.
     *
     * @param last whether the elements come from the end of the list, or have the highest scores
     */
    record Multiple(List<Bytes> keys, boolean last, long count) {

        /** Parses the arguments from {@code numkeys} on. The two words name the ends of the collection. */
        static Multiple parse(Invocation in, int index, String firstWord, String lastWord) {
            long keyCount = atLeast(in, index, 1, "ERR numkeys should be greater than 0");
            if (keyCount > in.size() - index - 2) {
                throw CommandException.syntax();
            }
            int endIndex = index + 1 + (int) keyCount;
            boolean last = isLast(in, endIndex, firstWord, lastWord);
            long count = 1;
            int next = endIndex + 1;
            if (next + 1 < in.size() && in.is(next, "count")) {
                count = atLeast(in, next + 1, 1, "ERR count should be greater than 0");
                next += 2;
            }
            if (next < in.size()) {
                throw CommandException.syntax();
            }
            return new Multiple(in.keys(index + 1, endIndex), last, count);
        }
    }

    private Pops() {}

    /** Returns whether an argument is {@code lastWord}. The only other valid argument is {@code firstWord}. */
    static boolean isLast(Invocation in, int index, String firstWord, String lastWord) {
        if (!in.is(index, firstWord) && !in.is(index, lastWord)) {
            throw CommandException.syntax();
        }
        return in.is(index, lastWord);
    }

    /** Parses an integer argument. The command fails with {@code error} for any text that is not a valid value. */
    static long atLeast(Invocation in, int index, long minimum, String error) {
        long value = in.integer(index, error);
        if (value < minimum) {
            throw new CommandException(error);
        }
        return value;
    }

    /** Parses the optional second argument of {@code LPOP} and {@code ZPOPMIN}. */
    static long count(Invocation in) {
        return in.size() == 2 ? 1 : atLeast(in, 2, 0, "ERR value is out of range, must be positive");
    }

    /** Parses a timeout in seconds, which may have a fraction, and returns milliseconds. 0 means no timeout. */
    static long timeoutMillis(Invocation in, int index) {
        double millis = Math.ceil(1000 * Scores.parse(in.raw(index), "ERR timeout is not a float or out of range"));
        // Redis reports a timeout that does not fit into 64 bits as negative.
        if (millis < 0 || millis >= 0x1p63) {
            throw new CommandException("ERR timeout is negative");
        }
        return (long) millis;
    }

    /** Applies {@code pop} to the first key that exists, or returns a null array if no key exists. */
    static Reply fromFirst(Invocation in, List<Bytes> keys, Function<Bytes, Reply> pop) {
        Bytes key = firstExisting(in, keys);
        return key == null ? Replies.NULL_ARRAY : pop.apply(key);
    }

    /**
     * Applies {@code pop} to the first of the keys that exists, or blocks if none exists. When a blocked command runs
     * again because one of its keys has changed, this method looks only at that key. If the key does not hold a value
     * of the given {@code type}, the command keeps waiting instead of failing.
     */
    static Reply fromFirstOrBlock(
            Invocation in, List<Bytes> keys, ValueType type, long timeoutMillis, Function<Bytes, Reply> pop) {
        Bytes changed = in.wokenBy();
        if (changed != null) {
            return in.keyspace().type(changed) == type
                    ? pop.apply(changed)
                    : in.block(List.of(changed), timeoutMillis, Replies.NULL_ARRAY);
        }
        Bytes key = firstExisting(in, keys);
        return key == null ? in.block(keys, timeoutMillis, Replies.NULL_ARRAY) : pop.apply(key);
    }

    private static @Nullable Bytes firstExisting(Invocation in, List<Bytes> keys) {
        for (Bytes key : keys) {
            if (in.keyspace().type(key) != null) {
                return key;
            }
        }
        return null;
    }

    /** Reports the event for a removal of elements, followed by {@code del} if no element remains. */
    static void removed(Invocation in, char eventClass, String event, Bytes key, long remaining) {
        in.event(eventClass, event, key);
        if (remaining == 0) {
            in.event('g', "del", key);
        }
    }

    /** Returns the name by which the client knows a store key. */
    static Reply name(Bytes storeKey) {
        return Reply.bulk(Databases.nameOf(storeKey));
    }
}
