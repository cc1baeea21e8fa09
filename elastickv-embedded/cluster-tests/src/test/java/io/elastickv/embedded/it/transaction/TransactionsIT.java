package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.client.call.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.node.NodeInspection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TransactionsIT extends ServicesFixture {
    @Test
    void transfersKeepTheSumInEverySnapshotAndScan() {
        DistributedMap<String, Long> accounts = numbers(node, "accounts");
        List<String> names = List.of("a", "b", "c", "d");
        names.forEach(name -> accounts.put(name, 100L));
        CompletableFuture<Boolean> transfers = inThread(() -> {
            onAllNodes(40, through -> {
                List<String> two = new ArrayList<>(names);
                Collections.shuffle(two);
                through.store().transact(tx -> {
                    tx.put(accounts, two.get(0), tx.get(accounts, two.get(0)).orElseThrow() - 1);
                    tx.put(accounts, two.get(1), tx.get(accounts, two.get(1)).orElseThrow() + 1);
                    return null;
                });
            });
            return true;
        });
        do {
            assertThat(sum(client
                            .store()
                            .snapshot(names.stream().map(accounts::storeKey).toList())
                            .values()
                            .stream()
                            .map(VersionedValue::value)))
                    .isEqualTo(400);
            assertThat(accounts.snapshot().values().stream()
                            .mapToLong(Long::longValue)
                            .sum())
                    .isEqualTo(400);
        } while (!transfers.isDone());
        transfers.join();
    }

    private static long sum(Stream<Bytes> values) {
        return values.mapToLong(Codecs.int64()::decode).sum();
    }

    @Test
    void aKeyThatCameAndWentBetweenTwoReadsIsNoticed() {
        AtomicInteger runs = new AtomicInteger();
        client.store().transact(tx -> {
            assertThat(tx.get(b("ghost"))).isEmpty();
            if (runs.incrementAndGet() == 1) {
                node.store().put(b("ghost"), b(""));
                node.store().delete(b("ghost"));
            }
            return tx.get(b("other"));
        });
        assertThat(runs.get()).isGreaterThan(1);
    }

    @Test
    void aKeyThatAllTransactionsReadCanStillBeWrittenAndCleared() {
        AtomicBoolean done = new AtomicBoolean();
        AtomicLong committed = new AtomicLong();
        List<CompletableFuture<Boolean>> readers = IntStream.range(0, 16)
                .mapToObj(i -> inThread(() -> {
                    while (!done.get()) {
                        client.store().transact(tx -> {
                            tx.put(b("copy" + i), tx.get(b("config")).orElse(b("")));
                            return null;
                        });
                        committed.incrementAndGet();
                    }
                    return true;
                }))
                .toList();
        try {
            await().atMost(PATIENCE).until(() -> committed.get() > 100);
            assertThat(node.store().put(b("config"), b("new"))).isPositive();
            node.store().clear();
            assertThat(node.store().get(b("config"))).isEmpty();
        } finally {
            done.set(true);
            readers.forEach(CompletableFuture::join);
        }
    }

    @Test
    void aKeyThatIsWrittenWithoutAPauseDoesNotStarveATransaction() {
        AtomicBoolean done = new AtomicBoolean();
        List<CompletableFuture<Long>> writers = IntStream.range(0, 8)
                .mapToObj(i -> inThread(() -> {
                    long count = 0;
                    for (; !done.get(); count++) {
                        node.store().increment(b("ekv:map:busy:k"), 1);
                    }
                    return count;
                }))
                .toList();
        DistributedMap<String, Long> map = numbers(client, "busy");
        try {
            for (int i = 0; i < 20; i++) {
                AtomicInteger runs = new AtomicInteger();
                client.store().transact(tx -> {
                    assertThat(runs.incrementAndGet()).isLessThan(10);
                    tx.put(
                            map,
                            "moved",
                            tx.get(map, "k").orElse(0L) + tx.get(map, "moved").orElse(0L));
                    tx.put(map, "k", 0L);
                    return null;
                });
            }
        } finally {
            done.set(true);
        }
        assertThat(writers.stream().mapToLong(CompletableFuture::join).sum())
                .isEqualTo(map.get("k").orElseThrow() + map.get("moved").orElseThrow());
    }

    @Test
    void onlyTheLastValueOfAKeyCountsAgainstTheLimit() {
        Bytes large = Bytes.copyOf(new byte[1 << 20]);
        node.store().transact(tx -> {
            IntStream.range(0, 5).forEach(i -> tx.put(b("rewritten"), large));
            return null;
        });
        assertThat(node.store().delete(b("rewritten"))).isTrue();
    }

    @Test
    void aBodyThatOutlastsTheTimeoutIsToldSo() {
        AtomicBoolean started = new AtomicBoolean();
        Throwable failure = null;
        // A short timeout can expire before the transaction's code has started, and the call then fails with a
        // different error.
        for (long millis = 1; !started.get() && millis < 5_000; millis *= 2) {
            Duration timeout = Duration.ofMillis(millis);
            failure = catchThrowable(() -> node.store().withTimeout(timeout).transact(tx -> {
                started.set(true);
                await().pollDelay(timeout.plusMillis(5)).until(() -> true);
                tx.put(b("late"), b(""));
                return null;
            }));
            assertThat(failure).isInstanceOf(UnavailableException.class);
        }
        assertThat(failure).hasMessageContaining("timed out before its next step");
    }

    @Test
    void aBodySeesItsWritesAndWhatItThrowsLeavesNothing() {
        assertThatThrownBy(() -> node.store().transact(tx -> {
                    tx.put(b("own"), b("1"));
                    assertThat(tx.get(b("own"))).contains(b("1"));
                    IntStream.range(0, Transaction.MAX_KEYS).forEach(i -> tx.delete(b("many" + i)));
                    return null;
                }))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("the limits are 1000 keys");
        assertThat(node.store().get(b("own"))).isEmpty();
    }

    @Test
    void whatADeadClientLeftIsFinishedIfCommittedAndOtherwiseUndone(@TempDir Path directory) throws Exception {
        TransactionId undecided = prepare(1, "undone");
        TransactionId decided = prepare(2, "finished");
        assertThat(commit(decided, "finished")).isInstanceOf(CommandResult.BatchDone.class);
        Grant held = node.coordination().mutex("restored").acquire();
        Map<Bytes, Bytes> scanned = new HashMap<>();
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        client.backups().scan(b("finish"), PATIENCE, scanned::put);
        assertThat(scanned).containsOnlyKeys(b("finished"));

        assertThat(client.store().get(b("finished"))).isPresent();
        await().atMost(PATIENCE)
                .until(() ->
                        ((TransactionResult.Decided) send(new TransactionCommand.Resolve(undecided, false))).aborted());
        assertThat(commit(undecided, "undone")).isInstanceOf(TransactionResult.Decided.class);
        assertThat(client.store().get(b("undone"))).isEmpty();

        try (ElastickvNode restored = Elastickv.builder()
                .name("restored")
                .requestTimeout(PATIENCE)
                .port(FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("data"))
                .start()) {
            restored.backups().importFrom(directory.resolve("backup"), ImportMode.INTO_EMPTY, PATIENCE);
            assertThat(restored.store().keys())
                    .contains(b("primary"), b("finished"))
                    .doesNotContain(b("undone"));
            assertThat(restored.coordination()
                            .mutex("restored")
                            .acquire()
                            .fence()
                            .token())
                    .isGreaterThan(held.fence().token());
        }
    }

    private TransactionId prepare(long number, String key) {
        TransactionId id = new TransactionId(number, 0, KeySlot.of(b("primary")), System.currentTimeMillis() + 600_000);
        assertThat(send(new TransactionCommand.Prepare(id, KeySlot.of(b(key)), put(key))))
                .isEqualTo(new CommandResult.BatchDone(true, List.of()));
        return id;
    }

    private CommandResult commit(TransactionId id, String prepared) {
        return send(new TransactionCommand.Commit(id, List.of(KeySlot.of(b(prepared))), put("primary")));
    }

    private static Command.AtomicBatch put(String key) {
        return SlotBatch.of(Batch.builder().put(b(key), b("value")).build()).command();
    }

    private CommandResult send(TransactionCommand command) {
        return NodeInspection.send(node, command);
    }
}
