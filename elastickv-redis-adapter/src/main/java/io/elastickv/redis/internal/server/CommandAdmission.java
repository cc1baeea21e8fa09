package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Permissions;
import io.elastickv.redis.internal.command.syntax.CommandException;

/**
 * Decides whether a client may run a command. Such checks belong here and not in {@link CommandPipeline}, because
 * {@link LeasedGets} answers commands without scheduling them.
 */
final class CommandAdmission {
    private CommandAdmission() {}

    /**
     * Checks a command against the client's permissions and subscriptions.
     *
     * @throws CommandException if the command is refused
     */
    static void check(ClientState client, CommandSpec spec, byte[][] arguments) {
        Permissions.check(client, spec, arguments);
        if (!client.subscriber().allows(spec.fullName())) {
            throw new CommandException("ERR Can't execute '" + spec.fullName() + "': only (P|S)SUBSCRIBE /"
                    + " (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
    }
}
