package io.elastickv.cli.internal;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * Replaces each program argument of the form {@code @FILE} by the words in that file. Picocli can do this too, but
 * would also replace keys and values that start with {@code @}.
 */
final class ProgramArguments {

    private ProgramArguments() {}

    /**
     * Returns the arguments with argument files expanded, up to the name of a command that takes keys, values or names.
     *
     * @throws IllegalArgumentException if an argument is damaged, or a file cannot be read
     */
    static String[] expand(CommandLine tool, String... arguments) {
        Deque<String> left = new ArrayDeque<>();
        for (String argument : arguments) {
            left.add(TerminalText.requireIntact(argument));
        }
        List<String> expanded = new ArrayList<>();
        Set<String> files = new HashSet<>();
        while (!left.isEmpty()) {
            String word = left.pop();
            if (word.startsWith("@") && new File(word.substring(1)).canRead()) {
                List<String> words = files.add(word) ? read(Path.of(word.substring(1))) : List.of();
                for (int i = words.size() - 1; i >= 0; i--) {
                    left.push(words.get(i));
                }
            } else {
                expanded.add(word.startsWith("@@") ? word.substring(1) : word);
                if (takesText(tool.getSubcommands().get(word))) {
                    break;
                }
            }
        }
        expanded.addAll(left);
        return expanded.toArray(new String[0]);
    }

    private static boolean takesText(@Nullable CommandLine command) {
        return command != null
                && command.getCommandSpec().args().stream()
                        .anyMatch(argument ->
                                !argument.inherited() && (argument.isPositional() || argument.type() == String.class));
    }

    private static List<String> read(Path file) {
        List<String> words = new ArrayList<>();
        try (InputStream in = Files.newInputStream(file)) {
            InputLines lines = new InputLines(in, TerminalText.charset());
            for (String line = lines.next(); line != null; line = lines.next()) {
                if (!line.stripLeading().startsWith("#")) {
                    // A comment may follow the arguments, unless quotation marks could make the # part of a value.
                    words.addAll(Words.of(line.replaceFirst("^([^\"']*?)\\s#.*", "$1")));
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the argument file " + file + " cannot be read: " + CommandLines.firstLine(e), e);
        }
        return words;
    }
}
