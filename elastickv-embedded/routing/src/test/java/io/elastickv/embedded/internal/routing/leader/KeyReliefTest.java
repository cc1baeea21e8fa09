package io.elastickv.embedded.internal.routing.leader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the token buckets that throttle hot keys, in virtual time. */
final class KeyReliefTest {

    private static final long SECOND = 1_000_000_000L;
    private static final Bytes HOT = Bytes.utf8("hot");

    private MeterReading reading = reading(20_000, 5_000);
    private final KeyRelief relief = new KeyRelief(() -> reading);
    private long now = 5 * SECOND;

    private static MeterReading reading(double writesPerSecond, double applyNanos) {
        return new MeterReading(
                0,
                writesPerSecond,
                0,
                0,
                0,
                0,
                writesPerSecond * applyNanos,
                new int[0],
                new double[0],
                new double[0],
                List.of());
    }

    private static Command put(String key) {
        return new Command.Put(key.getBytes(UTF_8), new byte[10], Precondition.ALWAYS, ExpiryChange.NEVER, false);
    }

    /** Attempts the given number of writes, spread evenly over one second, and returns how many were admitted. */
    private int admitted(String key, int writes) {
        int admitted = 0;
        for (int i = 0; i < writes; i++) {
            now += SECOND / writes;
            admitted += relief.admits(put(key), now) ? 1 : 0;
        }
        return admitted;
    }

    @Test
    void aKeyGetsItsPartOfWhatTheLeaderCouldDo() {
        relief.relieve(List.of(HOT), now);
        // A write is estimated at 20 us: a fixed 10 us, plus twice the measured apply time of 5 us. The leader could
        // therefore do 50,000 writes per second, and the hot key may use half of that rate.
        assertThat(relief.tokensPerSecond()).isCloseTo(25_000, within(1.0));
        admitted("hot", 100_000);
        assertThat(admitted("hot", 100_000)).isCloseTo(25_000, within(2));
    }

    @Test
    void aCommitIsThrottledUnlessOtherShardsHavePrepared() {
        relief.relieve(List.of(HOT), now);
        IntStream.range(0, 5_000).forEach(i -> relief.admits(put("hot"), now));
        TransactionId id = new TransactionId(1, 0, 0, 0);
        List<TransactionCommand.Part> parts = List.of(
                new TransactionCommand.Part(0, new Command.AtomicBatch(List.of(), List.of((Command.Step) put("hot")))));

        assertThat(relief.admits(new TransactionCommand.CommitSlots(id, List.of(), parts), now))
                .isFalse();
        assertThat(relief.admits(new TransactionCommand.CommitSlots(id, List.of(1), parts), now))
                .isTrue();
    }

    @Test
    void belowItsRateNothingIsRefused() {
        relief.relieve(List.of(HOT), now);
        assertThat(admitted("hot", 20_000)).isEqualTo(20_000);
    }

    @Test
    void aShortBurstPasses() {
        relief.relieve(List.of(HOT), now);
        int admitted = 0;
        for (int i = 0; i < 5_000; i++) {
            admitted += relief.admits(put("hot"), now) ? 1 : 0;
        }
        assertThat(admitted).isEqualTo(2_500);
        now += SECOND / 100;
        assertThat(relief.admits(put("hot"), now)).isTrue();
    }

    @Test
    void otherKeysAndTheLibrarysOwnCommandsPassAlways() {
        relief.relieve(List.of(HOT), now);
        admitted("hot", 1_000_000);
        assertThat(relief.admits(put("hot"), now)).isFalse();
        assertThat(relief.admits(put("cold"), now)).isTrue();
        assertThat(relief.admits(new Command.OpenSession("n1"), now)).isTrue();
        assertThat(relief.admits(new Command.AdvanceTime(1), now)).isTrue();
        assertThat(relief.admits(new Command.EvictExpired(List.of("hot".getBytes(UTF_8))), now))
                .isTrue();
    }

    @Test
    void allKindsOfWritesOfTheKeyNeedATokenEach() {
        byte[] hot = "hot".getBytes(UTF_8);
        relief.relieve(List.of(HOT), now);
        admitted("hot", 1_000_000);
        List<Command> writes = List.of(
                put("hot"),
                new Command.Delete(hot, Precondition.ALWAYS, false),
                new Command.Increment(hot, 1),
                new Command.Expire(hot, ExpiryChange.NEVER, ExpiryRule.ALWAYS),
                new Command.PutAll(List.of("x".getBytes(UTF_8), hot), List.of(new byte[1], new byte[1])),
                new Command.DeleteAll(List.of(hot)),
                new Command.AtomicBatch(List.of(), List.of(new Command.Delete(hot, Precondition.ALWAYS, false))));
        for (Command write : writes) {
            assertThat(relief.admits(write, now)).as("%s", write).isFalse();
        }
        now += SECOND;
        for (Command write : writes) {
            assertThat(relief.admits(write, now)).as("%s", write).isTrue();
        }
    }

    @Test
    void severalKeysShareThePart() {
        relief.relieve(List.of(HOT, Bytes.utf8("too")), now);
        assertThat(relief.tokensPerSecond()).isCloseTo(12_500, within(1.0));
    }

    @Test
    void theRateFollowsWhatAWriteCosts() {
        relief.relieve(List.of(HOT), now);
        reading = reading(20_000, 45_000);
        for (int second = 0; second < 30; second++) {
            admitted("hot", 10_000);
        }
        assertThat(relief.tokensPerSecond()).isCloseTo(5_000, within(1.0));
        reading = MeterReading.NONE;
        admitted("hot", 10_000);
        assertThat(relief.tokensPerSecond()).isCloseTo(31_250, within(1.0));
    }

    /**
     * On a busy machine, the rate limit of a hot key must not spiral downwards. The limit depends on the measured time
     * per write, which includes interruptions by other work. With fewer writes, the same interruptions make each write
     * look slower. That could lower the limit again, and so on.
     */
    @Test
    void aBusyMachineDoesNotStarveAKey() {
        double applyNanos = 30_000;
        reading = reading(3_000, applyNanos);
        relief.relieve(List.of(HOT), now);
        int writes = 3_000;
        for (int second = 1; second <= 120; second++) {
            double interrupted = second % 5 == 0 ? 0 : 350_000_000.0 / writes;
            reading = reading(writes, applyNanos + interrupted);
            writes = Math.max(1, admitted("hot", 3_000));
        }
        assertThat(writes).isEqualTo(3_000);
    }

    @Test
    void afterTheEndOfItsReliefAKeyIsLikeAnyOther() {
        relief.relieve(List.of(HOT), now);
        assertThat(relief.isEmpty()).isFalse();
        relief.relieve(List.of(), now);
        assertThat(relief.isEmpty()).isTrue();
        assertThat(admitted("hot", 1_000_000)).isEqualTo(1_000_000);
    }

    @Test
    void beingNamedAgainFillsNoBucket() {
        relief.relieve(List.of(HOT), now);
        for (int i = 0; i < 5_000; i++) {
            relief.admits(put("hot"), now);
        }
        relief.relieve(List.of(HOT), now);
        assertThat(relief.admits(put("hot"), now)).isFalse();
    }
}
