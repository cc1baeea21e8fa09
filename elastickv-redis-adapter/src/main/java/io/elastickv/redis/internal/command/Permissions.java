package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.Access;
import io.elastickv.redis.internal.acl.User;
import org.jspecify.annotations.Nullable;

/** Holds commands against the rules of a user; the refusals are in the words of Redis 7.0. */
public final class Permissions {

    private Permissions() {}

    /**
     * Lets a command pass that the client may send.
     *
     * @throws CommandException with {@code NOAUTH} or {@code NOPERM} otherwise
     */
    public static void check(ClientState client, CommandSpec spec, byte[][] arguments) {
        User user = client.user();
        if (user == null) {
            if (!spec.withoutPassword()) {
                throw new CommandException("NOAUTH Authentication required.");
            }
        } else if (!user.unrestricted()) {
            if (!mayRun(user, spec)) {
                throw new CommandException(
                        "NOPERM this user has no permissions to run the '" + spec.fullName() + "' command");
            }
            if (forbiddenKey(user, spec, arguments) != null) {
                throw new CommandException(
                        "NOPERM this user has no permissions to access one of the keys used as arguments");
            }
        }
    }

    /** What needs no password needs no permission, or a client could not become another user. */
    static boolean mayRun(User user, CommandSpec spec) {
        return user.mayRun(spec.fullName(), () -> CommandDescriptions.categories(spec)) || spec.withoutPassword();
    }

    /** The first key that the user may not use in this way; null if there is none. */
    static byte @Nullable [] forbiddenKey(User user, CommandSpec spec, byte[][] arguments) {
        for (CommandSpec.Keys part : spec.keys()) {
            String flags = part.flagsFor(arguments);
            Access needed = Access.of(
                    flags.contains("access"),
                    flags.contains("update") || flags.contains("insert") || flags.contains("delete"));
            int last = Math.min(part.lastIndex(arguments.length), arguments.length - 1);
            for (int i = part.first(); i <= last; i += part.step()) {
                if (!user.mayAccess(arguments[i], needed)) {
                    return arguments[i];
                }
            }
        }
        return null;
    }
}
