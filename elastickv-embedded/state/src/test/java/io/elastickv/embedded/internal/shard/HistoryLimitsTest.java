package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a shard applies the limits that nodes set for its watch history. */
final class HistoryLimitsTest {
    private static final List<String> REPLICAS = List.of("a", "b", "c");
    private static final long FOREVER = Duration.ofDays(1).toMillis();
    private static final int BORDER = 8_000;

    private final List<ShardStateMachine> children = new ArrayList<>();
    private final ShardStateMachine shard = ShardStateMachine.create(
            0,
            1,
            SlotRanges.of(List.of(new SlotRange(0, KeySlot.COUNT - 1))),
            StorageKind.HEAP,
            StorageOptions.DEFAULTS);
    private long index;
    private long nowMillis = 1_000;

    @BeforeEach
    void watchAllKeys() {
        shard.onSplit((parent, split, child) -> children.add(child));
        apply(shard, new WatchCommand(0, new KeySelector(new byte[0], false)));
    }

    @AfterEach
    void close() {
        children.forEach(ShardStateMachine::close);
        shard.close();
    }

    private void apply(ShardStateMachine machine, Command command) {
        machine.apply(++index, CommandCodec.encode(new Envelope(0, 0, 0, nowMillis, command)));
    }

    private void write(int changes) {
        for (int i = 0; i < changes; i++) {
            byte[] key = "key".getBytes(UTF_8);
            apply(shard, new Command.Put(key, new byte[10_000], Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
    }

    private long historyBytes() {
        return shard.system().feeds.usage().bytes();
    }

    private static Map<String, Long> limitsOf(ShardStateMachine machine) {
        return machine.system().feeds.limits().bytesByNode();
    }

    @Test
    void theSmallestLimitAppliesUntilItsNodeRaisesItOrLosesItsReplica() {
        write(100);
        apply(shard, new LimitHistory(0, "a", REPLICAS, 100_000, FOREVER));
        assertThat(historyBytes()).isBetween(80_000L, 100_000L);

        apply(shard, new LimitHistory(0, "b", REPLICAS, 300_000, FOREVER));
        write(100);
        assertThat(historyBytes()).isBetween(80_000L, 100_000L);

        apply(shard, new LimitHistory(0, "a", REPLICAS, LimitHistory.UNLIMITED, FOREVER));
        write(100);
        assertThat(historyBytes()).isBetween(280_000L, 300_000L);

        apply(shard, new LimitHistory(0, "a", List.of("a", "c", "d"), LimitHistory.UNLIMITED, FOREVER));
        write(100);
        assertThat(historyBytes()).isGreaterThan(1_280_000);
    }

    @Test
    void onlyTheChangesThatHaveReachedTheMaximumAgeAreDropped() {
        write(5);
        nowMillis += 1;
        write(3);
        nowMillis += 59_999;
        apply(shard, new LimitHistory(0, "a", REPLICAS, LimitHistory.UNLIMITED, 60_000));

        assertThat(historyBytes() / 10_000).isEqualTo(3);
        assertThat(shard.system().feeds.usage().oldestMillis()).isEqualTo(1_001);
    }

    @Test
    void limitsSurviveClearsSplitsAndMergesAndEndWithTheLastWatch() {
        apply(shard, new LimitHistory(0, "a", REPLICAS, 100_000, FOREVER));
        apply(shard, new Command.Clear());
        apply(shard, new OwnershipCommand.SplitShard(1, 2, BORDER, 1, 2, new byte[0]));
        ShardStateMachine child = children.get(0);
        assertThat(limitsOf(shard)).isEqualTo(limitsOf(child)).isEqualTo(Map.of("a", 100_000L));

        apply(child, new LimitHistory(BORDER, "b", REPLICAS, 50_000, FOREVER));
        apply(child, new OwnershipCommand.GiveSlots(2, 3, BORDER, BORDER + 9, 0));
        apply(shard, new OwnershipCommand.AbsorbSlots(1, 3, BORDER, BORDER + 9, child.readGiven(3, List.of())));
        assertThat(limitsOf(shard)).isEqualTo(Map.of("a", 100_000L));
        assertThat(limitsOf(child)).isEqualTo(Map.of("a", 100_000L, "b", 50_000L));

        nowMillis += Duration.ofMinutes(15).toMillis();
        apply(shard, new Command.EvictExpired(List.of()));
        assertThat(shard.size()).as("entries of any kind").isZero();
    }
}
