package io.elastickv.hibernate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.meeting.ChildJvm;
import io.elastickv.embedded.meeting.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs three JVMs of {@link Instance} against PostgreSQL. Their logs are kept if the test fails. */
@Tag("extended")
class ThreeInstancesIT {
    private static final List<String> MUTABLE = List.of("ReadWrite", "Versioned", "Nonstrict", "Transactional");

    private final Process[] instances = new Process[3];
    private final List<Integer> ports = FreePorts.choose(3);
    private final Map<String, Long> committed = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private String url;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AfterEach
    void stop() {
        threads.shutdownNow();
        Stream.of(instances)
                .filter(Objects::nonNull)
                .forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void instancesShareTheCacheAndReadNoOutdatedRows() throws Exception {
        try (var database = PostgresServer.launch()) {
            url = database.jdbcUrl();
            start(0, "create");
            assertThat(ask(0, "find ReadWrite"))
                    .as("a read before the cluster has formed")
                    .isEqualTo(-1);
            start(1, "none");
            start(2, "none");
            for (int i = 0; i < 3; i++) {
                ask(i, "ready");
            }
            shareEveryStrategy();
            clearAfterARestore();
            updateConcurrently(false);
            updateConcurrently(true);
            dieBetweenCommitAndUnlock();

            start(2, "none");
            ask(2, "ready");
            awaitShared("find ReadOnly", 100);
            instances[0].getOutputStream().close();
            assertThat(instances[0].waitFor()).isZero();
            assertHit(2, "find ReadOnly", 100);
            ask(1, "delete Versioned");
            assertThat(ask(2, "find Versioned")).isEqualTo(-1);
        }
    }

    private void shareEveryStrategy() throws IOException {
        ask(1, "insert ReadOnly");
        awaitShared("find ReadOnly", 0);
        for (String type : MUTABLE) {
            ask(1, "insert " + type);
            awaitShared("find " + type, 0);
            awaitShared("query " + type, 0);
            ask(1, "update " + type);
            ask(2, "rollback " + type);
            assertRead(3, type, 1);
        }
    }

    private void clearAfterARestore() throws Exception {
        awaitShared("query ReadOnly", 0);
        assertThat(sql("update read_only set amount = 100 returning amount")).isEqualTo(100);
        assertRead(3, "ReadOnly", 0);
        ask(1, "clear ReadOnly");
        assertRead(3, "ReadOnly", 100);
    }

    private void updateConcurrently(boolean kill) throws Exception {
        CountDownLatch busy = new CountDownLatch(30);
        List<Future<?>> workers = Stream.of(0, 1, 2)
                .<Future<?>>map(i -> threads.submit(() -> work(i, busy)))
                .toList();
        if (kill) {
            assertThat(busy.await(2, TimeUnit.MINUTES)).isTrue();
            instances[2].destroyForcibly().waitFor();
        }
        for (int i = 0; i < (kill ? 2 : 3); i++) {
            workers.get(i).get();
        }
        if (kill) {
            assertThatThrownBy(workers.get(2)::get).hasCauseInstanceOf(IOException.class);
            start(2, "none");
            ask(2, "ready");
        }
        assertRead(3, "ReadWrite", sql("select amount from read_write"));
        assertRead(3, "Versioned", sql("select amount from versioned"));
        assertRead(3, "Nonstrict", sql("select amount from nonstrict"));
        assertRead(3, "Transactional", sql("select amount from transactional"));
        for (String type : MUTABLE) {
            assertRead(3, type, ask(0, "update " + type));
        }
    }

    private boolean work(int instance, CountDownLatch busy) throws IOException {
        Random random = new Random(instance);
        for (int step = 0; step < 200; step++) {
            String type = MUTABLE.get(random.nextInt(MUTABLE.size()));
            long least = committed.getOrDefault(type, 0L);
            assertThat(ask(instance, "find " + type)).as(type).isGreaterThanOrEqualTo(least);
            assertThat(ask(instance, "query " + type)).as(type).isGreaterThanOrEqualTo(least);
            if (random.nextInt(6) == 0) {
                committed.merge(type, ask(instance, "update " + type), Math::max);
            }
            if (random.nextInt(10) == 0) {
                ask(instance, "evict " + type);
            }
            busy.countDown();
        }
        return true;
    }

    private void dieBetweenCommitAndUnlock() throws Exception {
        long before = sql("select amount from read_write");
        awaitShared("find ReadWrite", before);
        awaitShared("query ReadWrite", before);
        assertThatThrownBy(() -> ask(2, "commit-and-die ReadWrite")).isInstanceOf(IOException.class);
        instances[2].waitFor();
        assertRead(2, "ReadWrite", before + 1);
    }

    private void assertRead(int running, String type, long amount) throws IOException {
        for (int i = 0; i < running; i++) {
            assertThat(ask(i, "find " + type)).as("%s on instance %d", type, i).isEqualTo(amount);
            assertThat(ask(i, "query " + type))
                    .as("query of %s on instance %d", type, i)
                    .isEqualTo(amount);
        }
    }

    /**
     * Waits until one instance has cached a result, which the others must then find. A dead writer's lock lasts 60 s.
     */
    private void awaitShared(String read, long amount) throws IOException {
        await().atMost(Duration.ofSeconds(90)).untilAsserted(() -> assertHit(0, read, amount));
        assertHit(1, read, amount);
        assertHit(2, read, amount);
    }

    private void assertHit(int instance, String read, long amount) throws IOException {
        long before = ask(instance, "statements ReadOnly");
        assertThat(ask(instance, read)).as(read).isEqualTo(amount);
        assertThat(ask(instance, "statements ReadOnly"))
                .as("statements after %s", read)
                .isEqualTo(before);
    }

    private long ask(int instance, String command) throws IOException {
        instances[instance].outputWriter(UTF_8).append(command).append('\n').flush();
        String answer = instances[instance].inputReader(UTF_8).readLine();
        if (answer == null) {
            throw new IOException("Instance " + instance + " ended during " + command + ". See " + directory);
        }
        return Long.parseLong(answer);
    }

    private long sql(String query) throws SQLException {
        try (var connection = DriverManager.getConnection(url);
                var rows = connection.createStatement().executeQuery(query)) {
            assertThat(rows.next()).isTrue();
            return rows.getLong(1);
        }
    }

    private void start(int i, String schemaAction) throws IOException {
        instances[i] = new ProcessBuilder(ChildJvm.command(
                        "-Xmx256m",
                        Instance.class.getName(),
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + url,
                        "--spring.jpa.hibernate.ddl-auto=" + schemaAction,
                        "--spring.jpa.properties.hibernate.cache.use_query_cache=true",
                        "--spring.jpa.properties.hibernate.generate_statistics=true",
                        "--spring.jpa.properties.hibernate.session.events.log=false",
                        "--elastickv.name=n" + i,
                        "--elastickv.host=127.0.0.1",
                        "--elastickv.port=" + ports.get(i),
                        "--elastickv.request-timeout=15s",
                        "--elastickv.data-directory=" + directory.resolve("n" + i),
                        "--elastickv.seeds="
                                + ports.stream()
                                        .map(port -> "127.0.0.1:" + port)
                                        .collect(Collectors.joining(","))))
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(i + ".log").toFile()))
                .start();
    }
}
