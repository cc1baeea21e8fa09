package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that commands on large collections, slow readers and many writers do not exhaust a heap of 128 MB. */
@Timeout(300)
@Tag("ci")
class RedisOnSmallHeapIT {

    private static final String PORT = "Redis port: ";

    /** Runs a node, prints the port of its adapter, and exits when standard input is closed. */
    static final class Server {
        private Server() {}

        public static void main(String[] arguments) throws IOException {
            LocalCluster cluster = LocalCluster.builder()
                    .nodes(1)
                    .shards(4)
                    .storage(StorageEngine.valueOf(arguments[0]))
                    .startAndAwaitReady();
            RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                    .bind("127.0.0.1", 0)
                    .timeout(SharedNode.TIMEOUT)
                    .start();
            await().atMost(SharedNode.TIMEOUT).until(NodeInternals.of(cluster.node(0))::supportsCollections);
            System.out.println(PORT + adapter.address().getPort());
            System.in.readAllBytes();
            System.exit(0);
        }
    }

    /** Starts a {@link Server} that exits if any of its threads runs out of memory. */
    static Process startServer(StorageEngine storage, String collector) throws IOException {
        return new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+Use" + collector,
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Server.class.getName(),
                        storage.name()))
                .redirectErrorStream(true)
                .start();
    }

    static void stopServer(Process server) throws IOException, InterruptedException {
        server.getOutputStream().close();
        if (!server.waitFor(30, TimeUnit.SECONDS)) {
            server.destroyForcibly();
        }
    }

    @Test
    void largeResultsDoNotExhaustTheHeap() throws Exception {
        Process server = startServer(StorageEngine.HEAP, "SerialGC");
        int port = awaitPort(server);
        try (RawClient client = new RawClient(port)) {
            client.command("SADD", "set", "m");
            assertThat(client.inline("SRANDMEMBER set -1000000")).startsWith("-ERR reply of more than");

            String megabyte = "x".repeat(1 << 20);
            for (int i = 1; i <= 33; i++) {
                assertThat(client.command("RPUSH", "list", megabyte)).isEqualTo(":" + i + "\r\n");
            }
            assertThat(client.inline("LRANGE list 0 -1")).startsWith("-ERR reply of more than");
            assertThat(client.inline("LPOS list absent")).startsWith("-ERR the call reads more than");
            client.inline("MULTI");
            for (int i = 0; i < 60; i++) {
                client.inline("LINDEX list 0");
            }
            assertThat(client.inline("EXEC")).startsWith("-ERR transaction too large");
            assertThat(client.inline("LRANGE list 0 1")).startsWith("*2\r\n");
            assertThat(client.inline("DEL list")).isEqualTo(":1\r\n");

            slowReadersLeaveRoomForOthers(client, port);
            client.inline("DEL bits");
            pipelinesThatTogetherExceedTheHeapAreWritten(client, port);
        } finally {
            stopServer(server);
        }
    }

    /** Shares the server with the other checks, because starting a JVM is slow. */
    private static void slowReadersLeaveRoomForOthers(RawClient client, int port) throws IOException {
        client.inline("SETBIT bits 134217727 1");
        List<Socket> readers = new ArrayList<>();
        try {
            for (int i = 0; i < 8; i++) {
                Socket reader = new Socket(InetAddress.getLoopbackAddress(), port);
                readers.add(reader);
                reader.getOutputStream().write("GET bits\r\n".getBytes(UTF_8));
                assertThat((char) reader.getInputStream().read()).isEqualTo('$');
            }
            assertThat(client.inline("GET bits").length()).isGreaterThan(16 << 20);
            assertThat(readers.get(0).getInputStream().readAllBytes().length).isLessThan(16 << 20);
        } finally {
            for (Socket reader : readers) {
                reader.close();
            }
        }
    }

    /** The pipelines wait in the sockets during a pause, so that the adapter finds them all at once. */
    private static void pipelinesThatTogetherExceedTheHeapAreWritten(RawClient client, int port) throws Exception {
        int clients = 200;
        int commands = 40;
        byte[] pipeline = IntStream.range(0, commands)
                .mapToObj(i -> "SET key" + i + " " + "x".repeat(20_000) + "\r\n")
                .collect(Collectors.joining())
                .getBytes(UTF_8);
        client.inline("CLIENT PAUSE 200000 WRITE");
        CountDownLatch connected = new CountDownLatch(clients);
        Callable<String> writer = () -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.setSoTimeout((int) SharedNode.TIMEOUT.toMillis());
                connected.countDown();
                socket.getOutputStream().write(pipeline);
                return new String(socket.getInputStream().readNBytes(commands * "+OK\r\n".length()), UTF_8);
            }
        };
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<Future<String>> replies =
                    Stream.generate(() -> threads.submit(writer)).limit(clients).toList();
            assertThat(connected.await(SharedNode.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            client.inline("CLIENT UNPAUSE");
            for (Future<String> ofClient : replies) {
                assertThat(ofClient.get()).isEqualTo("+OK\r\n".repeat(commands));
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Returns the port that the server prints, and keeps reading the output so that the server never blocks. */
    static int awaitPort(Process server) {
        BufferedReader output = server.inputReader(UTF_8);
        String line =
                output.lines().filter(next -> next.startsWith(PORT)).findFirst().orElseThrow();
        Thread drain = new Thread(() -> output.lines().forEach(System.out::println));
        drain.setDaemon(true);
        drain.start();
        return Integer.parseInt(line.substring(PORT.length()));
    }
}
