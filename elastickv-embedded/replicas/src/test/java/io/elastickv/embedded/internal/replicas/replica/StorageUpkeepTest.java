package io.elastickv.embedded.internal.replicas.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StorageUpkeepTest {

    private static final int KEYS = 3_000;

    private final ShardStateMachine shard = ShardStateMachine.create(
            0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.OFF_HEAP, StorageOptions.DEFAULTS);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private long nanos;
    private double memoryUse;
    private final StorageUpkeep upkeep =
            new StorageUpkeep(() -> List.of(shard), () -> memoryUse, tasks::add, () -> nanos);

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            apply(new Command.Put(key(i), new byte[10_000], Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
        pollAfter(Duration.ZERO);
    }

    @AfterEach
    void close() {
        shard.close();
    }

    @Test
    void theMemoryOfDeletedEntriesIsReleasedWithoutFurtherWrites() {
        long full = shard.offHeapBytes();
        for (int i = 10; i < KEYS; i++) {
            apply(new Command.Delete(key(i), Precondition.ALWAYS, false));
        }
        pollAfter(Duration.ofSeconds(5));
        assertThat(shard.offHeapBytes()).isLessThan(full / 10);
        assertThat(shard.size()).isEqualTo(10);
    }

    @Test
    void clearingReleasesAllMemory() {
        apply(new Command.Clear());
        assertThat(shard.offHeapBytes()).isPositive();
        pollAfter(Duration.ZERO);
        assertThat(shard.offHeapBytes()).isZero();
    }

    @Test
    void anUnchangedShardCausesNoTaskBetweenCompactions() {
        upkeep.poll();
        assertThat(tasks).isEmpty();
    }

    @Test
    void aShortageOfMemoryDropsAnIndexBeforeTheNextReview() {
        String prefix = "ekv:map:m:";
        KeyInterval map = KeyInterval.withPrefix(prefix.getBytes(UTF_8));
        for (int i = 0; i < 100; i++) {
            apply(new Command.Put(
                    (prefix + i).getBytes(UTF_8), new byte[1], Precondition.ALWAYS, ExpiryChange.NEVER, false));
            shard.store().orderedKeys(map, false, 1);
        }
        pollAfter(Duration.ofSeconds(5));
        memoryUse = 0.7;
        pollAfter(Duration.ZERO);
        assertThat(shard.store().orderedKeys(map, false, 1)).hasSize(1);

        memoryUse = 0.8;
        pollAfter(Duration.ZERO);

        assertThat(shard.store().orderedKeys(map, false, 1)).isNull();
    }

    private void pollAfter(Duration pause) {
        nanos += pause.toNanos();
        upkeep.poll();
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void apply(Command command) {
        shard.apply(shard.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    private static byte[] key(int number) {
        return ("{p}" + number).getBytes(UTF_8);
    }
}
