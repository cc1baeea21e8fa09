package io.elastickv.cli.internal;

import java.util.Arrays;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The {@code --json} option, which every command accepts before or after its name. */
public final class JsonOption {

    private static final String NAME = "--json";

    @Option(
            names = NAME,
            scope = ScopeType.INHERIT,
            description = "Prints each result or error as one line of JSON to standard output.")
    private boolean json;

    public boolean isSet() {
        return json;
    }

    /**
     * Returns whether {@code --json} occurs in the raw arguments. This method is for command lines that could not be
     * parsed.
     */
    public static boolean isAmong(String[] arguments) {
        return Arrays.stream(arguments)
                .takeWhile(argument -> !argument.equals("--"))
                .anyMatch(NAME::equals);
    }
}
