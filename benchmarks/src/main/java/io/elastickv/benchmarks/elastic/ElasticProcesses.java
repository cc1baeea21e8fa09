package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * A cluster whose members run in separate processes, with a storageless client node in this process. Not thread-safe.
 */
final class ElasticProcesses implements AutoCloseable {

    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);
    private static final int FIRST_PORT = 10_000;
    private static final int LAST_PORT = 32_000;
    private static final int MAX_OUTPUT = 20_000;

    private final Path directory;
    private final Map<String, String> settings;
    private final LongConsumer onLaunch;
    private final List<String> initial = new ArrayList<>();
    private final Map<String, Member> running = new LinkedHashMap<>();
    private final ElastickvNode client;
    private int named;

    private static final class Member {
        final Process process;
        final CompletableFuture<Void> ready = new CompletableFuture<>();
        final StringBuilder output = new StringBuilder();

        Member(Process process) {
            this.process = process;
        }

        void listen() {
            try (BufferedReader lines = process.inputReader()) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    if (line.equals("ready")) {
                        ready.complete(null);
                    }
                    synchronized (output) {
                        if (output.length() < MAX_OUTPUT) {
                            output.append(line).append('\n');
                        }
                    }
                }
            } catch (IOException e) {
                // The process was killed.
            }
            synchronized (output) {
                ready.completeExceptionally(
                        new IllegalStateException("a node's process exited before the node was ready:\n" + output));
            }
        }
    }

    /** Starts a cluster, and passes the process ID of every node to {@code onLaunch} as soon as the process exists. */
    ElasticProcesses(Path directory, int count, Map<String, String> settings, LongConsumer onLaunch) {
        this.onLaunch = onLaunch;
        this.directory = directory;
        this.settings = settings;
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ports.add(freePort());
            initial.add("127.0.0.1:" + ports.get(i));
        }
        for (int port : ports) {
            launch(port, "seeds");
        }
        this.client = Elastickv.builder()
                .name("client")
                .storageless()
                .seeds(initial)
                .eventLoops(1)
                .requestTimeout(Duration.ofSeconds(10))
                .start();
        running.values()
                .forEach(member -> member.ready
                        .orTimeout(WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                        .join());
        client.awaitReady(WAIT_TIMEOUT);
    }

    /** Starts a node that joins the cluster, waits until the node is ready and returns its name. */
    String add() {
        String name = launch(freePort(), "join");
        Member member = running.get(name);
        if (member != null) {
            member.ready.orTimeout(WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        }
        return name;
    }

    private String launch(int port, String way) {
        String name = "n" + ++named;
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx256m");
        command.add("-XX:+UseSerialGC");
        for (String option : List.of("java.base/java.lang.reflect", "java.base/java.lang")) {
            command.add("--add-opens=" + option + "=ALL-UNNAMED");
        }
        command.add("-cp");
        command.add(System.getProperty("java.class.path"));
        command.add(ElasticNodeMain.class.getName());
        command.add("name=" + name);
        command.add("port=" + port);
        command.add("directory=" + directory.resolve(name));
        command.add(way + "=" + String.join(",", initial));
        settings.forEach((key, value) -> command.add(key + "=" + value));
        try {
            Member member = new Member(
                    new ProcessBuilder(command).redirectErrorStream(true).start());
            Thread reader = new Thread(member::listen, "output-of-" + name);
            reader.setDaemon(true);
            reader.start();
            running.put(name, member);
            onLaunch.accept(member.process.pid());
            return name;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the client node in this process. */
    ElastickvNode client() {
        return client;
    }

    /** Returns the names of the running nodes in the order in which they were started. */
    List<String> running() {
        return List.copyOf(running.keySet());
    }

    /** Returns the process IDs of the running nodes. */
    List<Long> pids() {
        return running.values().stream().map(member -> member.process.pid()).toList();
    }

    /** Kills a node with SIGKILL. The node is never restarted. */
    void kill(String name) {
        Member member = running.remove(name);
        if (member != null) {
            member.process.destroyForcibly();
            member.process.onExit().orTimeout(60, TimeUnit.SECONDS).join();
        }
    }

    /** Returns a free port below the ephemeral range, which the system uses for outgoing connections. */
    private static int freePort() {
        for (int attempt = 0; attempt < 1000; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
            try (ServerSocket held = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return held.getLocalPort();
            } catch (IOException e) {
                // The port is in use, so try another port.
            }
        }
        throw new IllegalStateException("no free port between " + FIRST_PORT + " and " + LAST_PORT);
    }

    @Override
    public void close() {
        client.close();
        for (String name : running()) {
            kill(name);
        }
    }
}
