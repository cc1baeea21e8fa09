package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks on three nodes that other clients observe the commands of a connection in the order in which they were sent.
 */
@Timeout(180)
class RedisOrderIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int KEYS = 5;

    private static LocalCluster cluster;
    private static RedisAdapter forWriters;
    private static RedisAdapter forReaders;

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.builder().nodes(3).shards(4).startAndAwaitReady();
        forWriters = start(0);
        forReaders = start(2);
        cluster.running().forEach(node -> await().atMost(TIMEOUT).until(NodeInternals.of(node)::supportsCollections));
    }

    private static RedisAdapter start(int node) {
        return RedisAdapter.builder(cluster.node(node))
                .bind("127.0.0.1", 0)
                .timeout(TIMEOUT)
                .start();
    }

    @AfterAll
    static void closeCluster() {
        forWriters.close();
        forReaders.close();
        cluster.close();
    }

    @Test
    void aClientThatSeesTheFlagSeesTheEarlierSetsOfOneKey() throws Exception {
        CompletableFuture<?> writer =
                write(30, 1, round -> lines("SET a " + round + "%d EX 1000") + "SET a-flag " + round + "4\r\n");
        try (RawClient reader = new RawClient(forReaders.address())) {
            while (!writer.isDone()) {
                long flag = number(reader.inline("GET a-flag"));
                assertThat(number(reader.inline("GET a"))).isGreaterThanOrEqualTo(flag);
            }
        }
        writer.get();
    }

    @Test
    void aClientThatSeesTheFlagSeesTheEarlierSetsOfSeveralKeys() throws Exception {
        CompletableFuture<?> writer =
                write(100, 1, round -> lines("SET b%d " + round) + "SET b-flag " + round + "\r\n");
        try (RawClient reader = new RawClient(forReaders.address())) {
            while (!writer.isDone()) {
                reader.send(("GET b-flag\r\n" + lines("GET b%d")).repeat(4));
                for (int look = 0; look < 4; look++) {
                    long flag = number(reader.reply());
                    for (int key = 0; key < KEYS; key++) {
                        assertThat(number(reader.reply())).isGreaterThanOrEqualTo(flag);
                    }
                }
            }
        }
        writer.get();
    }

    @Test
    void aPipelinedReaderThatSeesTheFlagSeesTheData() throws Exception {
        CompletableFuture<?> writer = write(100, 1, round -> "SET c0 " + round + "\r\nSET c-flag " + round + "\r\n");
        try (RawClient reader = new RawClient(forReaders.address())) {
            int pairs = 50;
            while (!writer.isDone()) {
                reader.send("GET c-flag\r\nGET c0\r\n".repeat(pairs));
                long earlierData = 0;
                for (int i = 0; i < pairs; i++) {
                    long flag = number(reader.reply());
                    long data = number(reader.reply());
                    assertThat(flag).isBetween(earlierData - 1, data);
                    earlierData = data;
                }
            }
        }
        writer.get();
    }

    @Test
    void aWorkerThatPopsAnIdFindsTheJob() throws Exception {
        int jobs = 20;
        String commands = lines("HSET job:# f%d 1\r\nEXPIRE job:# 1000") + "HSET job:# id #\r\nRPUSH waiting #\r\n";
        CompletableFuture<?> writer = write(jobs, 1, job -> commands.replace("#", String.valueOf(job)));
        try (RawClient worker = new RawClient(forReaders.address())) {
            for (int job = 1; job <= jobs; job++) {
                assertThat(number(worker.inline("BLPOP waiting 0"))).isEqualTo(job);
                assertThat(number(worker.inline("HGET job:" + job + " id"))).isEqualTo(job);
            }
        }
        writer.get();
    }

    @Test
    void aSubscriberFindsTheWritesThatPrecededAMessage() throws Exception {
        int messages = 20;
        try (RawClient subscriber = new RawClient(forReaders.address());
                RawClient reader = new RawClient(forReaders.address())) {
            subscriber.inline("SUBSCRIBE changed");
            CompletableFuture<?> writer =
                    write(messages, 1, round -> "INCRBY d 1\r\n".repeat(KEYS) + "PUBLISH changed " + round + "\r\n");
            for (int round = 1; round <= messages; round++) {
                assertThat(number(subscriber.reply())).isEqualTo(round);
                assertThat(number(reader.inline("GET d"))).isGreaterThanOrEqualTo((long) KEYS * round);
            }
            writer.get();
        }
    }

    @Test
    void manyConnectionsThatWriteTheSameKeysKeepTheirOwnOrder() throws Exception {
        List<CompletableFuture<?>> writers = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String own = "e-own" + i;
            writers.add(write(4, 2, round -> lines("SET e%d " + own) + "SET " + own + " " + round + "\r\n"));
        }
        try (RawClient reader = new RawClient(forReaders.address())) {
            for (int i = 0; i < writers.size(); i++) {
                writers.get(i).get();
                assertThat(number(reader.inline("GET e-own" + i))).isEqualTo(4);
            }
        }
    }

    /** Returns one line for each key, with the key's number in place of {@code %d}. */
    private static String lines(String format) {
        StringBuilder lines = new StringBuilder();
        for (int key = 0; key < KEYS; key++) {
            lines.append(format.replace("%d", String.valueOf(key))).append("\r\n");
        }
        return lines.toString();
    }

    /** Returns the number in the last line of a reply, or 0 for a null reply. */
    private static long number(String reply) {
        String last = reply.lines().reduce((first, second) -> second).orElseThrow();
        return last.equals("$-1") ? 0 : Long.parseLong(last);
    }

    /** Sends the commands of the rounds 1 to {@code rounds} on a new connection, several rounds in each pipeline. */
    private static CompletableFuture<?> write(int rounds, int roundsPerPipeline, IntFunction<String> commands) {
        Runnable writer = () -> {
            try (RawClient client = new RawClient(forWriters.address())) {
                for (int first = 1; first <= rounds; first += roundsPerPipeline) {
                    StringBuilder pipeline = new StringBuilder();
                    for (int round = first; round < first + roundsPerPipeline; round++) {
                        pipeline.append(commands.apply(round));
                    }
                    client.send(pipeline.toString());
                    for (long left = pipeline.toString().lines().count(); left > 0; left--) {
                        assertThat(client.reply()).matches("(\\+OK|:\\d+)\r\n");
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
        return CompletableFuture.runAsync(writer, task -> new Thread(task).start());
    }
}
