package io.elastickv.redis.internal.command.syntax;

/** Fails a command with an error reply. The message is the complete error line, including the error code. */
public final class CommandException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception that sends {@code line} to the client. */
    public CommandException(String line) {
        super(line, null, false, false);
    }

    /** Returns the error for an unknown or misplaced option. */
    public static CommandException syntax() {
        return new CommandException("ERR syntax error");
    }

    /** Returns the error for a wrong number of arguments. */
    public static CommandException arity(String fullName) {
        return new CommandException("ERR wrong number of arguments for '" + fullName + "' command");
    }

    /** Returns the error for an expiry time that is out of range. */
    public static CommandException invalidExpireTime(String command) {
        return new CommandException("ERR invalid expire time in '" + command + "' command");
    }
}
