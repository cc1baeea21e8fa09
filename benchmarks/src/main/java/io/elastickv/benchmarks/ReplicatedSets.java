package io.elastickv.benchmarks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.MarkdownTable;
import io.elastickv.benchmarks.measure.Samples;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.samples.LocalCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Compares {@code SET} on the adapter with a Redis primary and two replicas, all of which sync every write. Like
 * Elastickv, Redis acknowledges a write when two of the three servers have it. That needs a {@code WAIT} after each
 * command, which {@code redis-benchmark} cannot send.
 */
record ReplicatedSets(RedisPort adapter, long millis, int rounds, int warmupPasses, PrintWriter out) {
    private static final int CLIENTS = 50;
    private static final int KEYS = 100_000;

    void run(Path directory) throws IOException, InterruptedException {
        List<Process> servers = new ArrayList<>();
        try {
            RedisPort primary = start(directory, servers);
            for (int i = 0; i < 2; i++) {
                start(directory, servers).send(List.of("REPLICAOF", LocalCluster.HOST, "" + primary.port()));
            }
            try (Socket socket = connect(primary)) {
                set(socket, 2);
            }
            compare(primary);
        } finally {
            for (Process server : servers) {
                server.destroyForcibly().waitFor();
            }
        }
    }

    private static RedisPort start(Path directory, List<Process> servers) throws IOException, InterruptedException {
        RedisPort port = new RedisPort(LocalCluster.freePort());
        Path own = Files.createDirectory(directory.resolve("redis-" + port.port()));
        servers.add(RedisCommand.startRedis(List.of("redis-server"), port.port(), own));
        SingleNode.await("redis-server to start", port::answers);
        return port;
    }

    private void compare(RedisPort primary) throws IOException, InterruptedException {
        measure(adapter, 0, warmupPasses * 4L * millis);
        measure(primary, 1, warmupPasses * millis / 4);
        Samples ours = new Samples();
        Samples theirs = new Samples();
        Samples ratios = new Samples();
        for (int round = 0; round < rounds; round++) {
            double own = measure(adapter, 0, millis);
            double other = measure(primary, 1, millis);
            ours.add(own);
            theirs.add(other);
            ratios.add(own / other);
        }
        new MarkdownTable(out, 1, List.of("Load", "Elastickv, per s", "Redis with two replicas, per s", "Ratio"))
                .row(List.of("SET of random keys", ours.toString(), theirs.toString(), ratios.format("%.2f")));
    }

    /** Returns the writes per second. */
    private static double measure(RedisPort server, int replicas, long durationMillis)
            throws IOException, InterruptedException {
        List<Socket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < CLIENTS) {
                sockets.add(connect(server));
            }
            ThreadLoad load = new ThreadLoad(CLIENTS, thread -> set(sockets.get(thread), replicas));
            load.awaitSteady();
            long before = load.succeeded();
            long startNanos = System.nanoTime();
            Thread.sleep(durationMillis);
            double rate = (load.succeeded() - before) * 1e9 / (System.nanoTime() - startNanos);
            if (load.stopAndCountFailed() > 0) {
                throw new IOException("writes to port " + server.port() + " have failed");
            }
            return rate;
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static Socket connect(RedisPort server) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        return socket;
    }

    /** Sets a random key, and waits for the given number of replicas in the same round trip. */
    private static void set(Socket socket, int replicas) {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(RedisPort.encode(
                List.of("SET", "key:" + ThreadLocalRandom.current().nextInt(KEYS), "xxx")));
        if (replicas > 0) {
            request.writeBytes(RedisPort.encode(List.of("WAIT", "" + replicas, "0")));
        }
        try {
            request.writeTo(socket.getOutputStream());
            String reply = new String(socket.getInputStream().readNBytes(replicas > 0 ? 9 : 5), ISO_8859_1);
            if (!reply.startsWith(replicas > 0 ? "+OK\r\n:" : "+OK\r\n")) {
                throw new IOException("SET was answered with " + reply);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
