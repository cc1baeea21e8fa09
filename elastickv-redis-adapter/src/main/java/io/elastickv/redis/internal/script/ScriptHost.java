package io.elastickv.redis.internal.script;

import io.elastickv.redis.internal.resp.Reply;

/** Everything that one run of a script can reach outside of the interpreter. */
public interface ScriptHost {

    /** Returns the script's SHA-1 digest. */
    String sha();

    /** Runs a command. A refused or failed command results in an error reply, and a store failure in an exception. */
    Reply call(byte[][] command, boolean resp3);

    /**
     * Returns whether the ACL rules of the script's user allow a command.
     *
     * @throws CommandException if the command does not exist or has the wrong number of arguments
     */
    boolean mayRun(byte[][] command);

    /** Returns the approximate memory, in bytes, of the writes that the script has made so far. */
    long heldBytes();

    /** Returns the seed for the script's random numbers. */
    int randomSeed();
}
