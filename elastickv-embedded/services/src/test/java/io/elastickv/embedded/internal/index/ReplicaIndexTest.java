package io.elastickv.embedded.internal.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaIndexTest {

    private static final byte[] PREFIX = ReservedKeys.mapPrefix("m");

    /** Writes arrive between the worker's steps, and the memory for their notes runs out never, often or always. */
    @ParameterizedTest
    @ValueSource(ints = {1 << 30, 1_000, 0})
    void theIndexCatchesUpWhenItsBacklogOverflows(int backlogBytes) {
        Random random = new Random(backlogBytes);
        Map<String, Byte> model = new TreeMap<>();
        AtomicLong free = new AtomicLong(backlogBytes);
        try (var machine = ShardStateMachine.create(
                0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.HEAP, StorageOptions.DEFAULTS)) {
            Runnable write = () -> {
                String name = "{" + random.nextInt(3) + "}" + random.nextInt(200);
                byte[] key = Rows.concat(PREFIX, name.getBytes(UTF_8));
                byte term = (byte) random.nextInt(-1, 3);
                model.put(name, term);
                Command command = term < 0
                        ? new Command.Delete(key, Precondition.ALWAYS, false)
                        : new Command.Put(key, new byte[] {term}, Precondition.ALWAYS, ExpiryChange.NEVER, false);
                apply(machine, command);
            };
            ReplicaIndex index = new ReplicaIndex(machine, PREFIX, free, () -> {});
            index.changes.start();
            for (int round = 0; round < 30; round++) {
                IntStream.range(0, 100).forEach(i -> write.run());
                takeTurn(index, write);
                CompletableFuture<IndexProtocol.Status> ready = new CompletableFuture<>();
                index.awaitChanges(ready);
                for (int turn = 0; turn < 100 && !ready.isDone(); turn++) {
                    takeTurn(index, () -> {});
                }
                assertThat(ready).isCompletedWithValue(IndexProtocol.Status.ANSWERED);
                var zeros = new IndexQuery(
                        Selection.ALL.only(List.of(Rows.terminate(new byte[1]))), Detail.KEYS, null, 1_000, 1 << 20);
                assertThat(new TableSearch(index.table, zeros, 0).run().rows())
                        .map(match -> new String(Rows.keyOf(match.row()), UTF_8))
                        .isEqualTo(model.keySet().stream()
                                .filter(key -> model.get(key) == 0)
                                .toList());
            }
            write.run();
            index.close();
            assertThat(free).hasValue(backlogBytes);
        }
    }

    /** Reading all slots would take 32 turns. */
    @Test
    void theIndexOfAnEmptyMapIsBuiltInOneTurn() {
        try (var machine = ShardStateMachine.create(
                0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.HEAP, StorageOptions.DEFAULTS)) {
            ReplicaIndex index = new ReplicaIndex(machine, PREFIX, new AtomicLong(1 << 20), () -> {});
            index.changes.start();
            takeTurn(index, () -> {});
            assertThat(index.isBuilt()).isTrue();
            index.close();
        }
    }

    /** A clear() makes all slots stale, as a split, a merge or a snapshot does for many slots. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSmallIndexFollowsAClearOfTheStoreInOneTurn(boolean indexedBefore) {
        try (var machine = ShardStateMachine.create(
                0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.HEAP, StorageOptions.DEFAULTS)) {
            ReplicaIndex index = new ReplicaIndex(machine, PREFIX, new AtomicLong(1 << 20), () -> {});
            index.changes.start();
            takeTurn(index, () -> {});
            IntStream.range(0, 20).forEach(i -> put(machine, "old" + i));
            if (indexedBefore) {
                takeTurn(index, () -> {});
            }
            apply(machine, new Command.ClearAround(0));
            put(machine, "new");

            takeTurn(index, () -> {});

            CompletableFuture<IndexProtocol.Status> ready = new CompletableFuture<>();
            index.awaitChanges(ready);
            assertThat(ready).isCompletedWithValue(IndexProtocol.Status.ANSWERED);
            var all = new IndexQuery(Selection.ALL, Detail.KEYS, null, 1_000, 1 << 20);
            assertThat(new TableSearch(index.table, all, 0).run().rows())
                    .map(match -> new String(Rows.keyOf(match.row()), UTF_8))
                    .containsExactly("new");
            index.close();
        }
    }

    private static void put(ShardStateMachine machine, String name) {
        byte[] key = Rows.concat(PREFIX, name.getBytes(UTF_8));
        apply(machine, new Command.Put(key, new byte[1], Precondition.ALWAYS, ExpiryChange.NEVER, false));
    }

    private static void apply(ShardStateMachine machine, Command command) {
        machine.apply(machine.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    private static void takeTurn(ReplicaIndex index, Runnable meanwhile) {
        index.beginTurn();
        for (var entry = index.next(); entry != null; entry = index.next()) {
            meanwhile.run();
            index.put(entry, new Terms(Rows.terminate(entry.value()), false));
        }
        index.endTurn();
    }
}
