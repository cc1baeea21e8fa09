package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import org.jspecify.annotations.Nullable;

/** The options that {@code XADD} and {@code XTRIM} accept after the key. */
final class TrimOptions {

    private static final long ABSENT = -1;

    private long maxLength = ABSENT;
    private @Nullable StreamId minId;
    private boolean approximate;
    private long limit = ABSENT;

    /**
     * Parses the option at an index. Returns the index of the next argument, or {@code index} itself if no option for
     * trimming starts there.
     */
    int parse(Invocation in, int index) {
        if (index + 1 >= in.size()) {
            return index;
        }
        if (in.is(index, "limit")) {
            limit = notNegative(in.integer(index + 1), "LIMIT");
            return index + 2;
        }
        boolean byLength = in.is(index, "maxlen");
        if (!byLength && !in.is(index, "minid")) {
            return index;
        }
        if (hasThreshold()) {
            throw syntax("MAXLEN and MINID options at the same time are not compatible");
        }
        int at = index + 1;
        if (at + 1 < in.size() && (in.is(at, "~") || in.is(at, "="))) {
            approximate = in.is(at++, "~");
        }
        if (byLength) {
            maxLength = notNegative(in.integer(at), "MAXLEN");
        } else {
            minId = IdSyntax.exact(in.raw(at));
        }
        return at + 1;
    }

    /** Checks the combination of the parsed options. */
    void check(boolean needsThreshold) {
        if (limit > 0 && !hasThreshold()) {
            throw syntax("LIMIT cannot be used without specifying a trimming strategy");
        }
        if (needsThreshold && !hasThreshold()) {
            throw syntax("XTRIM must be called with a trimming strategy");
        }
        if (limit != ABSENT && !approximate) {
            throw syntax("LIMIT cannot be used without the special ~ option");
        }
    }

    /** Trims the stream in the command's first key, and returns the number of removed entries. */
    long apply(Invocation in, Stream stream) {
        if (!hasThreshold()) {
            return 0;
        }
        long excess = minId != null ? stream.countBefore(minId) : Math.max(0, stream.size() - maxLength);
        if (approximate && limit != 0) {
            excess = Math.min(excess, limit == ABSENT ? defaultLimit(in) : limit);
        }
        long removed = stream.trim(excess, approximate, minId);
        if (removed > 0) {
            in.event('t', "xtrim", in.key(1));
        }
        return removed;
    }

    /** Returns how many entries approximate trimming removes at most without a {@code LIMIT}: 100 full blocks. */
    private static long defaultLimit(Invocation in) {
        long blockEntries = in.keyspace().thresholds().streamBlockEntries();
        return 100 * (blockEntries == 0 ? 100 : Math.min(blockEntries, 10_000));
    }

    private boolean hasThreshold() {
        return maxLength != ABSENT || minId != null;
    }

    private static long notNegative(long value, String option) {
        if (value < 0) {
            throw new CommandException("ERR The " + option + " argument must be >= 0.");
        }
        return value;
    }

    private static CommandException syntax(String detail) {
        return new CommandException("ERR syntax error, " + detail);
    }
}
