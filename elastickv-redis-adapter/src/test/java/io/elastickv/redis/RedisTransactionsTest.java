package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.redis.fake.FakeCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests transactions with concurrent writers and with store failures. The recorded replies cover the behavior for a
 * single client.
 */
@Timeout(120)
class RedisTransactionsTest {

    private static final Bytes KEY = Bytes.utf8("{t}a");

    private final FakeCluster cluster = FakeCluster.single();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private RedisAdapter adapter;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        adapter = start(Duration.ofSeconds(10));
        client = connect(adapter);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
        cluster.close();
    }

    private RedisAdapter start(Duration timeout) {
        RedisAdapter started = RedisAdapter.builder(cluster.node(0))
                .bind("127.0.0.1", 0)
                .timeout(timeout)
                .start();
        opened.add(started);
        return started;
    }

    private RawClient connect(RedisAdapter to) throws IOException {
        RawClient connected = new RawClient(to.address());
        opened.add(connected);
        return connected;
    }

    /** Queues the commands between MULTI and EXEC, and returns the reply to EXEC. */
    private static String transaction(RawClient client, String... commands) throws IOException {
        assertThat(client.inline("MULTI")).isEqualTo("+OK\r\n");
        for (String command : commands) {
            assertThat(client.inline(command)).as(command).isEqualTo("+QUEUED\r\n");
        }
        return client.inline("EXEC");
    }

    /**
     * Arranges for another writer to set the key to {@code value} just before a later store operation starts.
     * {@code number} selects that operation: 0 is the next operation, 1 is the operation after it, and so on.
     */
    private void writeBeforeOperation(int number, String value) {
        AtomicInteger operations = new AtomicInteger();
        cluster.failure(() -> {
            if (operations.getAndIncrement() == number) {
                cluster.node(0).asyncStore().put(KEY, Bytes.utf8(value)).join();
            }
            return null;
        });
    }

    @Test
    void aWatchedKeyThatAnotherClientChangesMakesExecReplyNull() throws IOException {
        RawClient other = connect(adapter);
        for (String nothing : new String[] {"*-1\r\n", "_\r\n"}) {
            client.inline("WATCH {t}a");
            other.inline("SET {t}a other");
            assertThat(transaction(client, "SET {t}a mine", "SET {t}b mine")).isEqualTo(nothing);
            assertThat(other.inline("MGET {t}a {t}b")).isEqualTo("*2\r\n$5\r\nother\r\n$-1\r\n");
            assertThat(transaction(client, "GET {t}a")).isEqualTo("*1\r\n$5\r\nother\r\n");
            client.inline("HELLO 3");
        }
    }

    @Test
    void aWatchedKeyThatChangesDuringExecMakesItReplyNull() throws IOException {
        client.inline("WATCH {t}a");
        writeBeforeOperation(1, "5");
        assertThat(transaction(client, "SET {t}a 1")).isEqualTo("*-1\r\n");
        assertThat(client.inline("GET {t}a")).isEqualTo("$1\r\n5\r\n");
    }

    @Test
    void aWatchedKeyWhoseExpiryChangesDuringExecMakesItReplyNull() throws IOException {
        client.inline("SET {t}a 1");
        client.inline("WATCH {t}a");
        AtomicInteger operations = new AtomicInteger();
        cluster.failure(() -> {
            if (operations.getAndIncrement() == 1) {
                cluster.node(0).asyncStore().expire(KEY, Duration.ofMinutes(1)).join();
            }
            return null;
        });
        assertThat(transaction(client, "SET {t}b 1")).isEqualTo("*-1\r\n");
    }

    @Test
    void aWatchThatFailedIsNotTakenForOneThatHolds() throws IOException {
        cluster.failure(() -> new UnavailableException("no leader"));
        assertThat(client.inline("WATCH {t}a")).startsWith("-CLUSTERDOWN ");
        cluster.failure(() -> null);
        assertThat(transaction(client, "SET {t}a 1")).isEqualTo("*-1\r\n");
        assertThat(transaction(client, "SET {t}a 1")).isEqualTo("*1\r\n+OK\r\n");
    }

    @Test
    void aKeyThatWasReadAndChangesDuringExecMakesItRunAgain() throws IOException {
        writeBeforeOperation(1, "5");
        assertThat(transaction(client, "INCR {t}a", "APPEND {t}b x", "GET {t}a"))
                .isEqualTo("*3\r\n:6\r\n:1\r\n$1\r\n6\r\n");
        assertThat(client.inline("MGET {t}a {t}b")).isEqualTo("*2\r\n$1\r\n6\r\n$1\r\nx\r\n");
    }

    @Test
    void aKeyThatAlwaysChangesMeanwhileEndsInAnErrorWithoutEffect() throws IOException {
        RawClient hurried = connect(start(Duration.ofMillis(50)));
        AtomicInteger puts = new AtomicInteger();
        cluster.failure(() -> {
            // The put is itself a store operation, and runs on the store's other thread.
            if (puts.getAndIncrement() % 2 == 0) {
                cluster.node(0).asyncStore().put(KEY, Bytes.utf8("5")).join();
            }
            return null;
        });
        assertThat(transaction(hurried, "SET {t}b 1", "INCR {t}a")).startsWith("-TRYAGAIN ");
        cluster.failure(() -> null);
        assertThat(client.inline("MGET {t}a {t}b")).isEqualTo("*2\r\n$1\r\n5\r\n$-1\r\n");
    }

    @Test
    void anUnknownOutcomeIsToldAndNotTriedAgain() throws IOException {
        AtomicInteger operations = new AtomicInteger();
        cluster.failure(() -> operations.getAndIncrement() == 1 ? new OutcomeUnknownException("leader lost") : null);
        assertThat(transaction(client, "INCR {t}a"))
                .isEqualTo("-ERR outcome unknown: the command may or may not have taken effect: leader lost\r\n");
        assertThat(operations).hasValue(2);
        assertThat(client.inline("EXEC")).isEqualTo("-ERR EXEC without MULTI\r\n");
    }

    @Test
    void aTransactionReadsOnceAndCommitsOnlyIfItWrites() throws IOException {
        long before = cluster.operations();
        assertThat(transaction(client, "SET {t}a 1", "MSET {t}b 2 {t}c 3", "GET {t}a"))
                .isEqualTo("*3\r\n+OK\r\n+OK\r\n$1\r\n1\r\n");
        assertThat(cluster.operations() - before).isEqualTo(2);
        assertThat(transaction(client, "GET {t}b", "STRLEN {t}c", "PING"))
                .isEqualTo("*3\r\n$1\r\n2\r\n:1\r\n+PONG\r\n");
        assertThat(cluster.operations() - before).isEqualTo(3);
    }

    @Test
    void commandsOnTheWholeStoreAreRefusedBetweenCommandsOnKeys() throws IOException {
        for (String command : new String[] {"SCAN 0", "KEYS *", "DBSIZE", "FLUSHALL", "RANDOMKEY"}) {
            client.inline("SET {t}a 1");
            client.inline("MULTI");
            client.inline("DEL {t}a");
            client.inline(command);
            assertThat(client.inline("SET {t}a 2"))
                    .as(command)
                    .startsWith("-ERR Command not allowed inside a transaction after ");
            assertThat(client.inline("EXEC")).startsWith("-EXECABORT ");
            assertThat(client.inline("GET {t}a")).isEqualTo("$1\r\n1\r\n");
        }
        client.inline("MULTI");
        assertThat(client.inline("HELLO 3")).isEqualTo("-ERR Command not allowed inside a transaction\r\n");
    }

    @Test
    void aTransactionHasALimitedSize() throws IOException {
        String value = "v".repeat(12 << 20);
        client.inline("MULTI");
        assertThat(client.command("SET", "{t}a", value)).isEqualTo("+QUEUED\r\n");
        assertThat(client.command("SET", "{t}a", value)).isEqualTo("+QUEUED\r\n");
        assertThat(client.command("SET", "{t}a", value))
                .isEqualTo("-ERR transaction too large: more than 33554432 bytes\r\n");
        assertThat(client.inline("EXEC")).startsWith("-EXECABORT ");
        assertThat(transaction(client, "GET {t}a")).isEqualTo("*1\r\n$-1\r\n");
    }

    @Test
    void largeKeysCanBeWatchedDeletedAndOverwritten() throws IOException {
        String value = "v".repeat(12 << 20);
        for (String key : new String[] {"{t}a", "{t}b", "{t}c"}) {
            client.command("SET", key, value);
        }
        assertThat(client.inline("WATCH {t}a {t}b {t}c")).isEqualTo("+OK\r\n");
        assertThat(transaction(client, "PING")).isEqualTo("*1\r\n+PONG\r\n");
        assertThat(client.inline("WATCH {t}a {t}b {t}c")).isEqualTo("+OK\r\n");
        assertThat(transaction(client, "DEL {t}a {t}b", "EXPIRE {t}c 100", "SET {t}c x XX", "INCR {t}d"))
                .isEqualTo("*4\r\n:2\r\n:1\r\n+OK\r\n:1\r\n");
        assertThat(client.inline("MGET {t}a {t}b {t}c {t}d")).isEqualTo("*4\r\n$-1\r\n$-1\r\n$1\r\nx\r\n$1\r\n1\r\n");
    }

    @Test
    void repliesHaveALimitedSizeTogether() throws IOException {
        client.command("SET", "{t}a", "v".repeat(12 << 20));
        String[] commands = new String[7];
        Arrays.fill(commands, "GETRANGE {t}a 1 -1");
        commands[0] = "SET {t}b 1";
        assertThat(transaction(client, commands)).startsWith("-ERR transaction too large: ");
        assertThat(client.inline("GET {t}b")).isEqualTo("$-1\r\n");
        // The limit also applies to commands without keys.
        String[] many = new String[4000];
        Arrays.fill(many, "COMMAND");
        assertThat(transaction(client, many)).startsWith("-ERR transaction too large: ");
    }

    @Test
    void changingPartsOfALargeValueIsLimited() throws IOException {
        String value = "v".repeat(4 << 20);
        for (int changes : new int[] {2, 10, 260}) {
            client.inline("MULTI");
            client.command("SET", "{t}a", value);
            for (int i = 0; i < changes; i++) {
                client.inline("SETRANGE {t}a 0 " + changes);
            }
            String reply = client.inline("EXEC");
            if (changes == 260) {
                assertThat(reply).startsWith("-ERR transaction too large: ");
                assertThat(client.inline("GETRANGE {t}a 0 1")).isEqualTo("$2\r\n10\r\n");
            } else {
                assertThat(reply).startsWith("*" + (changes + 1) + "\r\n+OK\r\n:4194304\r\n");
            }
        }
    }

    @Test
    void whoLeavesBeforeExecHasDoneNothing() throws IOException {
        RawClient leaving = connect(adapter);
        leaving.inline("CLIENT SETNAME leaving");
        leaving.inline("MULTI");
        leaving.inline("SET {t}a 1");
        leaving.inline("SET {t}a 2");
        assertThat(client.inline("CLIENT LIST")).containsPattern("name=leaving .* flags=x .* multi=2 ");
        leaving.close();
        await().untilAsserted(() -> assertThat(client.inline("CLIENT LIST")).doesNotContain("name=leaving"));
        assertThat(client.inline("GET {t}a")).isEqualTo("$-1\r\n");
    }

    @Test
    void pipelinedTransactionsKeepTheirPlaceAmongOtherCommands() throws IOException {
        cluster.maxDelayMicros(500);
        int rounds = 100;
        String round = "INCR {t}a\r\nWATCH {t}a\r\nMULTI\r\nINCR {t}a\r\nAPPEND {t}b x\r\nEXEC\r\nINCR"
                + " {t}a\r\nSTRLEN {t}b\r\n";
        client.send(round.repeat(rounds));
        for (int i = 0; i < rounds; i++) {
            assertThat(client.reply()).isEqualTo(":" + (3 * i + 1) + "\r\n");
            assertThat(client.reply() + client.reply() + client.reply() + client.reply())
                    .isEqualTo("+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n");
            assertThat(client.reply()).isEqualTo("*2\r\n:" + (3 * i + 2) + "\r\n:" + (i + 1) + "\r\n");
            assertThat(client.reply()).isEqualTo(":" + (3 * i + 3) + "\r\n");
            assertThat(client.reply()).isEqualTo(":" + (i + 1) + "\r\n");
        }
    }

    @Test
    void concurrentIncrementsByWatchLoseNothing() throws Exception {
        cluster.maxDelayMicros(300);
        RedisAdapter second = start(Duration.ofSeconds(10));
        int clients = 6;
        int increments = 25;
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<Future<Integer>> conflicts = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                RawClient own = connect(i % 2 == 0 ? adapter : second);
                conflicts.add(threads.submit(() -> incrementByWatch(own, increments)));
            }
            int all = 0;
            for (Future<Integer> each : conflicts) {
                all += each.get();
            }
            assertThat(all).as("transactions that had to be tried again").isPositive();
        } finally {
            threads.shutdownNow();
        }
        assertThat(client.inline("GET {t}a")).isEqualTo("$3\r\n" + clients * increments + "\r\n");
    }

    /** Increments the key with WATCH and MULTI, and returns the number of retries. */
    private static int incrementByWatch(RawClient client, int times) throws IOException {
        int conflicts = 0;
        for (int done = 0; done < times; ) {
            client.inline("WATCH {t}a");
            String found = client.inline("GET {t}a");
            int old = found.equals("$-1\r\n") ? 0 : Integer.parseInt(found.split("\r\n")[1]);
            String reply = transaction(client, "SET {t}a " + (old + 1));
            if (reply.equals("*-1\r\n")) {
                conflicts++;
            } else {
                assertThat(reply).isEqualTo("*1\r\n+OK\r\n");
                done++;
            }
        }
        return conflicts;
    }

    @Test
    void transactionsAreSerializable() throws Exception {
        cluster.maxDelayMicros(300);
        RedisAdapter second = start(Duration.ofSeconds(10));
        TransactionHistory.check(List.of(adapter.address(), second.address()), 6, 150);
    }
}
