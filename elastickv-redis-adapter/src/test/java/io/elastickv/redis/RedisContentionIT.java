package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the commands that run as transactions of the store, on three real nodes with an adapter each. */
@Timeout(180)
class RedisContentionIT {

    private static final int CLIENTS = 24;
    private static final int ROUNDS = 15;
    private static final int TOTAL = CLIENTS * ROUNDS;

    private static final List<RedisAdapter> adapters = new ArrayList<>();
    private static LocalCluster cluster;

    private interface Step {
        String run(RawClient client, int round) throws IOException;
    }

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(3).shards(1).startAndAwaitReady();
        cluster.running()
                .forEach(node -> adapters.add(RedisAdapter.builder(node)
                        .bind("127.0.0.1", 0)
                        .timeout(Duration.ofSeconds(20))
                        .start()));
    }

    @AfterAll
    static void stop() {
        adapters.forEach(RedisAdapter::close);
        cluster.close();
    }

    @Test
    void everyAppendSeesAllEarlierAppends() throws Exception {
        List<String> replies = onAllClients((client, round) -> client.inline("APPEND text x"));

        assertThat(replies).containsExactlyInAnyOrderElementsOf(numbered(":%d\r\n"));
    }

    @Test
    void pushesThatShareACallWithFailingCommandsGetTheirOwnReplies() throws Exception {
        List<String> replies = onAllClients((client, round) -> {
            String length = client.inline("LPUSH pushed x");
            assertThat(client.inline("SADD pushed x")).startsWith("-WRONGTYPE");
            return length;
        });

        assertThat(replies).containsExactlyInAnyOrderElementsOf(numbered(":%d\r\n"));
    }

    @Test
    void everyTransactionSeesAllEarlierTransactions() throws Exception {
        List<String> replies =
                onAllClients((client, round) -> exec(client, "INCR {t}n", "EXPIRE {t}n 600", "APPEND {t}log x"));

        assertThat(replies).containsExactlyInAnyOrderElementsOf(numbered("*3\r\n:%1$d\r\n:1\r\n:%1$d\r\n"));
    }

    @Test
    void onlyOneOfTheClientsThatWatchAnAbsentKeyCreatesIt() throws Exception {
        List<String> replies = onAllClients((client, round) -> {
            String key = "watched" + round;
            client.inline("WATCH " + key);
            if (client.inline("EXISTS " + key).equals(":1\r\n")) {
                return client.inline("UNWATCH");
            }
            return exec(client, "INCR " + key);
        });

        assertThat(replies).isSubsetOf("+OK\r\n", "*-1\r\n", "*1\r\n:1\r\n");
        assertThat(replies).filteredOn("*1\r\n:1\r\n"::equals).hasSize(ROUNDS);
    }

    @Test
    void aTransactionInspectsAndDeletesMoreDataThanItMayRead() throws IOException {
        int length = Limits.MAX_RESULT_BYTES / 8 + 1;
        List<String> keys = IntStream.range(0, 8).mapToObj(i -> "{large}" + i).toList();
        keys.forEach(key -> cluster.store(0).put(Bytes.utf8(key), Bytes.copyOf(new byte[length])));
        String all = String.join(" ", keys);
        try (RawClient client = new RawClient(adapters.get(1).address())) {
            assertThat(exec(
                            client,
                            keys.stream().map(key -> "GETRANGE " + key + " 0 0").toArray(String[]::new)))
                    .startsWith("-ERR transaction too large: ");

            assertThat(client.inline("WATCH " + all)).isEqualTo("+OK\r\n");
            assertThat(exec(client, "EXISTS " + all, "STRLEN {large}0", "EXPIRE {large}0 100", "DEL " + all))
                    .isEqualTo("*4\r\n:8\r\n:" + length + "\r\n:1\r\n:8\r\n");
        }
    }

    @Test
    void aTransactionUsesTheLeadersClock() throws IOException {
        int leader = cluster.awaitLeaderOf(0);
        int follower = (leader + 1) % 3;
        cluster.setClockOffset(follower, Duration.ofHours(-1));
        try (RawClient client = new RawClient(adapters.get(follower).address())) {
            client.inline("SET expiring v EX 600");
            String seconds = exec(client, "TTL expiring").substring("*1\r\n:".length());
            assertThat(Long.parseLong(seconds.strip())).isBetween(1L, 600L);
        } finally {
            cluster.setClockOffset(follower, Duration.ZERO);
        }
    }

    @Test
    void watchSeesTheChangesOfEarlierTransactionsInTheSameCommit() throws IOException {
        Bytes key = Bytes.utf8("shared");
        Bytes value = Bytes.utf8("v");
        List<Consumer<Transaction>> changes = List.of(
                transaction -> transaction.put(key, value),
                transaction -> transaction.expire(key, Expiry.after(Duration.ofHours(1))),
                transaction -> transaction.expire(key, Expiry.at(Instant.ofEpochMilli(1))),
                transaction -> transaction.delete(key));
        try (RawClient client = new RawClient(adapters.get(0).address())) {
            for (Consumer<Transaction> change : changes) {
                client.inline("SET shared v");
                client.inline("WATCH shared");
                client.inline("MULTI");
                client.inline("APPEND shared x");
                assertThat(sendBehind(0, key, change, client, "EXEC")).isEqualTo("*-1\r\n");
            }
        }
    }

    @Test
    void anAppendDoesNotExtendAValueThatHasExpiredByTheLeadersClock() throws IOException {
        int follower = (cluster.awaitLeaderOf(0) + 1) % 3;
        Bytes key = Bytes.utf8("dead");
        Expiry past = Expiry.at(Instant.now().minus(Duration.ofMinutes(30)));
        cluster.setClockOffset(follower, Duration.ofHours(-1));
        try (RawClient client = new RawClient(adapters.get(follower).address())) {
            String reply =
                    sendBehind(follower, key, transaction -> transaction.put(key, key, past), client, "APPEND dead x");

            assertThat(reply).isEqualTo(":1\r\n");
            assertThat(client.inline("GET dead")).isEqualTo("$1\r\nx\r\n");
        } finally {
            cluster.setClockOffset(follower, Duration.ZERO);
        }
    }

    /**
     * Sends a Redis command so that it runs directly after the transaction {@code change}, and returns the command's
     * reply. This method first occupies {@code key} with a transaction that waits, so that {@code change} and the
     * command line up behind that transaction on {@code node}.
     *
     * <p>A Redis command would normally run on the key's leader, which may be another node. To keep the command on
     * {@code node}, this method temporarily makes the other nodes decline all Redis commands that are forwarded to
     * them.
     */
    private static String sendBehind(
            int node, Bytes key, Consumer<Transaction> change, RawClient client, String command) throws IOException {
        List<ElastickvNode> others = List.of(cluster.node((node + 1) % 3), cluster.node((node + 2) % 3));
        others.forEach(other -> other.functions()
                .registerTransaction("elastickv.redis", (transaction, keys, request) -> Bytes.empty()));
        CompletableFuture<Boolean> proceed = new CompletableFuture<>();
        AsyncKeyValueStore store = cluster.node(node).asyncStore().withTimeout(Duration.ofSeconds(20));
        CompletableFuture<Boolean> blocking = store.transact(List.of(key), transaction -> proceed.join());
        CompletableFuture<Boolean> earlier = store.transact(List.of(key), transaction -> {
            change.accept(transaction);
            return true;
        });
        try {
            client.send(command + "\r\n");
            assertThat(client.isSilentFor(Duration.ofMillis(200))).isTrue();
        } finally {
            proceed.complete(true);
        }
        CompletableFuture.allOf(blocking, earlier).join();
        String reply = client.reply();
        // Starting an adapter registers the real function again.
        others.forEach(other ->
                RedisAdapter.builder(other).bind("127.0.0.1", 0).start().close());
        return reply;
    }

    private static String exec(RawClient client, String... commands) throws IOException {
        client.inline("MULTI");
        for (String command : commands) {
            assertThat(client.inline(command)).isEqualTo("+QUEUED\r\n");
        }
        return client.inline("EXEC");
    }

    private static List<String> numbered(String format) {
        return IntStream.rangeClosed(1, TOTAL).mapToObj(format::formatted).toList();
    }

    /** Runs the step repeatedly on concurrent clients of all adapters, and returns all results. */
    private static List<String> onAllClients(Step step) throws Exception {
        List<Callable<List<String>>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            RedisAdapter adapter = adapters.get(i % adapters.size());
            clients.add(() -> {
                List<String> replies = new ArrayList<>();
                try (RawClient client = new RawClient(adapter.address())) {
                    for (int round = 0; round < ROUNDS; round++) {
                        replies.add(step.run(client, round));
                    }
                }
                return replies;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        try {
            List<String> replies = new ArrayList<>();
            for (Future<List<String>> result : threads.invokeAll(clients)) {
                replies.addAll(result.get());
            }
            return replies;
        } finally {
            threads.shutdownNow();
        }
    }
}
