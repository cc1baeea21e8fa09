package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Fence;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.Functions;
import io.elastickv.api.Grant;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests transaction functions and transactions with declared keys, which share commits. */
final class ExecutorIT extends ServicesFixture {

    private void registerEverywhere(String name, Functions.TransactionFunction function) {
        cluster.running().forEach(member -> member.functions().registerTransaction(name, function));
    }

    private static long number(Transaction transaction, Bytes key) {
        return transaction.get(key).map(value -> Long.parseLong(value.toUtf8())).orElse(0L);
    }

    private static long add(Transaction transaction, Bytes key, long delta) {
        long sum = number(transaction, key) + delta;
        transaction.put(key, b(Long.toString(sum)));
        return sum;
    }

    private static void block(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void aTransactionThatTimesOutSaysWhatItWasWaitingFor() {
        Bytes key = b("timeout-cause");
        KeyValueStore hasty = node.store().withTimeout(Duration.ofSeconds(1));
        CountDownLatch proceed = occupy(node.store(), key);
        try {
            assertThatThrownBy(() -> hasty.async()
                            .transact(List.of(key), transaction -> true)
                            .join())
                    .hasMessageContaining("the transaction timed out")
                    .hasMessageContaining("calls on the same keys")
                    .hasMessageNotContaining("function");
            assertThatThrownBy(() -> hasty.async()
                            .transact(List.of(b("timeout-own-code")), transaction -> {
                                block(proceed);
                                return true;
                            })
                            .join())
                    .hasMessageContaining("its own code was running");
        } finally {
            proceed.countDown();
        }
    }

    /** Starts a call that occupies the key. All later calls on the key wait until the test opens the returned latch. */
    private CountDownLatch occupy(KeyValueStore store, Bytes key) {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        CompletableFuture<Boolean> unused = store.async().transact(List.of(key), transaction -> {
            started.countDown();
            block(proceed);
            return true;
        });
        block(started);
        return proceed;
    }

    @Test
    void contendedTransfersOfEveryKindKeepTheTotal() {
        List<Bytes> accounts =
                IntStream.range(0, 10).mapToObj(i -> b("account" + i)).toList();
        BiConsumer<Transaction, List<Bytes>> transfer = (transaction, keys) -> {
            add(transaction, keys.get(0), -1);
            add(transaction, keys.get(1), 1);
        };
        registerEverywhere("transfer", (transaction, keys, argument) -> {
            transfer.accept(transaction, keys);
            return argument;
        });
        long[] expected = new long[accounts.size()];
        Random random = new Random(1);
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            int from = random.nextInt(10);
            int to = (from + 1 + random.nextInt(9)) % 10;
            expected[from]--;
            expected[to]++;
            List<Bytes> keys = List.of(accounts.get(from), accounts.get(to));
            ElastickvNode through = i % 4 == 3 ? client : cluster.node(i % 4);
            Function<Transaction, Boolean> body = transaction -> {
                transfer.accept(transaction, keys);
                return true;
            };
            if (i % 15 == 0) {
                calls.add(through.store().async().transact(body));
            } else if (i % 3 == 0) {
                calls.add(through.store().async().transact(keys, body));
            } else {
                calls.add(through.functions().transactAsync("transfer", keys, Bytes.empty()));
            }
        }
        calls.forEach(CompletableFuture::join);
        long[] balances = node.store()
                .transact(
                        accounts,
                        transaction -> accounts.stream()
                                .mapToLong(account -> number(transaction, account))
                                .toArray());
        assertThat(balances).containsExactly(expected);
    }

    @Test
    void waitingCallsRunInOrderAndShareOneCommitAcrossSlots() {
        List<Bytes> keys = List.of(b("order-a"), b("order-b"));
        CountDownLatch proceed = occupy(node.store(), keys.get(0));
        List<CompletableFuture<Long>> calls = IntStream.range(0, 100)
                .mapToObj(i -> node.store().async().transact(keys, transaction -> {
                    add(transaction, keys.get(1), 1);
                    if (i == 50) {
                        throw new IllegalStateException("changes nothing");
                    }
                    return add(transaction, keys.get(0), 1);
                }))
                .toList();
        long operations = node.callMetrics().operations();
        proceed.countDown();

        for (int i = 0; i < calls.size(); i++) {
            if (i == 50) {
                assertThatThrownBy(calls.get(i)::join).hasRootCauseMessage("changes nothing");
            } else {
                assertThat(calls.get(i).join()).isEqualTo(i < 50 ? i + 1 : i);
            }
        }
        assertThat(node.callMetrics().operations() - operations).isLessThan(100);
        assertThat(node.store().get(keys.get(1)).orElseThrow().value()).isEqualTo(b("99"));
    }

    @Test
    void aCallDoesNotSeeAnEarlierWriteThatHasAlreadyExpired() {
        Bytes key = b("expired");
        CountDownLatch proceed = occupy(node.store(), key);
        CompletableFuture<Boolean> first = node.store().async().transact(List.of(key), transaction -> {
            transaction.put(key, b("41"), Expiry.at(Instant.now().minusSeconds(60)));
            return true;
        });
        CompletableFuture<Long> second = node.store().async().transact(List.of(key), transaction -> {
            long next = number(transaction, key) + 1;
            transaction.put(key, b(Long.toString(next)), Expiry.keep());
            return next;
        });
        proceed.countDown();

        assertThat(first.join()).isTrue();
        assertThat(second.join()).isEqualTo(1);
        assertThat(node.store().get(key).orElseThrow().value()).isEqualTo(b("1"));
    }

    @Test
    void aHungBodyBlocksNeitherItsSlotNorItsKeyBeyondItsTimeout() {
        KeyValueStore hurried = node.store().withTimeout(Duration.ofSeconds(2));
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CountDownLatch proceed = new CountDownLatch(1);
        try {
            // Retry, because on a stalled machine the short timeout can end a call before the transaction's code has
            // started.
            await().atMost(PATIENCE).until(() -> {
                CompletableFuture<Boolean> call = hurried.async().transact(List.of(b("{hung}1")), transaction -> {
                    started.complete(true);
                    block(proceed);
                    return true;
                });
                CompletableFuture.anyOf(started, call.exceptionally(timeout -> false))
                        .join();
                return started.isDone();
            });
            for (Bytes key : List.of(b("{hung}2"), b("{hung}1"))) {
                assertThat(node.store().<Long>transact(List.of(key), transaction -> add(transaction, key, 1)))
                        .isEqualTo(1);
            }
        } finally {
            proceed.countDown();
        }
    }

    @Test
    void aLostFenceFailsOnlyTheCallThatRequiredIt() throws Exception {
        Bytes key = b("fenced");
        Fence lost;
        try (Grant grant = node.coordination().mutex("executor-fence").acquire()) {
            lost = grant.fence();
        }
        CountDownLatch proceed = occupy(node.store(), key);
        CompletableFuture<Long> fenced = node.store().async().transact(List.of(key), transaction -> {
            transaction.require(lost);
            return add(transaction, key, 100);
        });
        CompletableFuture<Long> other =
                node.store().async().transact(List.of(key), transaction -> add(transaction, key, 1));
        proceed.countDown();

        assertThatThrownBy(fenced::join).hasCauseInstanceOf(FenceLostException.class);
        assertThat(other.join()).isEqualTo(1);

        registerEverywhere("fenced", (transaction, keys, argument) -> {
            transaction.require(lost);
            return argument;
        });
        assertThatThrownBy(() -> client.functions().transact("fenced", List.of(key), b("")))
                .isInstanceOfSatisfying(
                        FenceLostException.class, e -> assertThat(e.fence()).isEqualTo(lost));
    }

    @Test
    void aCallThatIsRepeatedAfterAFailoverReturnsItsFirstResult() {
        Bytes key = b("failover");
        AtomicInteger runs = new AtomicInteger();
        int leader = cluster.awaitLeaderOf(key);
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        registerEverywhere("numbered", (transaction, keys, argument) -> {
            running.countDown();
            block(proceed);
            Bytes run = b("run " + runs.incrementAndGet());
            transaction.put(key, transaction.get(key).isEmpty() ? run : b("applied twice"));
            return run;
        });
        int caller = (leader + 1) % 3;
        int witness = (leader + 2) % 3;
        CompletableFuture<Bytes> call = cluster.node(caller).functions().transactAsync("numbered", List.of(key), b(""));
        block(running);
        // The leader commits with the third node, but its answer never reaches the caller.
        cluster.cutOneWay(leader, caller);
        proceed.countDown();
        // The function may run more than once, because the caller retries if the commit is slow. Any of the runs may be
        // the one that commits, so read the committed value from the store.
        Bytes committed = await().atMost(PATIENCE)
                .until(() -> cluster.store(witness).get(key), Optional::isPresent)
                .orElseThrow()
                .value();
        cluster.crash(leader);
        cluster.heal();

        Bytes result = call.join();
        cluster.restart(leader);
        cluster.awaitReady();
        node = cluster.node(0);
        assertThat(result).isEqualTo(committed);
        assertThat(node.store().get(key).orElseThrow().value()).isEqualTo(committed);
    }

    @Test
    void storedResultsAreInvisibleToApplications() {
        Bytes key = b("{invisible}");
        registerEverywhere("count", (transaction, keys, argument) -> b(Long.toString(add(transaction, key, 1))));
        for (int i = 1; i <= 3; i++) {
            assertThat(client.functions().transact("count", List.of(key), b("")))
                    .isEqualTo(b(Integer.toString(i)));
        }
        assertThat(node.store().slot(KeySlot.of(key)).keys(10)).containsExactly(key);
    }

    @Test
    void aTransactionReadsSeveralEntriesOfAMapAndChangesAnExpiry() {
        DistributedMap<String, Long> map = numbers(node, "several");
        map.putAll(Map.of("a", 1L, "b", 2L));
        Bytes a = map.storeKey("a");
        long version = node.store().get(a).orElseThrow().version();

        Map<String, Long> seen = node.store().transact(transaction -> {
            transaction.put(map, "c", 3L);
            assertThat(transaction.expire(a, Expiry.after(Duration.ofHours(1)))).isTrue();
            assertThat(transaction.expire(map.storeKey("none"), Expiry.never())).isFalse();
            assertThat(transaction.getVersioned(map.storeKey("c")).orElseThrow().version())
                    .isZero();
            return transaction.getAll(map, List.of("c", "none", "a", "b"));
        });

        assertThat(seen).containsExactly(Map.entry("c", 3L), Map.entry("a", 1L), Map.entry("b", 2L));
        VersionedValue after = node.store().get(a).orElseThrow();
        assertThat(after.version()).isEqualTo(version);
        assertThat(after.expiresAt()).isPresent();
    }

    @Test
    void onlyACallWithinOneSlotMayExceedTheLimitsOfATransaction() {
        Bytes large = Bytes.copyOf(new byte[Transaction.MAX_BYTES + 1]);
        Function<Transaction, Boolean> body = transaction -> {
            transaction.put(b("{large}1"), large);
            return true;
        };
        assertThat(node.store().transact(List.of(b("{large}2")), body)).isTrue();
        assertThatThrownBy(() -> node.store().transact(List.of(b("elsewhere")), body))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("split it into smaller transactions");
    }

    @Test
    void overwrittenPutsOfASharedCommitStayOutOfTheLog() {
        Bytes key = b("overwritten");
        Bytes value = Bytes.copyOf(new byte[2_000]);
        CountDownLatch proceed = occupy(node.store(), key);
        List<CompletableFuture<Boolean>> calls = IntStream.range(0, 100)
                .mapToObj(i -> node.store().async().transact(List.of(key), transaction -> {
                    transaction.put(key, value, i == 0 ? Expiry.after(Duration.ofHours(1)) : Expiry.keep());
                    return true;
                }))
                .toList();
        long logBytes = node.metrics().logBytes();
        proceed.countDown();
        calls.forEach(CompletableFuture::join);

        assertThat(node.metrics().logBytes() - logBytes).isLessThan(50L * value.length());
        assertThat(node.store().get(key).orElseThrow().expiresAt()).isPresent();
    }

    @Test
    void contendedTransactionsWithoutDeclaredKeysReadOnlyCommittedValues() {
        Set<Long> versions = ConcurrentHashMap.newKeySet();
        List<Bytes> keys = IntStream.range(0, 6).mapToObj(i -> b("learned" + i)).toList();
        AtomicInteger runs = new AtomicInteger();
        List<CompletableFuture<Long>> calls = IntStream.range(0, 240)
                .mapToObj(i -> node.store().async().transact(transaction -> {
                    // Some runs also read a key that the transaction's earlier runs did not use.
                    int run = runs.incrementAndGet();
                    for (Bytes key : List.of(keys.get(i % 6), keys.get((run % 5 == 0 ? run : i + 1) % 6))) {
                        transaction.getVersioned(key).ifPresent(found -> versions.add(found.version()));
                    }
                    add(transaction, keys.get((i + 1) % 6), 1);
                    return add(transaction, keys.get(i % 6), 1);
                }))
                .toList();
        calls.forEach(CompletableFuture::join);

        assertThat(keys)
                .allSatisfy(key ->
                        assertThat(node.store().get(key).orElseThrow().value()).isEqualTo(b("80")));
        assertThat(versions).as("an uncommitted value has the version 0").doesNotContain(0L);
    }
}
