package io.elastickv.redis.internal.script;

import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.time.Duration;

/**
 * The limits of one run of a script.
 *
 * @param time the maximum duration, including the commands that the script calls
 * @param memoryBytes the maximum size of the data that the script holds at any time
 */
public record ScriptLimits(Duration time, long memoryBytes) {

    /** Returns the error for a run that has reached the time limit. */
    public CommandException timeExceeded() {
        return new CommandException("ERR script exceeded the time limit of " + time.toMillis()
                + " ms: not applied; do less work per script, or raise scriptTimeLimit");
    }

    /** Returns the default memory limit: an eighth of the heap, but at most 64 MiB. */
    public static long defaultMemoryBytes() {
        return Math.min(64L << 20, HeapBudget.HEAP_BYTES / 8);
    }

    /**
     * Returns the default time limit, which leaves more than half of the command timeout for queueing and committing.
     */
    public static Duration defaultTime(Duration commandTimeout) {
        return commandTimeout.dividedBy(5).multipliedBy(2);
    }
}
