package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/** Implements the commands that increment and decrement numeric values. */
final class NumberCommands {

    private final AtomicCommands atomic;

    NumberCommands(AtomicCommands atomic) {
        this.atomic = atomic;
    }

    void define(CommandTable table) {
        number(table, "incr", 2)
                .doc("Adds one to an integer; a missing key counts as 0.", "key")
                .mergesAll(call -> true, calls -> addAll(calls, 1))
                .does(call -> add(call, 1));
        number(table, "decr", 2)
                .doc("Subtracts one from an integer; a missing key counts as 0.", "key")
                .mergesAll(call -> true, calls -> addAll(calls, -1))
                .does(call -> add(call, -1));
        number(table, "incrby", 3)
                .doc("Adds to an integer; a missing key counts as 0.", "key increment")
                .does(call -> add(call, call.integer(2)));
        number(table, "decrby", 3)
                .doc("Subtracts from an integer; a missing key counts as 0.", "key decrement")
                .does(call -> {
                    long decrement = call.integer(2);
                    if (decrement == Long.MIN_VALUE) {
                        throw new CommandException("ERR decrement would overflow");
                    }
                    add(call, -decrement);
                });
        number(table, "incrbyfloat", 3)
                .since("2.6.0")
                .doc("Adds to a floating point number; a missing key counts as 0.", "key increment")
                .does(this::addFloat);
    }

    private static CommandSpec number(CommandTable table, String name, int arity) {
        return StringCommands.string(table, name, arity, "write denyoom fast", "write string", "RW access update");
    }

    private void add(Call call, long delta) {
        call.reply(call.store().increment(call.bytes(1), delta), Reply::integer);
    }

    /**
     * Executes several increment commands as a single increment by the sum of their amounts. Each command still gets
     * the reply that it would have got if the commands had run one after another.
     */
    private void addAll(List<? extends Call> calls, long delta) {
        int count = calls.size();
        Futures.whenDone(calls.get(0).store().increment(calls.get(0).bytes(1), delta * count), (sum, failure) -> {
            if (failure == null) {
                for (int i = 0; i < count; i++) {
                    calls.get(i).reply(Reply.integer(sum - delta * (count - 1 - i)));
                }
            } else if (Failures.cause(failure) instanceof InvalidRequestException invalid
                    && invalid.reason() == InvalidRequestException.Reason.INTEGER_OVERFLOW) {
                // The sum overflows, but some of the individual increments may still succeed.
                addOneByOne(calls, 0, delta);
            } else {
                calls.forEach(call -> call.fail(failure));
            }
        });
    }

    private void addOneByOne(List<? extends Call> calls, int index, long delta) {
        if (index == calls.size()) {
            return;
        }
        Call call = calls.get(index);
        Futures.whenDone(call.store().increment(call.bytes(1), delta), (sum, failure) -> {
            if (failure == null) {
                call.reply(Reply.integer(sum));
            } else {
                call.fail(failure);
            }
            addOneByOne(calls, index + 1, delta);
        });
    }

    private void addFloat(Call call) {
        Bytes key = call.bytes(1);
        byte[] increment = call.raw(2);
        atomic.run(call, List.of(key), overlay -> {
            LongDouble old = overlay.get(key)
                    .map(value -> LongDouble.parse(UnsafeBytes.array(value)))
                    .orElse(LongDouble.ZERO);
            byte[] sum = old.plus(LongDouble.parse(increment)).toString().getBytes(ISO_8859_1);
            overlay.put(key, UnsafeBytes.wrap(sum), Expiry.keep());
            return Reply.bulk(sum);
        });
    }
}
