package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;

/** Creates the errors that several stream commands share. Clients match on the texts, which are those of Redis. */
final class StreamErrors {

    private static final int QUOTED_BYTES = 1024;
    private static final int QUOTED_SUBCOMMAND_BYTES = 128;

    private StreamErrors() {}

    static CommandException noKey() {
        return new CommandException("ERR no such key");
    }

    static CommandException noKeyOrGroup(byte[] key, byte[] group, String suffix) {
        return new CommandException(
                "NOGROUP No such key " + quote(key) + " or consumer group " + quote(group) + suffix);
    }

    static CommandException noGroup(byte[] key, byte[] group) {
        return new CommandException("NOGROUP No such consumer group " + quote(group) + " for key name " + quote(key));
    }

    static CommandException subcommandSyntax(Invocation in, String command) {
        return new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                + CommandTable.quoted(in.raw(1), QUOTED_SUBCOMMAND_BYTES) + "'. Try " + command + " HELP.");
    }

    static String quote(byte[] argument) {
        return "'" + CommandTable.quoted(argument, QUOTED_BYTES) + "'";
    }
}
