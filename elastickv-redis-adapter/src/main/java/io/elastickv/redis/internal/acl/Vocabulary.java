package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The commands and categories that a rule may name. They are those of Redis, not only those served here: rules written
 * for Redis shall load, while a misspelt {@code -flushal} must not pass for a ban.
 */
public final class Vocabulary {

    /** In the order in which Redis lists them. */
    public static final List<String> CATEGORIES = Rules.words("keyspace read write set sortedset list hash string"
            + " bitmap hyperloglog geo stream pubsub admin fast slow blocking dangerous connection transaction"
            + " scripting");

    private Vocabulary() {}

    /** Whether there is such a command, or {@code command|subcommand}, in lower case. */
    static boolean isCommand(String name) {
        return Commands.NAMES.contains(name);
    }

    /** Read only when a rule names a command. */
    private static final class Commands {
        static final Set<String> NAMES = read();

        private static Set<String> read() {
            try (InputStream in = Vocabulary.class.getResourceAsStream("commands.txt")) {
                return new String(Objects.requireNonNull(in, "commands.txt").readAllBytes(), UTF_8)
                        .lines()
                        .filter(line -> !line.startsWith("#"))
                        .flatMap(line -> Rules.words(line).stream())
                        .collect(Collectors.toUnmodifiableSet());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
