package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Maps command names to their specifications. The table is filled once and can then be read from any thread. */
public final class CommandTable {

    private static final int QUOTED_BYTES = 128;

    private final Map<String, CommandSpec> commands = new LinkedHashMap<>();
    private final Map<String, String> refused = new HashMap<>();
    private Handler blockingHandler = Call::runAtLeader;
    private final Hints hints = new Hints();
    private @Nullable Messaging messaging;
    private KeyEviction eviction = KeyEviction.UNAVAILABLE;

    /** Adds a command and returns its specification, which the caller fills in. */
    public CommandSpec add(String name, int arity) {
        CommandSpec spec = new CommandSpec(this, name, arity, null);
        if (commands.put(name, spec) != null) {
            throw new IllegalStateException("command " + name + ": defined twice");
        }
        return spec;
    }

    /** Defines a command that only groups subcommands. */
    public CommandSpec container(String name, String group, String since, String summary) {
        return add(name, -2)
                .group(group)
                .since(since)
                .complexity("Depends on subcommand.")
                .doc(summary, "");
    }

    /**
     * Registers an error reply that explains why the named commands are unsupported. The names have the format of
     * {@link CommandSpec#fullName()}.
     */
    public void refuse(String error, String... names) {
        for (String name : names) {
            refused.put(name, error);
        }
    }

    /** Sets the handler for the data commands that have the flag {@code blocking}. */
    public void blockingHandler(Handler handler) {
        blockingHandler = handler;
    }

    Handler blockingHandler() {
        return blockingHandler;
    }

    /** Sets the object that delivers the messages and keyspace notifications of data commands. */
    public void messaging(Messaging value) {
        messaging = value;
    }

    public @Nullable Messaging messaging() {
        return messaging;
    }

    public void eviction(KeyEviction value) {
        eviction = value;
    }

    public KeyEviction eviction() {
        return eviction;
    }

    /** Returns the tuning parameters that {@code CONFIG SET} changes. */
    public Hints hints() {
        return hints;
    }

    /** Returns all commands in the order in which they were defined. */
    public Collection<CommandSpec> commands() {
        return commands.values();
    }

    /** Returns all commands, each followed by its subcommands. */
    public Stream<CommandSpec> withSubcommands() {
        return commands().stream().flatMap(spec -> Stream.concat(Stream.of(spec), spec.subcommands().stream()));
    }

    public @Nullable CommandSpec byName(String lowerName) {
        return commands.get(lowerName);
    }

    /** Returns the command or subcommand that a request names, or null if there is none. */
    public @Nullable CommandSpec find(byte[][] arguments) {
        CommandSpec spec = commands.get(Ascii.lower(arguments[0]));
        if (spec != null && spec.isContainer() && arguments.length > 1) {
            return spec.subcommand(Ascii.lower(arguments[1]));
        }
        return spec;
    }

    /**
     * Returns the command that a request names, after checking the name and the number of arguments. Redis also
     * performs these two checks first.
     *
     * @throws CommandException if the command does not exist or the number of arguments is wrong
     */
    public CommandSpec resolve(byte[][] arguments) {
        CommandSpec spec = find(arguments);
        if (spec == null) {
            throw new CommandException(unknown(arguments));
        }
        if (!spec.accepts(arguments.length)) {
            throw CommandException.arity(spec.fullName());
        }
        return spec;
    }

    /** Returns the error that explains why a command is unsupported, or null. The command must not be in the table. */
    public @Nullable String refusal(byte[][] arguments) {
        String name = Ascii.lower(arguments[0]);
        return refused.get(commands.containsKey(name) ? name + "|" + Ascii.lower(arguments[1]) : name);
    }

    private String unknown(byte[][] arguments) {
        CommandSpec container = commands.get(Ascii.lower(arguments[0]));
        String reason = refusal(arguments);
        if (reason != null) {
            return reason;
        }
        if (container != null) {
            return "ERR unknown subcommand '" + quoted(arguments[1], QUOTED_BYTES) + "'. Try "
                    + container.name().toUpperCase(Locale.ROOT) + " HELP.";
        }
        StringBuilder line = new StringBuilder("ERR unknown command '")
                .append(quoted(arguments[0], QUOTED_BYTES))
                .append("', with args beginning with: ");
        int length = 0;
        for (int i = 1; i < arguments.length && length < QUOTED_BYTES; i++) {
            String argument = "'" + quoted(arguments[i], QUOTED_BYTES - length) + "' ";
            length += argument.length();
            line.append(argument);
        }
        return line.toString();
    }

    /** Converts bytes to text like printf's {@code %.*s}, stopping after {@code limit} bytes or at the first NUL. */
    public static String quoted(byte[] bytes, int limit) {
        int end = 0;
        while (end < bytes.length && end < limit && bytes[end] != 0) {
            end++;
        }
        return new String(bytes, 0, end, ISO_8859_1);
    }
}
