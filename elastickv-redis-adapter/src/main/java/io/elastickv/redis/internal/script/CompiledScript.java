package io.elastickv.redis.internal.script;

import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/** A script that can run any number of times, also concurrently. */
public interface CompiledScript {

    /** Returns the approximate memory, in bytes, of the compiled code. */
    long weight();

    /**
     * Runs the script on the calling thread. An error in the script results in an error reply. An exception from
     * {@link ScriptHost#call} ends the run and is thrown unchanged.
     *
     * @throws CommandException if the run exceeds a limit, in which case the caller discards the script's writes
     */
    Reply run(ScriptHost host, List<byte[]> keys, List<byte[]> arguments, ScriptLimits limits);
}
