package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the combining of increments against a real state machine. Unanswered reads keep the shard's client busy. */
final class IncrementsTest {
    private static final byte[] KEY = "hits".getBytes(UTF_8);
    private static final long MAX = Long.MAX_VALUE;
    private static final CommandResult OVERFLOW = new CommandResult.Overflow();

    private final ClientFixture node = new ClientFixture(5_000);
    private final ShardStateMachine shard = ShardStateMachine.create(
            1, 1, SlotRanges.of(List.of(new SlotRange(0, 16383))), StorageKind.HEAP, StorageOptions.DEFAULTS);
    private final List<Told<CommandResult>> calls = new ArrayList<>();
    private int entries;

    @BeforeEach
    void openSession() {
        node.write("other");
        serve();
    }

    @AfterEach
    void everyCallEndsOnceAndReleasesItsCapacity() {
        node.manual.run(() -> node.client.close("closed"));
        assertThat(calls).allMatch(call -> call.times() == 1);
        node.assertAllReleased();
        node.close();
        shard.close();
    }

    private void makeBusy() {
        for (int i = 0; i < Increments.FEW_OPERATIONS; i++) {
            node.read("other", 0);
        }
        node.sent.clear();
    }

    private void prepare(Command command) {
        node.write(command, ClientFixture.TIMEOUT);
        serve();
        makeBusy();
    }

    private static Command put(Object value) {
        return new Command.Put(KEY, value.toString().getBytes(UTF_8), Precondition.ALWAYS, ExpiryChange.NEVER, false);
    }

    private void start(Command command, Duration timeout) {
        Told<CommandResult> told = new Told<>();
        long now = node.manual.nanos();
        var write = new ShardOperation.Write(KeySlot.of(KEY), command, now, now + timeout.toNanos(), told);
        write.mayCombine = true;
        assertThat(node.admission.take(write, KEY.length)).isTrue();
        calls.add(told);
        node.manual.run(() -> node.client.take(write));
    }

    private void add(long... deltas) {
        LongStream.of(deltas).forEach(delta -> start(new Command.Increment(KEY, delta), ClientFixture.TIMEOUT));
    }

    private void answer(ClientFixture.Sent request) {
        request.result(shard.apply(++entries, request.body()));
    }

    /** Answers all commands, and returns their number. */
    private int serve() {
        int before = entries;
        while (!node.sent.isEmpty()) {
            answer(node.take());
        }
        return entries - before;
    }

    private List<Object> results() {
        return calls.stream()
                .<Object>map(
                        call -> call.result() instanceof CommandResult.Incremented done ? done.value() : call.result())
                .toList();
    }

    @Test
    void onlyAFewSumsSearchForAMissingLeader() {
        makeBusy();
        for (int i = 0; i < 100; i++) {
            start(new Command.Increment(("{hits}" + i).getBytes(UTF_8), 1), Duration.ofSeconds(30));
        }
        node.refuseFor(1);
        assertThat(node.refuseFor(2)).isBetween(10, 100);
    }

    @Test
    void aFewIncrementsDoNotWait() {
        add(1, 1, 1, 1, 1);
        assertThat(node.sent).hasSize(5);
    }

    @Test
    void waitingIncrementsShareOneCommandAndCountAsOperations() {
        makeBusy();
        long before = node.admission.metrics().operations();
        add(1, 5, -9, 0, 2);
        assertThat(serve()).isEqualTo(2);
        assertThat(results()).containsExactly(1L, 6L, -3L, -3L, -1L);
        assertThat(node.admission.metrics().operations()).isEqualTo(before + 5);
    }

    @Test
    void anIncrementThatWouldOverflowTakesEffectAfterADecrement() {
        prepare(put(MAX - 1));
        add(1, 2, -3);
        assertThat(serve()).isEqualTo(2);
        assertThat(results()).containsExactly(MAX, MAX - 1, MAX - 3);
    }

    @Test
    void onlyTheIncrementsThatOverflowFail() {
        prepare(put(MAX - 3));
        add(1, 1, 5, 1, 1);
        serve();
        assertThat(results()).containsExactly(MAX - 2, MAX - 1, OVERFLOW, MAX, OVERFLOW);
    }

    @Test
    void hugeAmountsDoNotWrapAround() {
        makeBusy();
        add(0, MAX, MAX, Long.MIN_VALUE, Long.MIN_VALUE);
        add(LongStream.generate(() -> 1L << 52).limit(2_100).toArray());
        node.manual.advance(Duration.ofMillis(10));
        serve();
        assertThat(results()).startsWith(0L, MAX, OVERFLOW, -1L, OVERFLOW);
        assertThat(results().stream().skip(5).filter(Long.class::isInstance))
                .hasSize(2_048)
                .doesNotHaveDuplicates()
                .contains(MAX);
    }

    @Test
    void everyCallerLearnsThatTheValueIsNotANumber() {
        prepare(put("text"));
        add(1, 1, -1);
        serve();
        assertThat(results()).containsOnly(new CommandResult.NotAnInteger());
    }

    @Test
    void aKeyThatExpiresAtOnceStartsAtZeroForEachIncrement() {
        makeBusy();
        for (int i = 0; i < 3; i++) {
            start(new Command.IncrementOrCreate(KEY, 2, new ExpiryChange.At(-1)), ClientFixture.TIMEOUT);
        }
        add(1, 1);
        serve();
        assertThat(results()).containsExactly(2L, 2L, 2L, 1L, 2L);
    }

    @Test
    void incrementsOfAWatchedKeyAreSentSinglyAfterOneRefusal() {
        prepare(new WatchCommand(KeySlot.of(KEY), new KeySelector(KEY, true)));
        add(1, 1, 1);
        answer(node.take());
        add(1, 1);
        assertThat(serve()).isEqualTo(1 + 4);
        add(1, 1, 1);
        assertThat(serve()).isEqualTo(3);
        assertThat(results()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
    }

    @Test
    void laterWritesDoNotOvertakeWaitingIncrements() {
        makeBusy();
        add(1, 1, 1);
        node.write(put(10), ClientFixture.TIMEOUT);
        add(1, 1);
        node.write(new Command.Clear(), ClientFixture.TIMEOUT);
        serve();
        assertThat(results()).containsExactly(1L, 2L, 3L, 11L, 12L);
    }

    @Test
    void aSumWhoseAnswerIsLostCountsOnce() {
        makeBusy();
        add(1, 1, 1);
        answer(node.take());
        ClientFixture.Sent sum = node.take();
        shard.apply(++entries, sum.body());
        sum.fail(RpcFailure.NO_ANSWER);
        answer(node.takeLater());
        assertThat(results()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void aShortTimeoutShortensTheWaitAndFailsNoOtherCaller() {
        makeBusy();
        add(1, 1, 1);
        start(new Command.Increment(KEY, 1), Duration.ofMillis(100));
        node.manual.advance(Duration.ofMillis(10));
        assertThat(node.sent).hasSize(3);
        node.manual.advance(Duration.ofMillis(100));
        assertThat(calls.remove(3).failure()).isInstanceOf(OutcomeUnknownException.class);
        serve();
        assertThat(results()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void closingReportsOnlyTheSentIncrementsAsUnknown() {
        makeBusy();
        add(1, 1, 1);
        answer(node.take());
        add(1, 1);
        node.manual.run(() -> node.client.close("closed"));
        assertThat(calls.subList(1, 3)).allMatch(call -> call.failure() instanceof OutcomeUnknownException);
        assertThat(calls.get(1).failure()).isNotSameAs(calls.get(2).failure());
        assertThat(calls.subList(3, 5)).allMatch(call -> call.failure() instanceof UnavailableException);
    }
}
