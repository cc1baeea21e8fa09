package io.elastickv.embedded.internal.shard.session;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CommandResult.Incremented;
import io.elastickv.embedded.internal.command.CommandResult.OutcomeForgotten;
import io.elastickv.embedded.internal.command.CommandResult.SessionUnknown;
import io.elastickv.embedded.internal.command.CommandResult.Written;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.shard.ShardFixture;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

class SessionTest {

    private final ShardFixture shard = new ShardFixture(StorageKind.HEAP);

    @AfterEach
    void close() {
        shard.close();
    }

    private long open() {
        return ((CommandResult.SessionOpened) shard.apply(new Command.OpenSession("node"))).sessionId();
    }

    private CommandResult increment(long session, long sequence, long ackedBelow) {
        return shard.apply(session, sequence, ackedBelow, new Command.Increment(b("n"), 1));
    }

    @Test
    void aSessionIsNumberedByItsEntryAndItsShard() {
        shard.put("a", "1");
        assertThat(open()).isEqualTo(2 << 19 | 1);
        assertThat(open()).isEqualTo(3 << 19 | 1);
    }

    @Test
    void aRetryGetsTheFirstResultAndChangesNothing() {
        long session = open();
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(1));
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(1));
        assertThat(increment(session, 2, 1)).isEqualTo(new Incremented(2));
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(1));
        assertThat(shard.get("n")).isEqualTo("2");
    }

    @Test
    void sequencesMayComeInAnyOrder() {
        long session = open();
        assertThat(increment(session, 70, 1)).isEqualTo(new Incremented(1));
        assertThat(increment(session, 3, 1)).isEqualTo(new Incremented(2));
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(3));
        assertThat(increment(session, 70, 1)).isEqualTo(new Incremented(1));
        assertThat(increment(session, 3, 1)).isEqualTo(new Incremented(2));
        assertThat(increment(session, 2, 1)).isEqualTo(new Incremented(4));
    }

    @Test
    void whatIsAcknowledgedIsForgottenAndNeverAppliedAgain() {
        long session = open();
        increment(session, 1, 1);
        increment(session, 2, 2);
        assertThat(increment(session, 1, 1)).isEqualTo(new OutcomeForgotten());
        // A command that its client has abandoned arrives late.
        increment(session, 9, 8);
        assertThat(increment(session, 7, 1)).isEqualTo(new OutcomeForgotten());
        assertThat(shard.get("n")).isEqualTo("3");
    }

    @Test
    void anUnknownSessionAppliesNothing() {
        assertThat(increment(99, 1, 1)).isEqualTo(new SessionUnknown());
        assertThat(shard.get("n")).isNull();
    }

    @Test
    void anIdleSessionExpiresByTheLogsTime() {
        long session = open();
        long other = open();
        shard.nowMillis += SessionLimits.DEFAULTS.idleMillis() - 1;
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(1));
        shard.nowMillis += 1;
        assertThat(increment(other, 1, 1)).isEqualTo(new SessionUnknown());
        assertThat(increment(session, 2, 1)).isEqualTo(new Incremented(2));
    }

    @Test
    void aSessionOfAnotherShardIsTakenInWithItsFirstCommand() {
        Command increment = new Command.Increment(b("n"), 1);
        long opened = shard.nowMillis;
        assertThat(shard.applyForeign(99, opened, 4, 3, increment)).isEqualTo(new Incremented(1));
        assertThat(shard.applyForeign(99, opened, 4, 3, increment)).isEqualTo(new Incremented(1));
        assertThat(shard.applyForeign(99, opened, 5, 3, increment)).isEqualTo(new Incremented(2));
        assertThat(shard.applyForeign(99, opened, 2, 2, increment)).isEqualTo(new OutcomeForgotten());
    }

    @Test
    void aSessionThatMayHaveBeenClosedIsNotTakenInAgain() {
        SessionTable table = new SessionTable(new SessionLimits(2, 1_000, 100, 1_000));
        table.open(1, 10);
        assertThat(table.begin(1, 0, 1, 1, 20)).isNull();
        table.finish(1, 1, new Incremented(5));
        table.open(2, 21);
        table.open(3, 22); // Evicts the first session.
        SessionTable behind = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        behind.absorb(SessionTable.export(table.capture()), 23);
        for (SessionTable each : List.of(table, table.copy(), behind)) {
            assertThat(each.begin(1, 10, 1, 1, 23)).isEqualTo(new SessionUnknown());
            assertThat(each.begin(8, 20, 1, 1, 23)).isEqualTo(new SessionUnknown());
            assertThat(each.begin(9, 21, 1, 1, 23)).as("opened after that").isNull();
        }
    }

    /**
     * Two shards know the same client session. One shard applies a command of the session, and then evicts the session
     * for lack of space. The other shard keeps the session. After the shards are merged, the session must count as
     * closed.
     */
    @Test
    void whatOneOfTwoShardsHasClosedIsNotOpenAfterTheyAreMerged() {
        SessionTable full = new SessionTable(new SessionLimits(1, 1_000, 100, 1_000));
        assertThat(full.begin(1, 10, 1, 1, 20)).isNull();
        full.finish(1, 1, new Incremented(5));
        full.open(2, 21);
        SessionTable other = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        other.open(1, 10);
        other.absorb(SessionTable.export(full.capture()), 22);
        assertThat(other.begin(1, 10, 1, 1, 23)).isEqualTo(new SessionUnknown());
        assertThat(other.begin(2, 0, 1, 1, 23)).isNull();

        SessionTable knowing = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        knowing.open(1, 10);
        full.absorb(SessionTable.export(knowing.capture()), 22);
        assertThat(full.begin(1, 10, 1, 1, 23)).isEqualTo(new SessionUnknown());
    }

    @Test
    void whoIsOnlyIdleElsewhereStaysOpenInAMerge() {
        SessionTable other = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        other.open(2, 5);
        other.open(3, 1_010); // Evicts the previous session.
        SessionTable table = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        table.open(1, 4);
        assertThat(table.begin(1, 0, 1, 1, 1_003)).isNull();
        table.absorb(SessionTable.export(other.capture()), 1_010);
        assertThat(table.begin(1, 0, 1, 1, 1_011)).isNull();
        assertThat(table.begin(3, 0, 1, 1, 1_011)).isNull();
    }

    @Test
    void theSessionUsedLongestAgoGivesWay() {
        SessionTable table = new SessionTable(new SessionLimits(2, 1_000, 100, 1_000));
        table.open(1, 0);
        table.open(2, 0);
        assertThat(table.begin(1, 0, 1, 1, 0)).isNull();
        table.finish(1, 1, new Incremented(5));
        table.open(3, 0);
        assertThat(table.begin(2, 0, 1, 1, 0)).isEqualTo(new SessionUnknown());
        assertThat(table.begin(1, 0, 1, 1, 0)).isEqualTo(new Incremented(5));
        assertThat(table.size()).isEqualTo(2);
    }

    @Test
    void aRetryGetsThePreviousValueOfTheFirstTime() {
        long session = open();
        shard.put("a", "old");
        Command put = new Command.Put(b("a"), b("new"), Precondition.ALWAYS, ExpiryChange.NEVER, true);
        Written first = (Written) shard.apply(session, 1, 1, put);
        assertThat(first.previous().value()).isEqualTo(b("old"));
        assertThat(shard.apply(session, 1, 1, put)).isEqualTo(first);
    }

    @Test
    void valuesInResultsAreBoundedAndTheOldestForgotten() {
        SessionTable table = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        table.open(1, 0);
        table.open(2, 0);
        Written large = new Written(true, 1, new StoredValue(new byte[400], 1, 0));
        for (int session = 1; session <= 2; session++) {
            for (int sequence = 1; sequence <= 2; sequence++) {
                assertThat(table.begin(session, 0, sequence, 1, 0)).isNull();
                table.finish(session, sequence, large);
                assertThat(table.payloadBytes()).isLessThanOrEqualTo(1_000);
            }
        }
        assertThat(table.begin(1, 0, 1, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, 2, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(2, 0, 1, 1, 0)).isEqualTo(large);
        assertThat(table.begin(2, 0, 3, 3, 0)).isNull();
        table.finish(2, 3, new Written(true, 1, new StoredValue(new byte[5_000], 1, 0)));
        assertThat(table.begin(2, 0, 3, 3, 0))
                .as("the last one is kept, whatever its size")
                .isInstanceOf(Written.class);
        assertThat(table.begin(2, 0, 4, 4, 0)).isNull();
        assertThat(table.payloadBytes()).isZero();
    }

    @Test
    void resultsAreBoundedAndTheOldestForgotten() {
        SessionTable table = new SessionTable(new SessionLimits(10, 1_000, 100, 1_000));
        table.open(1, 0);
        for (int sequence = 1; sequence <= 150; sequence++) {
            assertThat(table.begin(1, 0, sequence, 1, 0)).isNull();
            table.finish(1, sequence, new Incremented(sequence));
        }
        assertThat(table.begin(1, 0, 50, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, 51, 1, 0)).isEqualTo(new Incremented(51));
        assertThat(table.begin(1, 0, Long.MAX_VALUE, 1, 0)).isNull();
        table.finish(1, Long.MAX_VALUE, new Incremented(7));
        assertThat(table.begin(1, 0, 150, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, Long.MAX_VALUE, 1, 0)).isEqualTo(new Incremented(7));
    }

    /**
     * A shard stores command results for retries, and evicts the results of clients that have left. If a client retries
     * a command whose result was evicted, the shard tells the client so and does not apply the command again.
     */
    @Test
    void resultsOfSessionsUsedLongestAgoGiveWayToOthers() {
        SessionTable table = new SessionTable(new SessionLimits(10, 1_000, 1_000, 1_000, 20_000));
        for (int session = 1; session <= 10; session++) {
            table.open(session, 0);
            for (int sequence = 1; sequence <= 100; sequence++) {
                assertThat(table.begin(session, 0, sequence, 1, 0)).isNull();
                table.finish(session, sequence, new Incremented(sequence));
                assertThat(table.heapBytes()).isLessThanOrEqualTo(20_000);
            }
        }
        assertThat(table.begin(10, 0, 1, 1, 0)).isEqualTo(new Incremented(1));
        assertThat(table.begin(1, 0, 1, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, 100, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, 101, 1, 0)).as("the session goes on").isNull();
        assertThat(table.size()).isEqualTo(10);
    }

    @Test
    void oneSessionAloneForgetsItsOldestResults() {
        SessionTable table = new SessionTable(new SessionLimits(10, 1_000, 10_000, 1_000, 20_000));
        table.open(1, 0);
        for (int sequence = 1; sequence <= 5_000; sequence++) {
            assertThat(table.begin(1, 0, sequence, 1, 0)).isNull();
            table.finish(1, sequence, new Incremented(sequence));
            assertThat(table.heapBytes()).isLessThanOrEqualTo(20_000);
        }
        assertThat(table.begin(1, 0, 1, 1, 0)).isEqualTo(new OutcomeForgotten());
        assertThat(table.begin(1, 0, 4_900, 1, 0)).isEqualTo(new Incremented(4_900));
    }

    /**
     * A shard changes its limits on stored command results only when it applies a log entry with the new limits. Until
     * then, even a node with newer default limits must use the limits of Elastickv's first version. Old and new nodes
     * in one cluster thus keep the same results.
     */
    @Test
    void limitsComeIntoForceByTheLog() {
        long session = open();
        for (int sequence = 1; sequence <= 300; sequence++) {
            increment(session, sequence, 1);
        }
        assertThat(shard.machine.wantsLimits(SessionLimits.DEFAULTS, shard.nowMillis))
                .isTrue();
        assertThat(increment(session, 1, 1)).isEqualTo(new Incremented(1));
        shard.apply(new SessionLimits(10, 1_000, 1_000, 1_000, 5_000).command());
        assertThat(increment(session, 1, 1)).isEqualTo(new OutcomeForgotten());
        shard.apply(SessionLimits.DEFAULTS.command());
        assertThat(shard.machine.wantsLimits(SessionLimits.DEFAULTS, shard.nowMillis))
                .isFalse();
    }

    @Test
    void anIdleSessionEndsThoughNobodyWrites() {
        long session = open();
        shard.apply(SessionLimits.DEFAULTS.command());
        shard.nowMillis += SessionLimits.DEFAULTS.idleMillis();
        assertThat(shard.machine.wantsLimits(SessionLimits.DEFAULTS, shard.nowMillis))
                .isTrue();
        shard.apply(SessionLimits.DEFAULTS.command());
        assertThat(shard.machine.wantsLimits(SessionLimits.DEFAULTS, shard.nowMillis))
                .isFalse();
        assertThat(increment(session, 1, 1)).isEqualTo(new SessionUnknown());
    }

    /**
     * A client can end a session with a command that changes no data and only acknowledges all earlier commands. The
     * shard must then forget the results of the earlier commands.
     */
    @Test
    void aCommandWithoutAnEffectLetsGoOfAllBefore() {
        long session = open();
        for (int sequence = 1; sequence <= 100; sequence++) {
            increment(session, sequence, 1);
        }
        assertThat(shard.apply(session, 101, 101, new Command.EvictExpired(List.of())))
                .isEqualTo(new CommandResult.Count(0));
        assertThat(increment(session, 100, 1)).isEqualTo(new OutcomeForgotten());
        assertThat(shard.get("n")).isEqualTo("100");
    }

    @Test
    void aWrongShardIsNoOutcome() {
        try (ShardFixture half = new ShardFixture(StorageKind.HEAP, ShardFixture.SMALL, SlotRanges.of(0, 8191))) {
            long id = ((CommandResult.SessionOpened) half.apply(new Command.OpenSession("node"))).sessionId();
            Command put = new Command.Put(b("a"), b("1"), Precondition.ALWAYS, ExpiryChange.NEVER, false);
            assertThat(half.apply(id, 1, 1, put)).isEqualTo(new CommandResult.WrongShard(7));
            assertThat(half.apply(
                            id, 1, 1, new Command.Put(b("b"), b("1"), Precondition.ALWAYS, ExpiryChange.NEVER, false)))
                    .isEqualTo(new Written(true, 3, null));
        }
    }

    /** Compares many clients, whose messages are duplicated and reordered, with a model that never forgets a result. */
    @RepeatedTest(3)
    void retriesAreExactlyOnce() {
        long seed = System.nanoTime();
        Random random = new Random(seed);
        int clients = 4;
        long[] sessions = new long[clients];
        long[] nextSequence = new long[clients];
        List<List<Long>> outstanding = new ArrayList<>();
        Map<String, CommandResult> first = new HashMap<>();
        for (int client = 0; client < clients; client++) {
            sessions[client] = open();
            outstanding.add(new ArrayList<>());
        }
        long applied = 0;
        for (int i = 0; i < 20_000; i++) {
            int client = random.nextInt(clients);
            List<Long> open = outstanding.get(client);
            if (open.size() < 40 && random.nextBoolean()) {
                open.add(++nextSequence[client]);
            } else if (!open.isEmpty()) {
                long sequence = open.get(random.nextInt(open.size()));
                long ackedBelow = open.stream().mapToLong(s -> s).min().orElseThrow();
                CommandResult result = increment(sessions[client], sequence, ackedBelow);
                CommandResult before = first.putIfAbsent(client + "/" + sequence, result);
                if (before == null) {
                    applied++;
                    assertThat(result).as("seed %d", seed).isEqualTo(new Incremented(applied));
                } else {
                    assertThat(result).as("seed %d", seed).isEqualTo(before);
                }
                if (random.nextInt(3) == 0) {
                    open.remove(sequence);
                }
            }
        }
        assertThat(shard.get("n")).as("seed %d", seed).isEqualTo(Long.toString(applied));
    }
}
