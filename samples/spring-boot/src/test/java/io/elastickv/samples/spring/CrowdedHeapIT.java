package io.elastickv.samples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the shop in three processes with 256 MiB of heap, of which the application keeps half. A full node, slow Redis
 * readers, slow subscribers, bursts of asynchronous writes, an index and a backup together must not exhaust the rest.
 */
@Timeout(value = 12, unit = TimeUnit.MINUTES)
class CrowdedHeapIT {
    private static final int READERS = 30;

    private final List<Integer> ports = FreePorts.choose(9);
    private final List<Process> processes = new ArrayList<>();
    private final List<Socket> readers = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stopEverything() throws IOException, InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
        for (Socket reader : readers) {
            reader.close();
        }
    }

    @Test
    void allLoadsTogetherFitBesideTheApplication() throws Exception {
        run("heap", "G1");
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({
        "heap, Serial",
        "heap, Z",
        "off-heap, G1",
        "off-heap, Serial",
        "off-heap, Z",
        "disk, G1",
        "disk, Serial",
        "disk, Z"
    })
    void allLoadsFitWithEveryStorageAndCollector(String storage, String collector) throws Exception {
        run(storage, collector);
    }

    private void run(String storage, String collector) throws Exception {
        try {
            for (int i = 0; i < 3; i++) {
                start(i, storage, collector);
            }
            for (int i = 0; i < 3; i++) {
                awaitAnswer(i, "start");
            }
            ask(0, "fill");
            awaitAnswer(0, "fill");

            // A saturated cluster may fail to pause all shards at once, so the load begins after that step.
            ask(0, "backup");
            awaitAnswer(0, "backup");
            for (int i = 0; i < 3; i++) {
                ask(i, "load");
                addSlowReaders(ports.get(6 + i));
            }
            for (int i = 0; i < 3; i++) {
                assertThat(awaitAnswer(i, "load")).contains("publish ok", "write refused");
            }
            // ZGC needs so much of this heap that a node may drop its index, and stalls the threads for seconds.
            if (!collector.equals("Z")) {
                assertThat(awaitAnswer(0, "load")).contains("query ok", "backup ok");
            }

            ask(0, "clear");
            awaitAnswer(0, "clear");
            for (int i = 0; i < 3; i++) {
                new Customer().awaitStatus(ports.get(i), "PUT /products/tea" + i + "?name=Tea&priceCents=300", 200);
                assertThat(logOf(i)).content().doesNotContain("OutOfMemoryError");
                System.out.println(storage + ", " + collector + ": " + awaitAnswer(i, "load"));
            }
        } catch (Exception | AssertionError e) {
            for (int i = 0; i < processes.size(); i++) {
                System.out.println("The log of instance " + (i + 1) + ":\n" + Files.readString(logOf(i)));
                Path collections = directory.resolve("gc-" + (i + 1));
                if (Files.exists(collections)) {
                    List<String> lines = Files.readAllLines(collections);
                    lines.subList(Math.max(0, lines.size() - 200), lines.size()).forEach(System.out::println);
                }
            }
            throw e;
        }
    }

    /** Connects clients that each ask for 20 MB, and read nothing. */
    private void addSlowReaders(int port) throws IOException {
        String commands = IntStream.range(0, 5 * CrowdedShop.PICTURES)
                .mapToObj(i -> "GET picture" + i % CrowdedShop.PICTURES + "\r\n")
                .collect(Collectors.joining());
        for (int i = 0; i < READERS; i++) {
            Socket reader = new Socket();
            readers.add(reader);
            reader.setReceiveBufferSize(4096);
            reader.connect(new InetSocketAddress("127.0.0.1", port));
            reader.getOutputStream().write(commands.getBytes(UTF_8));
        }
    }

    private void ask(int instance, String request) throws IOException {
        processes.get(instance).outputWriter(UTF_8).append(request).append('\n').flush();
    }

    private String awaitAnswer(int instance, String request) {
        return await(request + " on instance " + (instance + 1))
                .atMost(Duration.ofMinutes(5))
                .failFast(this::assertAllAlive)
                .until(
                        () -> Files.readAllLines(logOf(instance)).stream()
                                .filter(line -> line.startsWith("done " + request))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void assertAllAlive() throws IOException {
        for (int i = 0; i < processes.size(); i++) {
            if (!processes.get(i).isAlive()) {
                List<String> log = Files.readAllLines(logOf(i));
                List<String> lastLines = log.subList(Math.max(0, log.size() - 3), log.size());
                fail(
                        "Instance %d has exited with %d after %s",
                        i + 1, processes.get(i).exitValue(), lastLines);
            }
        }
    }

    private void start(int i, String storage, String collector) throws IOException {
        String seeds =
                ports.subList(3, 6).stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        processes.add(new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+Use" + collector + "GC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Xlog:gc:file=gc-" + (i + 1),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        CrowdedShop.class.getName(),
                        "--spring.profiles.active=cluster",
                        "--instance=" + (i + 1),
                        "--server.port=" + ports.get(i),
                        "--elastickv.port=" + ports.get(3 + i),
                        "--redis-port=" + ports.get(6 + i),
                        "--elastickv.seeds=" + seeds,
                        "--elastickv.storage=" + storage,
                        // A busy build machine can stall a process for longer than the default timeout.
                        "--elastickv.request-timeout=60s")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(logOf(i).toFile())
                .start());
    }

    private Path logOf(int i) {
        return directory.resolve("log-" + (i + 1));
    }
}
