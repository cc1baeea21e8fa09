package io.elastickv.redis.internal.data;

import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code HSCAN}, {@code SSCAN} and {@code ZSCAN}. Redis checks the cursor first, then the key, and then
 * the options, so the cursor is parsed separately.
 *
 * @param count the approximate number of elements to visit
 * @param pattern the pattern that the returned elements must match, or null to return all elements
 * @param checkTime ends the command if matching takes too long
 */
record ElementScan(int count, @Nullable Glob pattern, Runnable checkTime) {

    /** Visits the next elements of a collection. */
    interface Step<C> {
        /** Passes the items of the reply to {@code items}, and returns the next cursor. */
        long visit(C collection, long cursor, ElementScan scan, Consumer<byte[]> items);
    }

    private static final int DEFAULT_COUNT = 10;
    /** {@code COUNT} is only a hint, so a greater value is reduced to this limit. */
    private static final int MAX_COUNT = 100_000;

    /** A parsed pattern needs many times the memory of its text, so the length of the text is limited. */
    private static final int MAX_PATTERN_BYTES = 64 << 10;

    /** Runs a scan command on the collection that {@code find} returns, which is null if the key does not exist. */
    static <C> Reply run(Invocation in, Function<Invocation, @Nullable C> find, Step<C> step) {
        long cursor = cursor(in);
        C collection = find.apply(in);
        ReplyBudget budget = new ReplyBudget();
        List<Reply> items = new ArrayList<>();
        long next = collection == null
                ? 0
                : step.visit(collection, cursor, parse(in), item -> items.add(budget.bulk(item)));
        return Reply.array(Reply.bulk(Long.toUnsignedString(next)), Reply.array(items));
    }

    /** Parses the cursor, which is the argument after the key. Like Redis, accepts a sign and the empty string. */
    private static long cursor(Invocation in) {
        String text = in.text(2);
        try {
            if (text.startsWith("-") && !text.startsWith("-+")) {
                return -Long.parseUnsignedLong(text.substring(1));
            }
            return text.isEmpty() ? 0 : Long.parseUnsignedLong(text);
        } catch (NumberFormatException notANumber) {
            throw new CommandException("ERR invalid cursor");
        }
    }

    private static ElementScan parse(Invocation in) {
        long count = DEFAULT_COUNT;
        Glob pattern = null;
        for (int i = 3; i < in.size(); i += 2) {
            boolean hasValue = i + 1 < in.size();
            if (hasValue && in.is(i, "match")) {
                if (in.raw(i + 1).length > MAX_PATTERN_BYTES) {
                    throw new CommandException("ERR pattern too long: use at most " + MAX_PATTERN_BYTES + " bytes");
                }
                pattern = in.is(i + 1, "*") ? null : Glob.of(in.raw(i + 1), false);
            } else if (hasValue && in.is(i, "count")) {
                count = in.integer(i + 1);
                if (count < 1) {
                    throw CommandException.syntax();
                }
            } else {
                throw CommandException.syntax();
            }
        }
        return new ElementScan((int) Math.min(count, MAX_COUNT), pattern, in::checkTime);
    }

    boolean matches(byte[] element) {
        return pattern == null || pattern.matches(element, checkTime);
    }
}
