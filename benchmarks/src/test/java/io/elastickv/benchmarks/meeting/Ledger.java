package io.elastickv.benchmarks.meeting;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Transaction;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Makes bank transfers, and checks an earlier state against them. All accounts open with zero. Thread-safe. */
final class Ledger {
    private static final int ACCOUNTS = 16;

    /** A transfer, which also stores its receipt as a key. */
    private record Transfer(Bytes receipt, int from, int to, long amount, long startMillis, long acknowledgedMillis) {}

    private final Queue<Transfer> transfers = new ConcurrentLinkedQueue<>();
    private final AtomicInteger begun = new AtomicInteger();
    private final AtomicInteger acknowledged = new AtomicInteger();

    static Bytes account(int number) {
        return Bytes.utf8("account" + number);
    }

    int acknowledged() {
        return acknowledged.get();
    }

    void transfer(KeyValueStore store, Random random) {
        Bytes receipt = Bytes.utf8("receipt" + begun.incrementAndGet());
        int from = random.nextInt(ACCOUNTS);
        int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
        long amount = random.nextLong(1, 1_000_000);
        long startMillis = System.currentTimeMillis();
        long acknowledgedMillis;
        try {
            store.transact(tx -> {
                add(tx, account(from), -amount);
                add(tx, account(to), amount);
                tx.put(receipt, Bytes.empty());
                return true;
            });
            acknowledgedMillis = System.currentTimeMillis();
            acknowledged.incrementAndGet();
        } catch (ElastickvException e) {
            acknowledgedMillis = Long.MAX_VALUE;
        }
        transfers.add(new Transfer(receipt, from, to, amount, startMillis, acknowledgedMillis));
    }

    private static void add(Transaction tx, Bytes key, long amount) {
        tx.put(
                key,
                Codecs.int64().encode(tx.get(key).map(Codecs.int64()::decode).orElse(0L) + amount));
    }

    /** Checks the state of a moment, and returns how long before that moment the first missing transfer had ended. */
    long check(Map<Bytes, Bytes> state, long momentMillis) {
        long[] expected = new long[ACCOUNTS];
        long missingMillis = 0;
        for (Transfer transfer : transfers) {
            if (state.containsKey(transfer.receipt)) {
                assertThat(transfer.startMillis)
                        .as("the start of a restored transfer")
                        .isLessThanOrEqualTo(momentMillis);
                expected[transfer.from] -= transfer.amount;
                expected[transfer.to] += transfer.amount;
            } else {
                missingMillis = Math.max(missingMillis, momentMillis - transfer.acknowledgedMillis);
            }
        }
        long[] balances = IntStream.range(0, ACCOUNTS)
                .mapToObj(number ->
                        state.getOrDefault(account(number), Codecs.int64().encode(0L)))
                .mapToLong(Codecs.int64()::decode)
                .toArray();
        assertThat(LongStream.of(balances).sum()).as("the total").isZero();
        assertThat(balances).as("the balances, compared with the receipts").isEqualTo(expected);
        assertThat(missingMillis)
                .as("the age of a missing transfer in milliseconds")
                .isLessThan(1_000);
        return missingMillis;
    }
}
