package io.elastickv.cli.internal;

import io.elastickv.embedded.Durability;
import io.elastickv.embedded.StorageEngine;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** The picocli configuration that the tool and the demo share. */
public final class CommandLines {

    private static final Pattern CREDENTIALS = Pattern.compile("(?is)^[^:]*:.*@|password=|secret=");

    private CommandLines() {}

    /**
     * Configures a command line to print each error on one line and to accept enum values in a form such as
     * {@code off-heap} for {@code OFF_HEAP}.
     */
    public static CommandLine prepare(CommandLine line) {
        return line.registerConverter(Durability.class, choice(Durability.class))
                .registerConverter(Engine.class, choice(Engine.class))
                .registerConverter(StorageEngine.class, choice(StorageEngine.class))
                .registerConverter(PlacementCommands.Rebalancing.class, choice(PlacementCommands.Rebalancing.class))
                .registerConverter(UpgradeCommand.Action.class, choice(UpgradeCommand.Action.class))
                .setParameterExceptionHandler((e, arguments) -> {
                    CommandLine failed = e.getCommandLine();
                    failed.getErr()
                            .println(failed.getCommandSpec().qualifiedName() + ": " + firstLine(e) + " (try --help)");
                    return ExitCode.USAGE;
                });
    }

    /**
     * Returns the exception's message joined into a single line, or the exception's class name if there is no message.
     */
    public static String firstLine(Throwable e) {
        String message = e.getMessage();
        if (message == null || message.isBlank()) {
            return e.getClass().getSimpleName();
        }
        return oneLine(message);
    }

    /** Returns the message about a wrong command line on one line, without the arguments that may hold a password. */
    static String describe(ParameterException e, String[] arguments) {
        String message = String.valueOf(e.getMessage());
        for (int i = 0; i < arguments.length; i++) {
            if (CREDENTIALS.matcher(arguments[i]).find() || (i > 0 && arguments[i - 1].equals("--secret"))) {
                message = message.replace("'" + arguments[i] + "'", "(hidden, because it may contain a password)");
            }
        }
        return oneLine(message);
    }

    private static String oneLine(String message) {
        return message.strip().replaceAll("\\s*\\R\\s*", " ");
    }

    private static <E extends Enum<E>> ITypeConverter<E> choice(Class<E> type) {
        return text -> {
            String name = text.replace('-', '_').toUpperCase(Locale.ROOT);
            StringBuilder names = new StringBuilder();
            for (E value : type.getEnumConstants()) {
                if (value.name().equals(name)) {
                    return value;
                }
                names.append(names.isEmpty() ? "" : " or ")
                        .append(value.name().toLowerCase(Locale.ROOT).replace('_', '-'));
            }
            throw new TypeConversionException("'" + text + "' is not " + names);
        };
    }
}
