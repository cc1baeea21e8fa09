package io.elastickv.embedded.internal.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CheckpointedStateTest {

    private static final int GIVEN_UP_TO = 9_000;

    private static CommandResult apply(ShardStateMachine machine, Command command) {
        return machine.apply(machine.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    private static Set<String> exported(ShardStateMachine machine) throws Exception {
        Set<String> keys = new TreeSet<>();
        try (CheckpointedState state = new CheckpointedState(machine.beginExport(), false)) {
            boolean more = true;
            while (more) {
                more = state.step((key, value, version, expires) ->
                        assertThat(keys.add(new String(key, US_ASCII))).isTrue());
            }
        }
        return keys;
    }

    @Test
    void whatAShardHasGivenAwayAndStillKeepsIsNotExported() throws Exception {
        try (ShardStateMachine machine = ShardStateMachine.create(
                1, 1, SlotRanges.of(0, 16383), StorageKind.HEAP, new StorageOptions(2048, 64, 2, 64))) {
            Set<String> all = new TreeSet<>();
            Set<String> kept = new TreeSet<>();
            for (int i = 0; i < 500; i++) {
                String key = "key" + i;
                apply(
                        machine,
                        new Command.Put(
                                key.getBytes(US_ASCII), new byte[10], Precondition.ALWAYS, ExpiryChange.NEVER, false));
                all.add(key);
                if (KeySlot.of(Bytes.utf8(key)) > GIVEN_UP_TO) {
                    kept.add(key);
                }
            }
            assertThat(exported(machine)).isEqualTo(all);

            assertThat(apply(machine, new OwnershipCommand.GiveSlots(1, 2, 0, GIVEN_UP_TO, 2)))
                    .isEqualTo(new CommandResult.Done());
            assertThat(exported(machine)).isEqualTo(kept).isNotEqualTo(all);
            try (CheckpointedState state = new CheckpointedState(machine.beginExport(), false)) {
                assertThat(state.slots()).containsExactly(new SlotRange(GIVEN_UP_TO + 1, 16383));
            }
        }
    }
}
