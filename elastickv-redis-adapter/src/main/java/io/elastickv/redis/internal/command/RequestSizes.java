package io.elastickv.redis.internal.command;

import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Refuses a request that fits into the heap when it arrives, but would exhaust the heap when it runs. */
public final class RequestSizes {
    /** A running command needs up to 512 bytes for each key. */
    private static final long MAX_KEYS = HeapLimits.FREE_BYTES / 512;

    /** The arguments of a transaction exist about five times before they are stored. */
    private static final long MAX_ARGUMENT_BYTES = Math.max(8 << 20, HeapLimits.FREE_BYTES / 16 * 3);

    private RequestSizes() {}

    /**
     * Checks the number of keys that a command names.
     *
     * @throws CommandException if the heap is too small for the keys
     */
    public static void checkKeys(int keys) {
        if (keys > MAX_KEYS) {
            throw new CommandException(tooLarge(MAX_KEYS + " keys"));
        }
    }

    /** Returns the error for a request whose arguments are too large for the heap, or null if they fit. */
    public static @Nullable Reply refusalOf(CommandTable table, LeaderRequest request, int keys) {
        List<LeaderRequest.Step> steps = request.steps();
        long bytes = 0;
        for (LeaderRequest.Step step : steps) {
            for (byte[] argument : step.arguments()) {
                // About half of the copies have an array for each argument, and the others have one array for all.
                bytes += (argument.length + HeapLimits.ofArray(argument.length)) / 2;
            }
        }
        if (bytes <= MAX_ARGUMENT_BYTES) {
            return null;
        }
        // A command on one string makes fewer copies, so every heap allows a string of the maximum length.
        boolean oneString = keys == 1
                && steps.size() == 1
                && table.resolve(steps.get(0).arguments()).group().equals("string");
        return oneString ? null : Reply.error(tooLarge(MAX_ARGUMENT_BYTES + " bytes of arguments"));
    }

    private static String tooLarge(String limit) {
        return "ERR request too large: this node's heap allows " + limit
                + ": not applied; split the request, or increase the heap (-Xmx)";
    }
}
