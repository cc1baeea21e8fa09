package io.elastickv.embedded.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that applying a command makes only foreseen reads. The simulation covers the commands of the services. */
@Tag("slow")
class ExpectedReadsTest {

    private static final int SLOT = KeySlot.of(ShardFixture.b("{a}"));
    private static final ModelStorage HEAP = ModelStorage.of(StorageKind.HEAP);

    private final SlowDisk disk = new SlowDisk(new Random(1), Runnable::run, unforeseen -> {
        throw unforeseen;
    });
    private final ModelStorage storage = options -> disk.wrap(HEAP.newStore(options));

    @Test
    void theReadsOfCommandsOnKeysAreForeseen() {
        ShardModelTest.compareWithModel(1, List.of(storage.newMachine(1, 1, ShardFixture.SMALL)));
    }

    static Stream<Command> removals() {
        byte[] key = ShardFixture.b("{a}1");
        return Stream.of(
                new Command.Delete(key, Precondition.ALWAYS, false),
                new DeleteUnchanged(SLOT, List.of(key), List.of(1L)),
                new RangeCommand.Delete(SLOT, new KeyBounds(key, ShardFixture.b("{a}9"))),
                new HiddenCommand.ClearSpace(SLOT, HiddenKeys.VISIBLE),
                new HiddenCommand.ClearSpace(SLOT, HiddenKeys.PAGE),
                new HiddenCommand.DropPages(SLOT, 0, 1),
                new Command.ClearAround(SLOT),
                new Command.Clear());
    }

    @ParameterizedTest
    @MethodSource("removals")
    void theReadsOfRemovingMarkedAndHiddenKeysAreForeseen(Command removal) {
        byte[] key = ShardFixture.b("{a}1");
        List<Command.Step> puts = Stream.of(
                        key,
                        EvictionMarks.markOf(key),
                        ShardFixture.b("{a}2"),
                        ReservedKeys.system(HiddenKeys.OWNER, SLOT, new byte[8]),
                        ReservedKeys.system(HiddenKeys.PAGE, SLOT, new byte[9]))
                .<Command.Step>map(each -> new Command.Put(each, key, Precondition.ALWAYS, ExpiryChange.NEVER, false))
                .toList();
        try (ShardStateMachine machine = storage.newMachine(1, 1, ShardFixture.SMALL)) {
            machine.apply(1, CommandCodec.encode(Envelope.of(new Command.AtomicBatch(List.of(), puts))));
            assertThat(machine.size()).isEqualTo(puts.size());

            ShardFixture.prepareAndApply(machine, 2, CommandCodec.encode(Envelope.of(removal)));

            assertThat(machine.size()).isLessThan(puts.size());
        }
    }

    @Test
    void theReadsOfSplitsAndMergesAreForeseen() throws Exception {
        SplitModelTest.compareWithModel(1, storage, HEAP);
    }
}
