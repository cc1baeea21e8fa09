package io.elastickv.redis.internal.command.string;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.ErrorReplies;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Futures;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import java.util.function.ToLongFunction;

/** Implements the commands that increment and decrement numeric values. */
public final class NumberCommands {

    public void define(CommandTable table) {
        Family strings = Family.strings(table);
        integer(strings, "incr", 2, arguments -> 1)
                .doc("Adds one to an integer; a missing key counts as 0.", "key")
                .mergesAll(call -> true, calls -> addAll(calls, 1));
        integer(strings, "decr", 2, arguments -> -1)
                .doc("Subtracts one from an integer; a missing key counts as 0.", "key")
                .mergesAll(call -> true, calls -> addAll(calls, -1));
        integer(strings, "incrby", 3, arguments -> arguments.integer(2))
                .doc("Adds to an integer; a missing key counts as 0.", "key increment");
        integer(strings, "decrby", 3, NumberCommands::negated)
                .doc("Subtracts from an integer; a missing key counts as 0.", "key decrement");
        number(strings, "incrbyfloat", 3)
                .since("2.6.0")
                .doc("Adds to a floating point number; a missing key counts as 0.", "key increment")
                .runs(NumberCommands::addFloat);
    }

    private static CommandSpec integer(Family strings, String name, int arity, ToLongFunction<Arguments> delta) {
        return number(strings, name, arity)
                .runs(in -> add(in, delta.applyAsLong(in)))
                .shortcut(call -> addAll(List.of(call), delta.applyAsLong(call)));
    }

    private static CommandSpec number(Family strings, String name, int arity) {
        return strings.add(name, arity, "1.0.0", "write denyoom fast", "RW access update");
    }

    private static long negated(Arguments arguments) {
        long decrement = arguments.integer(2);
        if (decrement == Long.MIN_VALUE) {
            throw new CommandException("ERR decrement would overflow");
        }
        return -decrement;
    }

    private static Reply add(Invocation in, long delta) {
        Bytes key = in.key(1);
        byte[] stored = Strings.get(in, key);
        long[] old = new long[1];
        if (stored != null && !Ascii.parseLong(stored, old)) {
            throw new CommandException("ERR value is not an integer or out of range");
        }
        long sum = old[0] + delta;
        if (((old[0] ^ sum) & (delta ^ sum)) < 0) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        Strings.put(in, key, Long.toString(sum).getBytes(ISO_8859_1), Expiry.keep(), "incrby");
        return Reply.integer(sum);
    }

    /**
     * Executes increment commands as a single increment by the sum of their amounts. Each command still gets the reply
     * that it would have got if the commands had run one after another.
     */
    private static void addAll(List<? extends Call> calls, long delta) {
        int count = calls.size();
        Call first = calls.get(0);
        if (first.runner().eviction().minMarkedBytes() == 0 && first.database() == 0) {
            first.runner().runAll(calls); // A plain increment would not mark the key for eviction.
            return;
        }
        Futures.whenDone(first.store().increment(first.key(1), delta * count), (sum, failure) -> {
            if (failure == null) {
                for (int i = 0; i < count; i++) {
                    calls.get(i).reply(Reply.integer(sum - delta * (count - 1 - i)));
                }
            } else if (ErrorReplies.cause(failure) instanceof InvalidRequestException invalid
                    && (invalid.reason() == InvalidRequestException.Reason.INTEGER_OVERFLOW
                            || invalid.reason() == InvalidRequestException.Reason.NOT_AN_INTEGER)) {
                // The combined increment failed, so run the commands individually at the leader to get the right reply
                // for each. After an overflow, the first few increments may still fit. If the stored value is not an
                // integer, the right error depends on whether the key holds a string or a collection.
                first.runner().runAll(calls);
            } else {
                calls.forEach(call -> call.fail(failure));
            }
        });
    }

    private static Reply addFloat(Invocation in) {
        Bytes key = in.key(1);
        byte[] stored = Strings.get(in, key);
        LongDouble old = stored == null ? LongDouble.ZERO : LongDouble.parse(stored);
        byte[] sum = old.plus(LongDouble.parse(in.raw(2))).toString().getBytes(ISO_8859_1);
        Strings.put(in, key, sum, Expiry.keep(), "incrbyfloat");
        return Reply.bulk(sum);
    }
}
