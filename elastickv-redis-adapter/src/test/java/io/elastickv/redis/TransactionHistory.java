package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs random transactions from several clients on a few keys, and checks that the transactions are serializable. The
 * method is that of Elle, by Kingsbury and Alvaro.
 *
 * <p>Each key holds a list, and a transaction writes by appending its own number. A list that was read thus shows which
 * writers came before the read. The key's final list shows which writers came after the read. If the graph of these
 * orderings has no cycle, a serial order explains all replies.
 */
final class TransactionHistory {

    private static final List<String> KEYS = List.of("{h}x", "{h}y", "{h}z");

    /** The list of transaction numbers that a transaction read from a key. */
    private record Read(int transaction, String key, List<Integer> value) {}

    private final long seed;
    private final List<Read> reads = new ArrayList<>();
    /** Maps each transaction to the transactions that must be ordered after it. */
    private final Map<Integer, Set<Integer>> after = new HashMap<>();

    private TransactionHistory(long seed) {
        this.seed = seed;
    }

    /**
     * Runs {@code transactions} transactions on each of {@code clients} clients and checks the history. The clients are
     * assigned to the addresses in round-robin order.
     */
    static void check(List<InetSocketAddress> addresses, int clients, int transactions) throws Exception {
        TransactionHistory history = new TransactionHistory(Long.getLong("elastickv.seed", System.nanoTime()));
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                int client = i;
                InetSocketAddress address = addresses.get(i % addresses.size());
                running.add(threads.submit(() -> {
                    history.run(address, client, transactions);
                    return null;
                }));
            }
            for (Future<?> each : running) {
                each.get();
            }
        } finally {
            threads.shutdownNow();
        }
        try (RawClient client = new RawClient(addresses.get(0))) {
            history.check(client);
        }
    }

    private void run(InetSocketAddress address, int client, int transactions) throws IOException {
        Random random = new Random(seed + client);
        try (RawClient redis = new RawClient(address)) {
            for (int i = 0; i < transactions; i++) {
                int number = client * transactions + i;
                List<String> readKeys = new ArrayList<>();
                StringBuilder commands = new StringBuilder(RawClient.array("MULTI"));
                int size = 1 + random.nextInt(4);
                for (int j = 0; j < size; j++) {
                    String key = KEYS.get(random.nextInt(KEYS.size()));
                    boolean reads = random.nextBoolean();
                    readKeys.add(reads ? key : "");
                    commands.append(reads ? RawClient.array("GET", key) : RawClient.array("APPEND", key, number + " "));
                }
                redis.send(commands + RawClient.array("EXEC"));
                for (int j = 0; j <= size; j++) {
                    assertThat(redis.reply()).isEqualTo(j == 0 ? "+OK\r\n" : "+QUEUED\r\n");
                }
                String[] replies = redis.reply().split("\r\n");
                assertThat(replies[0]).isEqualTo("*" + size);
                // The transactions of one client must take effect in the client's order.
                add(number, readKeys, replies, i == 0 ? number : number - 1);
            }
        }
    }

    private synchronized void add(int number, List<String> readKeys, String[] replies, int previous) {
        before(previous, number);
        int line = 1;
        for (String key : readKeys) {
            if (key.isEmpty() || replies[line].equals("$-1")) {
                if (!key.isEmpty()) {
                    reads.add(new Read(number, key, List.of()));
                }
                line++;
            } else {
                reads.add(new Read(number, key, numbers(replies[line + 1])));
                line += 2;
            }
        }
    }

    private static List<Integer> numbers(String value) {
        return value.isBlank()
                ? List.of()
                : Arrays.stream(value.trim().split(" ")).map(Integer::valueOf).toList();
    }

    private void before(int first, int second) {
        after.computeIfAbsent(second, number -> new HashSet<>());
        if (first != second) {
            after.computeIfAbsent(first, number -> new HashSet<>()).add(second);
        }
    }

    private void check(RawClient client) throws IOException {
        Map<String, List<Integer>> last = new HashMap<>();
        for (String key : KEYS) {
            String reply = client.command("GET", key);
            List<Integer> writers = numbers(reply.substring(reply.indexOf('\n') + 1));
            last.put(key, writers);
            for (int i = 1; i < writers.size(); i++) {
                before(writers.get(i - 1), writers.get(i));
            }
        }
        for (Read read : reads) {
            List<Integer> writers = last.get(read.key);
            int length = read.value.size();
            assertThat(read.value).as("seed %d, %s", seed, read).isEqualTo(writers.subList(0, length));
            if (length > 0) {
                before(read.value.get(length - 1), read.transaction);
            }
            if (length < writers.size()) {
                before(read.transaction, writers.get(length));
            }
        }
        assertThat(cyclic())
                .as("seed %d: transactions in a cycle, or after one", seed)
                .isEmpty();
    }

    /**
     * Repeatedly removes the transactions that have no predecessor and returns the rest, which is empty unless there is
     * a cycle.
     */
    private Set<Integer> cyclic() {
        Map<Integer, Integer> predecessors = new HashMap<>();
        after.forEach((number, later) -> later.forEach(each -> predecessors.merge(each, 1, Integer::sum)));
        Set<Integer> left = new HashSet<>(after.keySet());
        Deque<Integer> free = new ArrayDeque<>(left);
        free.removeAll(predecessors.keySet());
        while (!free.isEmpty()) {
            int number = free.remove();
            left.remove(number);
            for (int later : after.get(number)) {
                if (predecessors.merge(later, -1, Integer::sum) == 0) {
                    free.add(later);
                }
            }
        }
        return left;
    }
}
