package io.elastickv.embedded.internal.placement.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the load that a real state machine measures for its reports. */
final class MeasuredLoadTest {

    private long nanos = 1;

    @Test
    void commandsAndQueriesOfAShardAreItsLoad() {
        try (ShardStateMachine machine =
                ShardStateMachine.create(4, 1, SlotRanges.of(0, 16383), StorageKind.HEAP, StorageOptions.DEFAULTS)) {
            byte[] key = "k".getBytes(UTF_8);
            machine.apply(1, put(key)); // A command before the first report counts as recovery, not as load.
            machine.meter().roll(nanos, true);
            for (int i = 2; i < 12; i++) {
                machine.apply(i, put(key));
                machine.query(new Query.Get(key), 0);
                machine.queryLocal(new Query.Describe(key), 0);
                machine.query(new Query.GetMany(List.of(key, key)), 0);
            }
            nanos += 1_000_000_000L;
            MeterReading reading = machine.meter().roll(nanos, true);

            assertThat(machine.size()).isEqualTo(1);
            double weight = 1 - Math.exp(-1 / 3.0);
            assertThat(reading.writesPerSecond()).isCloseTo(10 * weight, within(1e-6));
            assertThat(reading.readsPerSecond()).isCloseTo(40 * weight, within(1e-6));
            assertThat(reading.readBytesPerSecond()).isCloseTo((10 + 3 * 10 * 101) * weight + 0, within(1e-6));
            assertThat(reading.slots()).hasSize(1);
            assertThat(reading.applyNanosPerSecond()).isPositive();
        }
    }

    private static byte[] put(byte[] key) {
        return CommandCodec.encode(
                Envelope.of(new Command.Put(key, new byte[100], Precondition.ALWAYS, ExpiryChange.NEVER, false)));
    }
}
