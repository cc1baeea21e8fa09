package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.Access;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import org.jspecify.annotations.Nullable;

/** Checks commands against a user's ACL rules. The error replies use the wording of Redis 7.0. */
public final class Permissions {

    private Permissions() {}

    /**
     * Checks that the client may run the command with these arguments.
     *
     * @throws CommandException with {@code NOAUTH} or {@code NOPERM} if the command is not allowed
     */
    public static void check(ClientState client, CommandSpec spec, byte[][] arguments) {
        User user = client.user();
        if (user == null) {
            if (!spec.withoutPassword()) {
                throw new CommandException("NOAUTH Authentication required.");
            }
        } else if (!user.unrestricted() || !user.allChannels()) {
            if (!mayRun(user, spec)) {
                throw new CommandException(
                        "NOPERM this user has no permissions to run the '" + spec.fullName() + "' command");
            }
            if (forbiddenKey(user, spec, arguments) != null) {
                throw new CommandException(
                        "NOPERM this user has no permissions to access one of the keys used as arguments");
            }
            if (forbiddenChannel(user, spec, arguments) != null) {
                throw new CommandException(
                        "NOPERM this user has no permissions to access one of the channels used as arguments");
            }
        }
    }

    /** Returns the end of the error message if a script of the user may not run the command, and otherwise null. */
    static @Nullable String deniedInScript(User user, CommandSpec spec, byte[][] arguments) {
        if (!mayRun(user, spec)) {
            return "can't run this command or subcommand";
        }
        if (forbiddenKey(user, spec, arguments) != null) {
            return "can't access at least one of the keys mentioned in the command arguments";
        }
        if (forbiddenChannel(user, spec, arguments) != null) {
            return "can't publish to the channel mentioned in the command";
        }
        return null;
    }

    /**
     * Returns the rules that restrict a user's scripts, or an empty string if the user is unrestricted. The rules
     * travel with each script, because users are configured per node. They contain no passwords.
     *
     * @param user the user, or null if the client has logged out since it sent the script
     */
    static String rulesForScripts(@Nullable User user) {
        if (user == null) {
            return "-@all";
        }
        return user.unrestricted() && user.allChannels()
                ? ""
                : user.keyRules() + " " + user.channelRules() + " " + user.commandRules();
    }

    /**
     * Returns whether the user may run the command. Commands that need no authentication are always allowed, because a
     * client could otherwise not switch to another user.
     */
    public static boolean mayRun(User user, CommandSpec spec) {
        return user.mayRun(spec.fullName(), () -> CommandDescriptions.categories(spec)) || spec.withoutPassword();
    }

    /** Returns the first channel or pattern that the user may not use, or null. Unsubscribing is always allowed. */
    public static byte @Nullable [] forbiddenChannel(User user, CommandSpec spec, byte[][] arguments) {
        int last = switch (spec.name()) {
            case "publish", "spublish" -> 1;
            case "subscribe", "psubscribe", "ssubscribe" -> arguments.length - 1;
            default -> 0;
        };
        for (int i = 1; i <= last; i++) {
            if (!user.mayUseChannel(arguments[i], spec.name().equals("psubscribe"))) {
                return arguments[i];
            }
        }
        return null;
    }

    /** Returns the first key that the user may not access as the command requires, or null if all keys are allowed. */
    public static byte @Nullable [] forbiddenKey(User user, CommandSpec spec, byte[][] arguments) {
        for (KeySpec part : spec.keys()) {
            if (part.notKeys()) {
                continue;
            }
            String flags = part.flagsFor(arguments);
            Access needed = Access.of(
                    flags.contains("access"),
                    flags.contains("update") || flags.contains("insert") || flags.contains("delete"));
            for (int i : part.indexes(arguments)) {
                if (!user.mayAccess(arguments[i], needed)) {
                    return arguments[i];
                }
            }
        }
        return null;
    }
}
