package io.elastickv.redis;

import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Sends the same seeded random commands to a real Redis server and to the adapter of {@link SharedNode}, and compares
 * the replies. The test is skipped if no Redis server is installed. The system property {@code elastickv.seed} selects
 * another seed, and {@code elastickv.commands} another number of commands.
 */
public final class Differential {

    private static final Path SERVER = Path.of("/usr/bin/redis-server");
    private static final int SHOWN_COMMANDS = 15;

    /** Produces the commands of one comparison. */
    @FunctionalInterface
    public interface Generator {
        /** Returns the next command and its arguments. */
        String[] next(Random random);

        /** Returns the form of a reply that must be equal for both servers. */
        default String normalize(String[] command, String reply) {
            return reply;
        }
    }

    private Differential() {}

    /**
     * Returns a generator that picks one of the templates, such as {@code "HSET K F V"}, and replaces each word that is
     * a key of {@code placeholders} with one of the key's values.
     *
     * @param unordered the names of the commands whose replies may list their elements in any order
     */
    public static Generator templates(
            List<String> templates, Map<String, List<String>> placeholders, Set<String> unordered) {
        return new Generator() {
            @Override
            public String[] next(Random random) {
                return fill(templates.get(random.nextInt(templates.size())), placeholders, random);
            }

            @Override
            public String normalize(String[] command, String reply) {
                return unordered.contains(command[0]) ? sorted(reply) : reply;
            }
        };
    }

    /** Splits a template into words, and replaces each placeholder with one of its values. */
    public static String[] fill(String template, Map<String, List<String>> placeholders, Random random) {
        String[] words = template.split(" ");
        for (int i = 1; i < words.length; i++) {
            List<String> choices = placeholders.get(words[i]);
            if (choices != null) {
                words[i] = choices.get(random.nextInt(choices.size()));
            }
        }
        return words;
    }

    /** Returns the lines of a reply in alphabetical order. */
    public static String sorted(String reply) {
        String[] lines = reply.split("\r\n", -1);
        Arrays.sort(lines);
        return String.join("\n", lines);
    }

    /** Compares the replies to {@code commands} commands. The first half uses RESP2, and the second half RESP3. */
    public static void compare(int commands, Generator generator) throws Exception {
        assumeTrue(Files.isExecutable(SERVER), "no redis-server installed");
        long seed = Long.getLong("elastickv.seed", 41);
        int total = Integer.getInteger("elastickv.commands", commands);
        Random random = new Random(seed);
        int port = FreePorts.choose();
        Process redis = new ProcessBuilder(SERVER.toString(), "--port", "" + port, "--save", "", "--bind", "127.0.0.1")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectErrorStream(true)
                .start();
        try (RawClient expected = await().atMost(SharedNode.TIMEOUT)
                        .ignoreException(ConnectException.class)
                        .until(() -> new RawClient(port), client -> true);
                RawClient actual = SharedNode.connectAndFlush()) {
            Deque<String> last = new ArrayDeque<>();
            for (int i = 0; i < total; i++) {
                if (i == total / 2) {
                    switchToResp3(expected);
                    switchToResp3(actual);
                }
                String[] command = generator.next(random);
                last.add(String.join(" ", command));
                if (last.size() > SHOWN_COMMANDS) {
                    last.remove();
                }
                String want = expected.command(command);
                String got = actual.command(command);
                if (!generator.normalize(command, want).equals(generator.normalize(command, got))) {
                    fail("seed %d, command %d: %s%nredis   %s%nadapter %s", seed, i, last, want, got);
                }
            }
        } finally {
            redis.destroy();
            redis.waitFor();
        }
    }

    private static void switchToResp3(RawClient client) throws IOException {
        client.command("DISCARD"); // HELLO is not allowed in a transaction.
        client.command("HELLO", "3");
    }
}
