package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that code which reads keys one after another needs few requests, and that only a run on a consistent snapshot
 * takes effect. The member has a replica of every key, and the client has none.
 */
final class BatchedReadsIT extends ServicesFixture {

    private static final int KEYS = 900;

    private final AtomicInteger runs = new AtomicInteger();

    private List<Bytes> fill(String prefix, int count, IntFunction<String> value) {
        node.store()
                .putAll(IntStream.range(0, count)
                        .boxed()
                        .collect(Collectors.toMap(i -> b(prefix + i), i -> b(value.apply(i)))));
        return IntStream.range(0, count).mapToObj(i -> b(prefix + i)).toList();
    }

    private <T> T batched(ElastickvNode through, Function<Transaction, T> code) {
        runs.set(0);
        return through.store()
                .transact(tx -> ((NodeInternals.InternalTransaction) tx).withBatchedReads(() -> {
                    runs.incrementAndGet();
                    return code.apply(tx);
                }));
    }

    private static long number(Transaction tx, Bytes key) {
        return Long.parseLong(tx.get(key).orElseThrow().toUtf8());
    }

    private static long sum(Transaction tx, List<Bytes> keys) {
        return keys.stream().mapToLong(key -> number(tx, key)).sum();
    }

    @Test
    void codeThatToleratesAbsentKeysNeedsFewRequestsWithoutAReplica() {
        List<Bytes> keys = fill("tolerant", KEYS, i -> "v");
        long before = client.callMetrics().operations();
        long present = batched(
                client,
                tx -> keys.stream().filter(key -> tx.get(key).isPresent()).count());
        assertThat(present).isEqualTo(KEYS);
        assertThat(runs).hasValue(2);
        assertThat(client.callMetrics().operations() - before).isLessThan(KEYS / 8);
    }

    @Test
    void codeThatFailsOnAnAbsentKeyNeedsFarFewerRequestsThanKeys() {
        List<Bytes> keys = fill("strict", KEYS, Integer::toString);
        for (ElastickvNode through : List.of(node, client)) {
            long before = through.callMetrics().operations();
            long total = batched(through, tx -> sum(tx, keys));
            assertThat(total).isEqualTo(KEYS * (KEYS - 1L) / 2);
            assertThat(through.callMetrics().operations() - before).isLessThan(KEYS / 3);
        }
    }

    @Test
    void aLinkedListIsWalkedInLogarithmicallyManyRuns() {
        fill("link", 400, i -> i == 399 ? "end" : "link" + (i + 1));
        int length = batched(client, tx -> {
            int links = 0;
            for (Bytes key = b("link0"); key != null && !key.equals(b("end")); links++) {
                ((NodeInternals.InternalTransaction) tx).step();
                key = tx.get(key).orElse(null);
            }
            return links;
        });
        assertThat(length).isEqualTo(400);
        assertThat(runs.get()).isLessThan(8);
    }

    @Test
    void theWritesAndTheExceptionOfAMisledRunAreDiscarded() {
        List<Bytes> keys = fill("misled", 30, i -> "v");
        batched(client, tx -> {
            long absent =
                    keys.stream().filter(key -> tx.metadata(key).isEmpty()).count();
            tx.put(b("misled-absent-" + absent), b("v"));
            if (absent > 0) {
                tx.put(b("misled-write"), b("v"));
                throw new IllegalStateException("a key is absent");
            }
            return true;
        });
        assertThat(runs).hasValue(2);
        assertThat(node.store().get(b("misled-write"))).isEmpty();
        assertThat(node.store().get(b("misled-absent-0"))).isPresent();
    }

    @Test
    void theExceptionOfARunWithRightGuessesReachesTheCaller() {
        List<Bytes> keys = fill("failing", 30, i -> "1");
        assertThatThrownBy(() -> batched(node, tx -> {
                    throw new IllegalStateException("sum " + sum(tx, keys));
                }))
                .hasMessage("sum 30");
    }

    @Test
    void aKeyThatChangesAfterItWasGuessedMakesTheCodeRunAgain() {
        List<Bytes> keys = fill("changing", 40, i -> "1");
        long total = batched(node, tx -> {
            long first = sum(tx, keys.subList(0, 30));
            if (runs.get() == 1) {
                client.store().transact(other -> {
                    other.put(keys.get(29), b("0"));
                    other.put(keys.get(39), b("2"));
                    return true;
                });
            }
            return first + sum(tx, keys.subList(30, 40));
        });
        assertThat(total).isEqualTo(40);
        assertThat(runs.get()).isGreaterThan(1);
    }

    @Test
    void theCommitValidatesGuessedKeys() {
        List<Bytes> keys = fill("validated", 30, i -> "1");
        AtomicBoolean first = new AtomicBoolean(true);
        node.store().transact(tx -> {
            long total = ((NodeInternals.InternalTransaction) tx).withBatchedReads(() -> sum(tx, keys));
            if (first.getAndSet(false)) {
                client.store().putAll(Map.of(keys.get(29), b("11")));
            }
            tx.put(b("validated-sum"), b(Long.toString(total)));
            return true;
        });
        assertThat(node.store().get(b("validated-sum")).orElseThrow().value()).isEqualTo(b("40"));
    }

    @Test
    void aSumStaysConstantDuringTransfersBetweenTheKeys() {
        List<Bytes> keys = fill("account", 60, i -> "100");
        CompletableFuture<Void> transfers = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 60; i++) {
                Bytes from = keys.get(i);
                Bytes to = keys.get((i + 23) % 60);
                cluster.store(1).transact(tx -> {
                    tx.put(from, b(Long.toString(number(tx, from) - 7)));
                    tx.put(to, b(Long.toString(number(tx, to) + 7)));
                    return true;
                });
            }
        });
        do {
            for (ElastickvNode through : List.of(node, client)) {
                long total = batched(through, tx -> sum(tx, keys));
                assertThat(total).isEqualTo(6_000);
            }
        } while (!transfers.isDone());
        transfers.join();
    }
}
