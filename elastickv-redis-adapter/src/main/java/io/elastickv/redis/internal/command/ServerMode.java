package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.command.syntax.CommandException;

/** How an adapter presents itself to clients. The public enum {@code RedisAdapter.Mode} describes the modes. */
public enum ServerMode {
    STANDALONE,
    CLUSTER,
    HYBRID;

    /** Answers the commands that exist only in Redis Cluster while the adapter is in standalone mode. */
    public static final Handler NO_CLUSTER =
            call -> call.fail(new CommandException("ERR This instance has cluster support disabled"));

    /** Returns the name of the mode in the replies of {@code INFO} and {@code HELLO}. */
    public String redisName() {
        return this == STANDALONE ? "standalone" : "cluster";
    }
}
