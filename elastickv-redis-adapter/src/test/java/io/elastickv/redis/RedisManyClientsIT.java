package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that clients cannot exhaust a heap of 128 MB together. The data is off the heap, so each read is a copy. */
@Timeout(300)
@Tag("ci")
class RedisManyClientsIT {
    private static final String MEGABYTE = "x".repeat(1 << 20);
    private static final int VALUES = 70;

    private static Process server;
    private static int port;

    @BeforeAll
    static void startServer() throws IOException {
        server = RedisOnSmallHeapIT.startServer(StorageEngine.OFF_HEAP, "G1GC");
        port = RedisOnSmallHeapIT.awaitPort(server);
        try (RawClient client = new RawClient(port)) {
            for (int i = 0; i < VALUES; i++) {
                assertThat(client.command("SET", "value" + i, MEGABYTE)).isEqualTo("+OK\r\n");
            }
        }
    }

    @AfterAll
    static void stopServer() throws Exception {
        RedisOnSmallHeapIT.stopServer(server);
    }

    @AfterEach
    void theServerStillServesLargeValues() throws IOException {
        try (RawClient client = new RawClient(port)) {
            assertThat(client.inline("GET value0")).hasSizeGreaterThan(MEGABYTE.length());
        }
    }

    /** Sends one request on each of several connections at once, and returns the first line of each reply. */
    private static List<String> concurrently(int clients, IntFunction<String> request) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<Callable<String>> calls = new ArrayList<>();
            IntStream.range(0, clients)
                    .forEach(i -> calls.add(() -> {
                        try (RawClient client = new RawClient(port)) {
                            client.send(request.apply(i));
                            return client.reply().lines().findFirst().orElse("disconnected");
                        }
                    }));
            List<String> replies = new ArrayList<>();
            for (Future<String> reply : threads.invokeAll(calls)) {
                replies.add(reply.get());
            }
            return replies;
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void keysRefusesWhatScanReturnsInParts() throws IOException {
        try (RawClient client = new RawClient(port)) {
            client.inline("SELECT 1");
            for (int batch = 0; batch < 36; batch++) {
                List<String> set = new ArrayList<>(List.of("MSET"));
                for (int i = 0; i < 100; i++) {
                    set.addAll(List.of("{" + batch + "}" + i + MEGABYTE.substring(0, 10_000), "v"));
                }
                assertThat(client.command(set.toArray(String[]::new))).isEqualTo("+OK\r\n");
            }
            assertThat(client.inline("KEYS *").lines().findFirst().orElseThrow())
                    .startsWith("-ERR the matching keys take more than")
                    .contains("use SCAN");
            assertThat(client.inline("KEYS {7}*")).startsWith("*100\r\n");
            String cursor = "0";
            List<Integer> counts = new ArrayList<>();
            do {
                List<String> head = client.command("SCAN", cursor, "COUNT", "1000000")
                        .lines()
                        .limit(4)
                        .toList();
                cursor = head.get(2);
                counts.add(Integer.parseInt(head.get(3).substring(1)));
            } while (!cursor.equals("0"));
            assertThat(counts).hasSizeGreaterThan(1);
            assertThat(counts.stream().mapToInt(count -> count).sum()).isEqualTo(3600);
        }
    }

    @Test
    void anMgetOfMoreThanFitsIsRefused() throws Exception {
        String all =
                IntStream.range(0, VALUES).mapToObj(i -> " value" + i).collect(Collectors.joining("", "MGET", "\r\n"));
        assertThat(concurrently(2, i -> all)).allMatch(reply -> reply.startsWith("-ERR reply of more than"));
    }

    @Test
    void anMgetMayFillTheMemoryForReplies() throws Exception {
        String some =
                IntStream.range(0, 20).mapToObj(i -> " value" + i).collect(Collectors.joining("", "MGET", "\r\n"));
        assertThat(concurrently(1, i -> some)).containsExactly("*20");
    }

    /** A starved test can read so slowly that the adapter disconnects it, which also protects the heap. */
    @Test
    void concurrentReadsOfDifferentLargeValuesTakeTurns() throws Exception {
        assertThat(concurrently(VALUES, i -> "GET value" + i + "\r\n"))
                .contains("$1048576")
                .isSubsetOf("$1048576", "disconnected");
        assertThat(concurrently(VALUES, i -> "GETRANGE value" + i + " 0 -1\r\n"))
                .contains("$1048576")
                .isSubsetOf("$1048576", "disconnected");
    }

    @Test
    void oneLargeCommandOnEachOfManyConnectionsWaitsForMemory() throws Exception {
        String request = RawClient.array("SET", "value0", MEGABYTE.repeat(5), "NX");
        assertThat(concurrently(16, i -> request)).containsOnly("$-1");
    }

    @Test
    void argumentsWhoseCopiesWouldFillTheHeapAreRefused() throws IOException {
        try (RawClient client = new RawClient(port)) {
            String element = MEGABYTE.repeat(15);
            assertThat(client.command("HSET", "hash", "field", element)).startsWith("-ERR request too large");
            assertThat(client.command("RPUSH", "list", element)).startsWith("-ERR request too large");
            client.inline("MULTI");
            for (int i = 0; i < 13; i++) {
                assertThat(client.command("SET", "part" + i, MEGABYTE)).isEqualTo("+QUEUED\r\n");
            }
            assertThat(client.inline("EXEC")).startsWith("-ERR request too large");
            assertThat(client.inline("EXISTS hash list part0")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void aCommandMayHaveMoreElementsThanKeys() throws IOException {
        try (RawClient client = new RawClient(port)) {
            String[] command = new String[150_000];
            Arrays.fill(command, "absent");
            command[0] = "SREM";
            assertThat(client.command(command)).isEqualTo(":0\r\n");
            command[0] = "DEL";
            assertThat(client.command(command)).contains("heap allows 131072 keys");
        }
    }

    @Test
    void openTransactionsOfAllClientsShareALimit() throws IOException {
        List<RawClient> clients = new ArrayList<>();
        try {
            List<String> replies = new ArrayList<>();
            for (int i = 0; i < 70; i++) {
                RawClient client = new RawClient(port);
                clients.add(client);
                client.inline("MULTI");
                replies.add(client.command("SET", "queued", MEGABYTE));
            }
            assertThat(replies.get(0)).isEqualTo("+QUEUED\r\n");
            assertThat(replies.get(69)).startsWith("-ERR the transactions, subscriptions and blocking commands");
            assertThat(clients.get(69).inline("EXEC")).startsWith("-EXECABORT");
            assertThat(clients.get(69).command("SUBSCRIBE", MEGABYTE)).startsWith("-ERR the transactions");

            assertThat(clients.get(0).inline("EXEC")).isEqualTo("*1\r\n+OK\r\n");
            clients.get(69).inline("MULTI");
            assertThat(clients.get(69).command("SET", "queued", MEGABYTE)).isEqualTo("+QUEUED\r\n");
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    @Test
    @Tag("extended")
    void aClientThatStopsInTheMiddleOfALargeCommandMakesRoomForOthers() throws IOException {
        try (RawClient stalled = new RawClient(port);
                RawClient other = new RawClient(port)) {
            // The reply to PING shows that the adapter has read the header behind it.
            stalled.send("PING\r\n*2\r\n$4\r\nECHO\r\n$16000000\r\n");
            assertThat(stalled.reply()).isEqualTo("+PONG\r\n");
            assertThat(other.command("SET", "written", MEGABYTE.repeat(5))).isEqualTo("+OK\r\n");
            assertThat(stalled.rest()).isEmpty();
        }
    }
}
