package io.elastickv.redis.internal.data;

import io.elastickv.embedded.internal.collection.StringValue;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Implements {@code BITFIELD} and {@code BITFIELD_RO}, which treat parts of a string as integers. */
final class BitFields {

    private enum Action {
        GET,
        SET,
        INCRBY
    }

    private enum Overflow {
        WRAP,
        SAT,
        FAIL
    }

    /** The position and the type of an integer within the string. */
    private record Field(boolean signed, int width, long offset) {

        long max() {
            return -1L >>> 1 >>> (signed ? Long.SIZE - width : Long.SIZE - 1 - width);
        }

        long min() {
            return signed ? -max() - 1 : 0;
        }

        /** Interprets the lowest bits of a number as a value of this field. */
        long wrap(long bits) {
            int unused = Long.SIZE - width;
            return signed ? bits << unused >> unused : bits << unused >>> unused;
        }

        long read(StringValue value) {
            return wrap(BitCommands.readBits(value, offset, width));
        }
    }

    private record Step(Action action, Field field, long operand, Overflow overflow) {

        /** Returns the new value of the field, or null if the step fails because the value does not fit. */
        @Nullable
        Long newValue(long old) {
            BigInteger exact = BigInteger.valueOf(operand);
            if (action == Action.INCRBY) {
                exact = exact.add(BigInteger.valueOf(old));
            } else if (!field.signed() && operand < 0) {
                // Redis reads the operand of an unsigned SET as an unsigned 64-bit number.
                exact = exact.add(BigInteger.ONE.shiftLeft(Long.SIZE));
            }
            BigInteger nearest = exact.max(BigInteger.valueOf(field.min())).min(BigInteger.valueOf(field.max()));
            if (overflow == Overflow.FAIL && !nearest.equals(exact)) {
                return null;
            }
            return overflow == Overflow.WRAP ? field.wrap(exact.longValue()) : nearest.longValue();
        }
    }

    private BitFields() {}

    static Reply run(Invocation in, boolean readOnly, BooleanSupplier pagesAllowed) {
        List<Step> steps = parse(in);
        long writtenBits = 0;
        for (Step step : steps) {
            if (step.action() != Action.GET) {
                writtenBits = Math.max(
                        writtenBits, step.field().offset() + step.field().width());
            }
        }
        if (readOnly && writtenBits > 0) {
            throw new CommandException("ERR BITFIELD_RO only supports the GET subcommand");
        }
        StringValue value = BitCommands.open(in);
        boolean changed = BitCommands.lengthFor(writtenBits) > value.length();
        if (changed) {
            // As in Redis, the string grows even if a step then fails because of an overflow.
            BitCommands.writeBits(value, writtenBits - 1, 1, 0, pagesAllowed);
        }
        List<Reply> replies = new ArrayList<>();
        for (Step step : steps) {
            Field field = step.field();
            long before = field.read(value);
            Long after = step.action() == Action.GET ? Long.valueOf(before) : step.newValue(before);
            if (after == null) {
                replies.add(Replies.NULL);
                continue;
            }
            if (after != before) {
                BitCommands.writeBits(value, field.offset(), field.width(), after, pagesAllowed);
                changed = true;
            }
            replies.add(Reply.integer(step.action() == Action.INCRBY ? after : before));
        }
        if (changed) {
            BitCommands.update(in, value);
        }
        return Reply.array(replies);
    }

    private static List<Step> parse(Invocation in) {
        List<Step> steps = new ArrayList<>();
        Overflow overflow = Overflow.WRAP;
        int at = 2;
        while (at < in.size()) {
            int remaining = in.size() - at;
            if (in.is(at, "overflow") && remaining >= 2) {
                overflow = overflow(in.raw(at + 1));
                at += 2;
            } else if (in.is(at, "get") && remaining >= 3) {
                steps.add(new Step(Action.GET, field(in, at + 1), 0, overflow));
                at += 3;
            } else if ((in.is(at, "set") || in.is(at, "incrby")) && remaining >= 4) {
                Action action = in.is(at, "set") ? Action.SET : Action.INCRBY;
                steps.add(new Step(action, field(in, at + 1), in.integer(at + 3), overflow));
                at += 4;
            } else {
                throw CommandException.syntax();
            }
        }
        return steps;
    }

    private static Overflow overflow(byte[] name) {
        return switch (Ascii.lower(name)) {
            case "wrap" -> Overflow.WRAP;
            case "sat" -> Overflow.SAT;
            case "fail" -> Overflow.FAIL;
            default -> throw new CommandException("ERR Invalid OVERFLOW type specified");
        };
    }

    /** Parses a type, such as {@code i16}, and the offset that follows the type. */
    private static Field field(Invocation in, int index) {
        byte[] type = in.raw(index);
        boolean signed = startsWith(type, 'i');
        long[] width = new long[1];
        if (!(signed || startsWith(type, 'u'))
                || !Ascii.parseLong(withoutFirst(type), width)
                || width[0] < 1
                || width[0] > (signed ? Long.SIZE : Long.SIZE - 1)) {
            throw new CommandException("ERR Invalid bitfield type. Use something like i16 u8."
                    + " Note that u64 is not supported but i64 is.");
        }
        int bits = (int) width[0];
        byte[] offset = in.raw(index + 1);
        return new Field(
                signed,
                bits,
                startsWith(offset, '#')
                        ? BitCommands.offset(withoutFirst(offset), bits)
                        : BitCommands.offset(offset, 1));
    }

    private static boolean startsWith(byte[] text, char first) {
        return text.length > 0 && text[0] == first;
    }

    private static byte[] withoutFirst(byte[] text) {
        return Arrays.copyOfRange(text, 1, text.length);
    }
}
