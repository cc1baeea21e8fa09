package io.elastickv.embedded.internal.node.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ExpiryChange;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.Query;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SplitCleanupTest {

    private static final int KEYS = 5_000;
    /** A slot in the middle of a bucket, so that the split divides the bucket. */
    private static final int BORDER = 8_192 + StorageOptions.DEFAULTS.slotsPerBucket() / 2;

    private final List<ShardStateMachine> shards = new ArrayList<>();
    private long nanos = 5;
    private final SplitCleanup cleanup = new SplitCleanup("n1", () -> shards, Runnable::run, () -> nanos);

    @AfterEach
    void close() {
        shards.forEach(ShardStateMachine::close);
    }

    private static byte[] key(int i) {
        return ("key-" + i).getBytes(US_ASCII);
    }

    private static void apply(ShardStateMachine shard, Command command) {
        shard.apply(shard.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    @Test
    void entriesThatASplitLeavesInASharedBucketAreMovedAfterADelay() {
        ShardStateMachine parent = ShardStateMachine.create(
                0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageEngine.HEAP, StorageOptions.DEFAULTS);
        shards.add(parent);
        parent.onSplit((from, split, child) -> shards.add(child));
        for (int i = 0; i < KEYS; i++) {
            apply(parent, new Command.Put(key(i), key(i), Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
        cleanup.poll();
        apply(parent, new OwnershipCommand.SplitShard(1, 2, BORDER, 1, 2, new byte[0]));

        cleanup.poll();
        nanos += TimeUnit.MILLISECONDS.toNanos(1_900);
        cleanup.poll();
        assertThat(shards).hasSize(2).allMatch(ShardStateMachine::hasEntriesToFind);
        assertThat(parent.moveSplitEntries(KEYS))
                .as("none are moved yet, but some will be")
                .isTrue();

        nanos += TimeUnit.SECONDS.toNanos(4);
        cleanup.poll();
        assertThat(shards).noneMatch(ShardStateMachine::hasEntriesToFind);
        for (ShardStateMachine shard : shards) {
            shard.moveSplitEntries(KEYS);
            assertThat(shard.moveSplitEntries(KEYS)).as("all are moved").isFalse();
        }
        for (int i = 0; i < KEYS; i++) {
            ShardStateMachine owner = shards.get(KeySlot.of(key(i)) < BORDER ? 0 : 1);
            assertThat(((QueryResult.Value) owner.query(new Query.Get(key(i)), 0))
                            .value()
                            .value())
                    .isEqualTo(key(i));
        }
    }
}
