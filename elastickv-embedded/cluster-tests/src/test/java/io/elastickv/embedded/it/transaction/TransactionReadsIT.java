package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests that transactions read consistent snapshots of keys and ranges, and what these reads cost. */
final class TransactionReadsIT extends ServicesFixture {

    /** Makes no two-phase commits, whose cleanup in the background would be counted in a later test. */
    private ElastickvNode counted;

    @BeforeAll
    void startTheCountedClient() {
        counted = cluster.startClient("counted");
        awaitThirdVersion(counted);
    }

    private PartitionedMap<String, Long, Long> partitioned(String name) {
        return node.partitionedMap(name, Codecs.utf8(), OrderedCodecs.int64(), Codecs.int64());
    }

    private static PartitionedMap.Key<String, Long> at(String partition, long sortKey) {
        return new PartitionedMap.Key<>(partition, sortKey);
    }

    private static void fill(PartitionedMap<String, Long, Long> map, String partition, int entries) {
        map.putAll(LongStream.range(0, entries).boxed().collect(Collectors.toMap(i -> at(partition, i), i -> i)));
    }

    private void putAll(Collection<Bytes> keys, String value) {
        node.store().putAll(keys.stream().collect(Collectors.toMap(Function.identity(), key -> b(value))));
    }

    private static List<Bytes> keys(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> b(prefix + i)).toList();
    }

    /** Returns a key in another shard, or in another slot if the engine has only one shard. */
    private Bytes keyInAnotherShard(Bytes key, String prefix) {
        ToIntFunction<Bytes> place = cluster.isElastic() ? cluster::shardOf : KeySlot::of;
        return keys(prefix, 100).stream()
                .filter(other -> place.applyAsInt(other) != place.applyAsInt(key))
                .findFirst()
                .orElseThrow();
    }

    /** Runs a transaction on the node without storage, and returns the number of attempts. */
    private int attemptsOf(Consumer<Transaction> before, Runnable inFirstAttempt, Consumer<Transaction> after) {
        AtomicInteger attempts = new AtomicInteger();
        client.store().transact(tx -> {
            boolean first = attempts.incrementAndGet() == 1;
            before.accept(tx);
            if (first) {
                inFirstAttempt.run();
            }
            after.accept(tx);
            return null;
        });
        return attempts.get();
    }

    private long requestsOf(Consumer<Transaction> body) {
        long before = counted.callMetrics().operations();
        AtomicInteger attempts = new AtomicInteger();
        counted.store().transact(tx -> {
            attempts.incrementAndGet();
            body.accept(tx);
            return null;
        });
        assertThat(attempts).hasValue(1);
        return counted.callMetrics().operations() - before;
    }

    @Test
    void aThousandReadsNeedAboutAThousandRequestsBesideOtherWrites() {
        List<Bytes> keys = keys("many", Transaction.MAX_KEYS);
        putAll(keys.subList(0, 900), "v");
        List<Bytes> unrelated = keys("unrelated", 50);
        long requests = requestsOf(tx -> {
            for (int i = 0; i < keys.size(); i++) {
                assertThat(tx.get(keys.get(i)).isPresent()).isEqualTo(i < 900);
                if (i % 100 == 0) {
                    putAll(unrelated, "w");
                }
            }
        });
        assertThat(requests).isBetween(1_000L, 1_100L);
    }

    @Test
    void readingAKeyThatWasJustWrittenCostsOneRequestPerShard() {
        int shards = node.cluster().shards().size();
        long requests = requestsOf(tx -> keys("recent", 100).forEach(key -> {
            node.store().put(key, b("v"));
            assertThat(tx.get(key)).contains(b("v"));
        }));
        assertThat(requests).isBetween(100L, 100L * shards);
        requests = requestsOf(tx -> keys("{recent}", 100).forEach(key -> {
            node.store().put(key, b("v"));
            assertThat(tx.get(key)).contains(b("v"));
        }));
        assertThat(requests).as("in one shard").isEqualTo(100);
    }

    @Test
    void deletesOfOtherKeysDoNotAbortATransactionThatReadAnAbsentKey() {
        Bytes absent = b("{absent}");
        Bytes other = keyInAnotherShard(absent, "afterAbsent");
        List<Bytes> unrelated = keys("{absent}", 5_000);
        int attempts = attemptsOf(
                tx -> tx.get(absent),
                () -> {
                    putAll(unrelated, "v");
                    node.store().deleteAll(unrelated);
                    node.store().put(other, b("v"));
                },
                tx -> tx.put(absent, tx.get(other).orElseThrow()));
        assertThat(attempts).isOne();
    }

    @Test
    void aChangeOfAnyEarlierKeyIsNoticedEvenAcrossASplitOrAMerge() {
        List<Bytes> keys = keys("earlier", 200);
        Bytes changed = keys.get(17);
        AtomicReference<Runnable> merge = new AtomicReference<>();
        List<Runnable> events = List.of(
                () -> {},
                () -> merge.set(cluster.splitAt(changed)),
                () -> merge.get().run());
        Bytes later = keyInAnotherShard(changed, "later");
        for (Runnable event : events) {
            putAll(keys, "old");
            int attempts = attemptsOf(
                    tx -> tx.getAll(keys),
                    () -> {
                        node.store().put(changed, b("new"));
                        event.run();
                        node.store().put(later, b("new"));
                    },
                    tx -> assertThat(tx.get(later)).isEqualTo(tx.get(changed)));
            assertThat(attempts).isEqualTo(2);
        }
    }

    @Test
    @BuiltInEngineOnly("splits a shard")
    void aSplitInTheMiddleOfAnAttemptIsNoConflict() {
        PartitionedMap<String, Long, Long> map = partitioned("split");
        fill(map, "p", 10);
        Bytes inPartition = map.storeKey(at("p", 0));
        int shard = cluster.shardOf(inPartition);
        List<Bytes> keys = keys("aroundSplit", 200);
        int attempts = attemptsOf(
                tx -> {
                    tx.getAll(keys.subList(0, 100));
                    tx.list(map.partition("p"), 5);
                },
                () -> {
                    node.admin().splitShard(shard, KeySlot.of(inPartition), PATIENCE);
                    putAll(keys.subList(100, 200), "v");
                },
                tx -> {
                    assertThat(tx.getAll(keys)).hasSize(100);
                    tx.put(map, at("p", 10), (long)
                            tx.list(map.partition("p"), 100).size());
                });
        node.admin().mergeShards(shard, PATIENCE);
        assertThat(attempts).isOne();
    }

    @Test
    void aKeyThatExpiresBetweenTwoReadsEndsTheSnapshot() {
        Bytes first = b("expiring");
        Bytes second = keyInAnotherShard(first, "expiring");
        List<Bytes> others = keys("besideExpiring", 200);
        List<Boolean> agreed = new ArrayList<>();
        for (Bytes key : List.of(first, second)) {
            node.store().put(key, b("v"), PutOptions.defaults().expiry(Expiry.after(Duration.ofSeconds(1))));
        }
        attemptsOf(
                tx -> tx.getAll(Stream.concat(others.stream(), Stream.of(first)).toList()),
                () -> await().atMost(PATIENCE)
                        .until(() -> node.store().get(second).isEmpty()),
                tx -> agreed.add(tx.get(second).equals(tx.get(first))));
        assertThat(agreed).containsExactly(true);
    }

    @Test
    void everyAttemptSeesTheSameSumInKeysAndRanges() {
        PartitionedMap<String, Long, Long> map = partitioned("sum");
        DistributedMap<String, Long> pool = numbers(node, "pool");
        List<String> partitions = List.of("a", "b", "c", "d");
        List<Bytes> padding = keys("padding", 100);
        pool.put("pool", 1_000L);
        AtomicLong turns = new AtomicLong();
        Collection<Long> sums = new ConcurrentLinkedQueue<>();
        onAllNodes(12, through -> {
            long turn = turns.incrementAndGet();
            String partition = partitions.get((int) (turn % 4));
            through.store().transact(tx -> {
                tx.put(pool, "pool", tx.get(pool, "pool").orElseThrow() - turn);
                tx.put(map, at(partition, turn), turn);
                return null;
            });
            through.store().transact(tx -> {
                tx.getAll(turn % 2 == 0 ? padding : List.of());
                long sum = 0;
                for (String each : partitions) {
                    sum += tx.list(map.partition(each), 100).stream()
                            .mapToLong(Map.Entry::getValue)
                            .sum();
                }
                return sums.add(sum + tx.get(pool, "pool").orElseThrow());
            });
        });
        assertThat(sums).containsOnly(1_000L);
    }

    @Test
    void concurrentInsertsNeverExceedALimitThatSpansTwoPartitions() {
        PartitionedMap<String, Long, Long> seats = partitioned("seats");
        AtomicLong ids = new AtomicLong();
        onAllNodes(8, through -> {
            long id = ids.incrementAndGet();
            through.store().transact(tx -> {
                if (tx.list(seats.partition("left"), 100).size()
                                + tx.list(seats.partition("right"), 100).size()
                        < 20) {
                    tx.put(seats, at(id % 2 == 0 ? "left" : "right", id), id);
                }
                return null;
            });
        });
        assertThat(seats.size()).isEqualTo(20);
    }

    @Test
    void onlyThePartOfARangeThatWasReadCausesConflicts() {
        PartitionedMap<String, Long, Long> queue = partitioned("covered");
        fill(queue, "q", 4);
        Bytes result = keyInAnotherShard(queue.storeKey(at("q", 0)), "covered");
        Consumer<Transaction> readTwo = tx -> {
            long first = tx.first(queue.partition("q")).orElseThrow().getKey();
            tx.first(queue.partition("q").after(first));
        };
        Consumer<Transaction> commit = tx -> tx.put(result, b("v"));
        Consumer<Transaction> readAndCommit = commit.andThen(tx -> tx.get(b("{" + result.toUtf8() + "}")));
        assertThat(attemptsOf(readTwo, () -> queue.put("q", 9L, 9L), commit))
                .as("an append")
                .isOne();
        assertThat(attemptsOf(readTwo, () -> queue.remove("q", 2L), readAndCommit))
                .as("a change of what was read ahead")
                .isOne();
        assertThat(attemptsOf(readTwo, () -> queue.put("q", -1L, 0L), commit))
                .as("a phantom")
                .isEqualTo(2);
        assertThat(attemptsOf(readTwo, () -> queue.partition("q").to(0L).delete(), commit))
                .as("a range delete")
                .isEqualTo(2);
    }

    @Test
    void aTransactionLocksARangeThatKeepsChanging() {
        PartitionedMap<String, Long, Long> map = partitioned("busy");
        List<CompletableFuture<Long>> writes = new ArrayList<>();
        client.store().transact(tx -> {
            tx.put(b("busyCount"), b("" + tx.list(map.partition("p"), 1_000).size()));
            long id = writes.size();
            CompletableFuture<Long> write = inThread(() -> map.put("p", id, id));
            writes.add(write);
            // If the transaction attempt has locked the range, the write blocks. Otherwise, the write completes at
            // once.
            return write.copy()
                    .completeOnTimeout(0L, 500, TimeUnit.MILLISECONDS)
                    .join();
        });
        writes.forEach(CompletableFuture::join);
        assertThat(node.store().get(b("busyCount")).orElseThrow().value()).isEqualTo(b("" + (writes.size() - 1)));
    }

    @Test
    void poppingAThousandEntriesNeedsFewRequests() {
        PartitionedMap<String, Long, Long> queue = partitioned("pop");
        fill(queue, "q", 1_000);
        long requests = requestsOf(tx -> LongStream.range(0, 990).forEach(i -> {
            assertThat(tx.first(queue.partition("q"))).contains(Map.entry(i, i));
            assertThat(tx.get(queue, at("q", i))).contains(i);
            tx.delete(queue, at("q", i));
        }));
        assertThat(requests).isLessThan(20);
        assertThat(queue.partition("q").count()).isEqualTo(10);
    }

    @Test
    void functionsThatShareADraftPopEachEntryOnceAndAFailedCallPopsNothing() {
        PartitionedMap<String, Long, Long> queue = partitioned("jobs");
        fill(queue, "q", 200);
        cluster.running()
                .forEach(member -> member.functions().registerTransaction("pop", (tx, keys, fails) -> {
                    long job = tx.first(queue.partition("q")).orElseThrow().getKey();
                    tx.delete(queue, at("q", job));
                    if (fails.length() > 0) {
                        throw new IllegalStateException("the job cannot be started");
                    }
                    return b("" + job);
                }));
        List<Bytes> declared = List.of(queue.storeKey(at("q", -1)));
        List<CompletableFuture<Optional<Long>>> calls = IntStream.range(0, 250)
                .mapToObj(i -> client.functions()
                        .transactAsync("pop", declared, i % 5 == 0 ? b("fail") : Bytes.empty())
                        .handle((job, failure) -> Optional.ofNullable(job).map(id -> Long.valueOf(id.toUtf8()))))
                .toList();
        assertThat(calls.stream().flatMap(call -> call.join().stream()))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.range(0, 200).boxed().toList());
        assertThat(queue.size()).isZero();
    }

    @Test
    void aFunctionReadsUndeclaredKeysAndRangesOfItsSlotWithoutRequests() {
        PartitionedMap<String, Long, Long> map = partitioned("local");
        fill(map, "p", 100);
        // A follower can acknowledge a write that the leader has not applied yet. The function would then run again,
        // with requests.
        cluster.running().forEach(member -> member.store().get(map.storeKey(at("p", 0))));
        AtomicLong requests = new AtomicLong();
        cluster.running()
                .forEach(member -> member.functions().registerTransaction("sum", (tx, keys, argument) -> {
                    long before = member.callMetrics().operations();
                    long sum = LongStream.range(0, 50)
                            .map(i -> tx.get(map, at("p", i)).orElseThrow())
                            .sum();
                    sum += tx.list(map.partition("p").from(50L), 100).stream()
                            .mapToLong(Map.Entry::getValue)
                            .sum();
                    requests.set(member.callMetrics().operations() - before);
                    return b("" + sum);
                }));
        assertThat(client.functions().transact("sum", List.of(map.storeKey(at("p", -1))), Bytes.empty()))
                .isEqualTo(b("4950"));
        assertThat(requests).as("only those of background work").hasValueLessThan(10);
    }

    @Test
    void rangesShowTheOwnWritesLikeASortedMap() {
        PartitionedMap<String, Long, Long> map = partitioned("model");
        NavigableMap<Long, Long> model = new TreeMap<>();
        for (long seed = 0; seed < 20; seed++) {
            long fixedSeed = seed;
            NavigableMap<Long, Long> after = node.store().transact(tx -> {
                NavigableMap<Long, Long> expected = new TreeMap<>(model);
                Random random = new Random(fixedSeed);
                for (int step = 0; step < 60; step++) {
                    long key = random.nextInt(200);
                    int action = random.nextInt(6);
                    if (action < 2) {
                        tx.put(map, at("p", key), (long) step);
                        expected.put(key, (long) step);
                    } else if (action == 2) {
                        tx.delete(map, at("p", key));
                        expected.remove(key);
                    } else if (action == 3) {
                        assertThat(tx.get(map, at("p", key))).isEqualTo(Optional.ofNullable(expected.get(key)));
                    } else {
                        long end = key + random.nextInt(60);
                        int limit = 1 + random.nextInt(12);
                        KeyRange<Long, Long> range =
                                map.partition("p").from(key).before(end);
                        NavigableMap<Long, Long> part = expected.subMap(key, true, end, false);
                        assertThat(tx.list(action == 4 ? range : range.reversed(), limit))
                                .as("seed %d, step %d", fixedSeed, step)
                                .isEqualTo((action == 4 ? part : part.descendingMap())
                                        .entrySet().stream().limit(limit).toList());
                    }
                }
                return expected;
            });
            model.clear();
            model.putAll(after);
        }
        assertThat(map.partition("p").list(1_000)).isEqualTo(List.copyOf(model.entrySet()));
    }

    @Test
    void rangesBeyondTheLimitsAreRefused() {
        PartitionedMap<String, Long, Long> map = partitioned("limits");
        fill(map, "p", 2_500);
        assertThatThrownBy(() -> node.store().transact(tx -> tx.list(map.range(), 1)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("only within one partition");
        node.store().transact(tx -> {
            for (int i = 0; i < 4; i++) {
                assertThat(tx.list(map.partition("p"), Integer.MAX_VALUE)).hasSize(2_500);
            }
            return assertThatThrownBy(() -> tx.first(map.partition("p")))
                    .hasMessageContaining("more than 10000 entries");
        });
    }

    @Test
    void aValueIsFetchedOnlyWhenItIsNeededAndMustMatchItsMetadata() {
        Bytes key = b("metadata");
        node.store().put(key, b("abc"));
        int attempts = attemptsOf(tx -> tx.metadata(key), () -> node.store().put(key, b("abcde")), tx -> {
            assertThat(tx.expire(key, Expiry.after(Duration.ofHours(1)))).isTrue();
            assertThat(tx.metadata(key).orElseThrow().timeToLive()).contains(Duration.ofHours(1));
            assertThat(tx.get(key).orElseThrow().length())
                    .isEqualTo(tx.metadata(key).orElseThrow().valueLength());
        });
        assertThat(attempts).isEqualTo(2);
        assertThat(node.store().get(key).orElseThrow().value()).isEqualTo(b("abcde"));
        assertThat(node.store().metadata(key).orElseThrow().expiresAt()).isPresent();
    }

    @Test
    void largeValuesOfOneShardArriveInSeveralAnswers() {
        List<Bytes> keys = keys("{large}", 7);
        Bytes value = Bytes.copyOf(new byte[1 << 20]);
        keys.forEach(key -> node.store().put(key, value));
        assertThat(requestsOf(
                        tx -> assertThat(tx.getAll(keys).values()).hasSize(7).containsOnly(value)))
                .isEqualTo(2);
    }
}
