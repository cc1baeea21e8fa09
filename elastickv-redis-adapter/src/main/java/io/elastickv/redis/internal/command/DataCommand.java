package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;

/**
 * A Redis command that reads and changes keys. The same code serves a single command, {@code MULTI} and scripts (ADR
 * 0059).
 *
 * <p>A data command normally runs on the node that leads its first key, inside a transaction of the store. The command
 * may run several times for one request, so it must have no effect other than through its {@link Invocation}. The
 * command must not depend on a connection, and must keep working after the adapter that defined it has been closed.
 */
@FunctionalInterface
public interface DataCommand {

    /**
     * Runs the command and returns its reply. The changes of the command are kept even if the returned reply is an
     * error. The command must let all exceptions of the store propagate.
     *
     * @throws CommandException to discard all changes of this command and to reply with an error
     */
    Reply run(Invocation in);
}
