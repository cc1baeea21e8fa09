package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.CommandSpec;

/** Decides when the commands of one connection start. All methods run on the connection's event loop. */
interface Schedule {

    /** Adds a command that has arrived. The order is never {@link CommandSpec.Order#IMMEDIATE}. */
    void add(PendingCall call, CommandSpec.Order order);

    /** Starts one or more commands, or returns false if no command may start now. */
    boolean startNext();

    /** Reports that a started command has ended. The command has no reply if it has asked to run separately. */
    void ended(PendingCall call);
}
