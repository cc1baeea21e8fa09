package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The commands in {@code redis-replies.txt}, with the replies that a real Redis server sent. */
final class RecordedReplies {

    /** A sequence of commands that starts with an empty store. */
    record Block(String name, List<Exchange> exchanges) {

        /** Sends the commands, and checks that the replies are the recorded ones. */
        void replay(RawClient client) throws IOException {
            long startNanos = System.nanoTime();
            for (Exchange exchange : exchanges) {
                String actual = client.inline(exchange.command());
                // Redis rounds a time to live to the nearest second.
                long elapsedSeconds = Math.round((System.nanoTime() - startNanos) / 1e9);
                assertThat(exchange.comparable(actual, elapsedSeconds))
                        .as("%s: %s", name, exchange.command())
                        .isEqualTo(exchange.reply());
            }
        }
    }

    /** A command and its expected reply in normalized form. */
    record Exchange(char mode, String command, String reply) {

        /** Normalizes a reply by removing the parts that may legitimately differ. */
        String comparable(String actual, long elapsedSeconds) {
            return switch (mode) {
                case '!' -> actual.replaceAll("\\d+", "9");
                case '^' -> {
                    String[] lines = actual.split("\r\n", -1);
                    Arrays.sort(lines);
                    yield String.join("\n", lines);
                }
                case '~' -> withRecordedTimes(actual, elapsedSeconds);
                default -> actual;
            };
        }

        /**
         * Makes the times to live in an actual reply comparable with the recorded reply. A time to live may be lower
         * than recorded because time has passed during the test. If the difference is at most {@code elapsedSeconds},
         * this method substitutes the recorded value.
         */
        private String withRecordedTimes(String actual, long elapsedSeconds) {
            String[] recorded = reply.split("\r\n", -1);
            String[] lines = actual.split("\r\n", -1);
            for (int i = 0; i < Math.min(lines.length, recorded.length); i++) {
                if (recorded[i].matches(":\\d{2,4}") && lines[i].matches(":\\d{1,4}")) {
                    long decrease = Long.parseLong(recorded[i].substring(1)) - Long.parseLong(lines[i].substring(1));
                    if (decrease > 0 && decrease <= elapsedSeconds) {
                        lines[i] = recorded[i];
                    }
                }
            }
            return String.join("\r\n", lines);
        }
    }

    private RecordedReplies() {}

    static List<Block> blocks() throws IOException {
        List<Block> blocks = new ArrayList<>();
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(
                Objects.requireNonNull(RecordedReplies.class.getResourceAsStream("/redis-replies.txt")), UTF_8))) {
            String command = "";
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                if (line.startsWith("-- ")) {
                    blocks.add(new Block(line.substring(3), new ArrayList<>()));
                } else if (line.startsWith("< ")) {
                    blocks.get(blocks.size() - 1)
                            .exchanges()
                            .add(new Exchange(command.charAt(0), command.substring(2), unescape(line.substring(2))));
                } else if (!line.startsWith("#")) {
                    command = line;
                }
            }
        }
        return blocks;
    }

    private static String unescape(String text) {
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c != '\\') {
                out.append(c);
                continue;
            }
            char escape = text.charAt(++i);
            switch (escape) {
                case 'r' -> out.append('\r');
                case 'n' -> out.append('\n');
                case 'x' -> {
                    out.append((char) Integer.parseInt(text.substring(i + 1, i + 3), 16));
                    i += 2;
                }
                default -> out.append(escape);
            }
        }
        return out.toString();
    }
}
