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
 * The names of the commands and categories that an ACL rule may use. The list covers all Redis commands, including
 * those that the adapter does not implement, so that rules written for Redis load unchanged. Any other name is
 * rejected. Otherwise, a typo such as {@code -flushal} would go unnoticed and leave {@code FLUSHALL} allowed.
 */
public final class Vocabulary {

    /** The ACL categories, in the order in which Redis lists them. */
    public static final List<String> CATEGORIES = AclRules.words("keyspace read write set sortedset list hash string"
            + " bitmap hyperloglog geo stream pubsub admin fast slow blocking dangerous connection transaction"
            + " scripting");

    private Vocabulary() {}

    /**
     * Returns whether Redis has a command with the given lower-case name. A subcommand is written as
     * {@code command|subcommand}.
     */
    static boolean isCommand(String name) {
        return Commands.NAMES.contains(name);
    }

    /** Holds the command names, which are loaded only when a rule first names a command. */
    private static final class Commands {
        static final Set<String> NAMES = read();

        private static Set<String> read() {
            try (InputStream in = Vocabulary.class.getResourceAsStream("commands.txt")) {
                return new String(Objects.requireNonNull(in, "commands.txt").readAllBytes(), UTF_8)
                        .lines()
                        .filter(line -> !line.startsWith("#"))
                        .flatMap(line -> AclRules.words(line).stream())
                        .collect(Collectors.toUnmodifiableSet());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
