package io.elastickv.benchmarks.service;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.measure.Turns.Series;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/** Measures transfers between random pairs of ten accounts, which are in different slots. */
record TransferRun(Turns turns, BenchmarkCluster cluster) {
    private static final int THREADS = 32;
    private static final long OPENING_BALANCE = 1_000_000;
    private static final Codec<Long> NUMBERS = Codecs.int64();
    private static final List<Bytes> ACCOUNTS =
            IntStream.range(0, 10).mapToObj(i -> Bytes.utf8("account:" + i)).toList();

    /** Runs the benchmark and returns the number of failed calls. A wrong total counts as one more failure. */
    long run() throws InterruptedException {
        System.out.println("Transfers among " + ACCOUNTS.size() + " accounts");
        ACCOUNTS.forEach(account -> cluster.node(0).store().put(account, NUMBERS.encode(OPENING_BALANCE)));
        for (ElastickvNode node : cluster.nodes()) {
            node.functions().registerTransaction("transfer", (tx, pair, argument) -> transfer(tx, pair));
        }
        BiConsumer<ElastickvNode, List<Bytes>> transact =
                (node, pair) -> node.store().transact(tx -> transfer(tx, pair));
        Series alone = transfers("transact, 1 thread", 1, transact);
        List<Series> all = List.of(
                alone,
                transfers("transact, " + THREADS + " threads", THREADS, transact),
                transfers(
                        "function, " + THREADS + " threads",
                        THREADS,
                        (node, pair) -> node.functions().transact("transfer", pair, Bytes.empty())));
        turns.measure(all);
        all.stream().skip(1).forEach(contended -> contended.printRatioTo(alone));

        long total = cluster.node(0).store().transact(tx -> tx.getAll(ACCOUNTS)).values().stream()
                .mapToLong(NUMBERS::decode)
                .sum();
        long expected = OPENING_BALANCE * ACCOUNTS.size();
        System.out.println(
                total == expected
                        ? "  the total is unchanged"
                        : "  FAILED: the total is " + total + ", not " + expected);
        return all.stream().mapToLong(Series::failed).sum() + (total == expected ? 0 : 1);
    }

    private Series transfers(String name, int threads, BiConsumer<ElastickvNode, List<Bytes>> call) {
        return new Series(
                name, () -> new ThreadLoad(threads, thread -> call.accept(cluster.node(thread), randomPair())));
    }

    private static List<Bytes> randomPair() {
        int from = ThreadLocalRandom.current().nextInt(ACCOUNTS.size());
        int distance = ThreadLocalRandom.current().nextInt(1, ACCOUNTS.size());
        return List.of(ACCOUNTS.get(from), ACCOUNTS.get((from + distance) % ACCOUNTS.size()));
    }

    private static Bytes transfer(Transaction tx, List<Bytes> pair) {
        Map<Bytes, Bytes> balances = tx.getAll(pair);
        for (int side = 0; side < 2; side++) {
            long balance = NUMBERS.decode(balances.getOrDefault(pair.get(side), NUMBERS.encode(0L)));
            tx.put(pair.get(side), NUMBERS.encode(side == 0 ? balance - 1 : balance + 1));
        }
        return Bytes.empty();
    }
}
