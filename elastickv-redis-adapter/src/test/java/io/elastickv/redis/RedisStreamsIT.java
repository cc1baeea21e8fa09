package io.elastickv.redis;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the commands for streams, mostly by comparing their replies with those of a real Redis. */
@ExtendWith(SharedNode.class)
class RedisStreamsIT {

    private static final String MAX = Long.toUnsignedString(-1);

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }

    /**
     * Generates stream commands. In a template, NEW is an ID that is greater than all earlier ones, and ID is usually
     * one of the last {@code window} IDs.
     */
    private static final class Streams implements Differential.Generator {

        private final List<String> templates;
        private final Map<String, List<String>> placeholders;
        private final int window;
        private int millis;

        Streams(String templates, Map<String, List<String>> placeholders, int window) {
            this.templates = List.of(templates.strip().split("\\s*[,\n]\\s*"));
            this.placeholders = placeholders;
            this.window = window;
        }

        @Override
        public String[] next(Random random) {
            String[] command = Differential.fill(templates.get(random.nextInt(templates.size())), placeholders, random);
            for (int i = 1; i < command.length; i++) {
                command[i] = switch (command[i]) {
                    case "NEW" -> ++millis + (random.nextBoolean() ? "-*" : "");
                    case "ID" -> "" + Math.max(0, millis - random.nextInt(window));
                    case "(ID" -> "(" + Math.max(0, millis - random.nextInt(window));
                    case "SAME" -> millis + "-*";
                    default -> command[i];
                };
            }
            return command;
        }

        /** Hides times, and the number of nodes in the radix tree that Redis uses. */
        @Override
        public String normalize(String[] command, String reply) {
            return switch (command[0]) {
                case "XPENDING" -> reply.replaceAll(":\\d+(\r\n:\\d+\r\n)", ":idle$1");
                case "XINFO" ->
                    reply.replaceAll("(idle|radix-tree-nodes)\r\n:\\d+", "$1").replaceAll(":\\d{13}", ":time");
                default -> reply;
            };
        }
    }

    @Test
    void streamCommandsAnswerLikeRedis() throws Exception {
        String templates = """
                XADD K NEW f V, XADD K NEW f V, XADD K NEW f V g V, XADD K NEW f V, XADD K SAME f V, XADD K I f V
                XADD K NOMKSTREAM MAXLEN 8 NEW f V, XADD K O N O N NEW f V, XADD K NEW f V g, XTRIM K O N, XLEN K
                XTRIM K MINID = ID, XTRIM K MAXLEN ~ N LIMIT N, XDEL K I I, XRANGE K B B, XRANGE K - + COUNT N
                XREVRANGE K B B, XREVRANGE K + B COUNT N, XREAD COUNT N STREAMS K K I I, XREAD STREAMS K R
                XREAD STREAMS K K I, XREAD NOACK STREAMS K 0, XREAD BLOCK x STREAMS K 0, XREAD COUNT 1 COUNT 1
                XSETID K NEW, XSETID K ID ENTRIESADDED N MAXDELETEDID I, XGROUP CREATE K G R, XGROUP CREATE K G 0
                XGROUP CREATE K G R MKSTREAM ENTRIESREAD N, XGROUP SETID K G R, XGROUP SETID K G B ENTRIESREAD N
                XGROUP SETID K G 0 x, XGROUP DESTROY K h, XGROUP CREATECONSUMER K G C, XGROUP DELCONSUMER K G C
                XREADGROUP GROUP G C COUNT N STREAMS K >, XREADGROUP GROUP G C STREAMS K K > R
                XREADGROUP GROUP G C COUNT 2 STREAMS K >, XREADGROUP GROUP G C COUNT 1 NOACK STREAMS K >
                XREADGROUP GROUP G C COUNT N STREAMS K 0, XACK K G I I, XPENDING K G, XPENDING K G B B N
                XPENDING K G - + 10 C, XPENDING K G IDLE T - + 10, XPENDING K G - +, XCLAIM K G C T I I I
                XCLAIM K G C T ID ID FORCE JUSTID, XCLAIM K G C 0 ID ID IDLE 9000000 RETRYCOUNT N LASTID I
                XAUTOCLAIM K G C T B, XAUTOCLAIM K G C T - COUNT N JUSTID, XINFO STREAM K, XINFO STREAM K FULL
                XINFO STREAM K FULL COUNT N, XINFO STREAM K x, XINFO GROUPS K, XINFO CONSUMERS K G, SET c 1, DEL D
                """;
        Map<String, List<String>> placeholders = Map.ofEntries(
                entry("K", words("a a a a a a b b c")),
                entry("D", words("b c")),
                entry("G", words("g g g h")),
                entry("C", words("ann bob cy")),
                entry("V", List.of("", "1", "v".repeat(200))),
                entry("N", words("0 1 2 3 20 20 -1 -2 x")),
                entry("O", words("MAXLEN MINID LIMIT")),
                entry("T", words("0 0 0 -1 5000000 x")),
                entry("I", words("ID ID ID ID ID ID ID ID 0 0-* 1-x - 1-" + MAX)),
                entry("B", words("- - + + ID ID (ID (0-0 (- x (" + MAX + "-" + MAX)),
                entry("R", words("$ > 0 ID ID")));
        Differential.compare(2000, new Streams(templates, placeholders, 12));
    }

    @Test
    void approximateTrimmingKeepsTheSameEntriesAsRedis() throws Exception {
        String templates = "XADD s NEW f V, ".repeat(60) + """
                XADD s NEW g V h V, XADD s MAXLEN ~ 400 SAME f V, XDEL s ID ID ID, XINFO STREAM s, XTRIM s W ~ T LIMIT L
                """;
        Map<String, List<String>> placeholders = Map.of(
                "V", List.of("1", "-70000", "short", "5000000000", "v".repeat(70), "v".repeat(130)),
                "W", words("MAXLEN MINID"),
                "T", words("ID 150 300"),
                "L", words("0 30 100 1000"));
        Differential.compare(1200, new Streams(templates, placeholders, 300));
    }

    @Test
    void aStreamWithManyPagesKeepsItsGroupsApart() throws IOException {
        int entries = 3000;
        try (RawClient client = SharedNode.connectAndFlush()) {
            StringBuilder commands = new StringBuilder("MULTI\r\n");
            for (int i = 1; i <= entries; i++) {
                commands.append("XADD s ").append(i).append(" field value\r\n");
            }
            client.send(commands + "EXEC\r\n");
            for (int i = 0; i < entries + 2; i++) {
                assertThat(client.reply()).doesNotStartWith("-");
            }
            for (String group : words("g h i")) {
                client.inline("XGROUP CREATE s " + group + " 0");
                client.inline("XREADGROUP GROUP " + group + " ann COUNT 1000 STREAMS s >");
                client.inline("XREADGROUP GROUP " + group + " bob STREAMS s >");
            }
            assertThat(client.inline("XGROUP DESTROY s h")).isEqualTo(":1\r\n");
            assertThat(client.inline("XAUTOCLAIM s g cy 0 901 COUNT 200 JUSTID"))
                    .startsWith("*3\r\n$6\r\n1101-0\r\n");
            assertThat(client.inline("XGROUP DELCONSUMER s g bob")).isEqualTo(":1900\r\n");
            assertThat(client.inline("XACK s g 1 1000 2000")).isEqualTo(":2\r\n");
            assertThat(values(client.inline("XPENDING s g"))).isEqualTo(":1098 2-0 1100-0 ann 899 cy 199");
            assertThat(values(client.inline("XPENDING s i"))).isEqualTo(":3000 1-0 3000-0 ann 1000 bob 2000");
            assertThat(client.inline("XTRIM s MAXLEN ~ 450")).isEqualTo(":2500\r\n");
            assertThat(values(client.inline("XRANGE s - + COUNT 1"))).isEqualTo("2501-0 field value");
            assertThat(values(client.inline("XREVRANGE s (2800-0 - COUNT 1"))).isEqualTo("2799-0 field value");
        }
    }

    @Test
    void generatedIdsIncreaseEvenIfTheLastIdIsInTheFuture() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            assertThat(values(client.inline("XADD s * f v"))).matches("\\d{13}-0");
            client.inline("XADD s 99999999999999-" + MAX + " f v");
            assertThat(client.inline("XADD s 99999999999999-* f v")).contains("equal or smaller");
            assertThat(values(client.inline("XADD s * f v"))).isEqualTo("100000000000000-0");
            client.inline("XADD s " + MAX + "-" + MAX + " f v");
            assertThat(client.inline("XADD s * f v")).contains("exhausted");
        }
    }

    @Test
    void blockedReadersReceiveANewEntryOrLearnThatTheirGroupIsGone() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush();
                RawClient reader = SharedNode.connect();
                RawClient consumer = SharedNode.connect()) {
            client.inline("XADD s 1 f old");
            client.inline("XGROUP CREATE s g $");
            reader.send("XREAD BLOCK 0 STREAMS other s $ $\r\n");
            consumer.send("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >\r\n");
            awaitBlocked(client, 2);
            client.inline("XADD s 2 f new");
            assertThat(values(reader.reply())).isEqualTo("s 2-0 f new");
            assertThat(values(consumer.reply())).isEqualTo("s 2-0 f new");
            for (String removal : List.of("XGROUP DESTROY s g", "DEL s")) {
                client.inline("XGROUP CREATE s g $");
                awaitBlocked(client, 0);
                consumer.send("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >\r\n");
                awaitBlocked(client, 1);
                client.inline(removal);
                assertThat(consumer.reply()).startsWith(removal.startsWith("DEL") ? "-UNBLOCKED" : "-NOGROUP the");
            }
        }
    }

    private static void awaitBlocked(RawClient client, int count) {
        await().atMost(SharedNode.TIMEOUT)
                .until(() -> client.inline("INFO clients").contains("blocked_clients:" + count + "\r\n"));
    }

    /** Returns the values of a reply, separated by spaces and without the lengths. */
    private static String values(String reply) {
        return reply.replaceAll("[*$]\\d+\r\n", "").replace("\r\n", " ").strip();
    }
}
