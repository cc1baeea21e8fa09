package io.elastickv.embedded.internal.transaction.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SlotIntentsTest {
    private static final int SLOT = KeySlot.of(key(0));

    private SlotIntents intents = SlotIntents.NONE;
    private long nextId;

    @Test
    void aKeyIsNotComparedWithTheIntentsOfOtherKeysIfTheSlotHasManyIntents() {
        List<HeldIntent> added = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            added.add(add(write(i)));
        }

        assertThat(intents.candidatesFor(new ByteKey(key(7))).size()).isOne();
        assertThat(intents.candidatesFor(new ByteKey(key(7)))).containsExactly(added.get(7));
        assertThat(intents.candidatesFor(new ByteKey(key(1_000)))).isEmpty();
    }

    @Test
    void everyLockIsFoundWhileTheSlotFillsAndEmpties() {
        Random random = new Random(1);
        List<HeldIntent> present = new ArrayList<>();
        for (int size : new int[] {5, 0, 60, 3, 40, 0, 5, 0}) {
            while (present.size() != size) {
                if (present.size() < size) {
                    present.add(add(randomBatch(random)));
                } else {
                    HeldIntent removed = present.remove(random.nextInt(present.size()));
                    intents = intents.remove(removed);
                    assertThat(intents.find(removed.intent.id())).isNull();
                }
                assertThat(intents.all()).containsExactlyInAnyOrderElementsOf(present);
                present.forEach(
                        held -> assertThat(intents.find(held.intent.id())).isSameAs(held));
                for (int i = 0; i < 20; i++) {
                    ByteKey key = new ByteKey(key(i));
                    assertThat(holders(intents.candidatesFor(key), key))
                            .containsExactlyInAnyOrderElementsOf(holders(present, key));
                }
            }
        }
    }

    private HeldIntent add(Command.AtomicBatch batch) {
        Intent intent = new Intent(new TransactionId(nextId++, 0, 0, 0), SLOT, batch, 0, false);
        HeldIntent held = new HeldIntent(intent, 1, false);
        intents = intents.add(held);
        return held;
    }

    private static List<HeldIntent> holders(List<HeldIntent> candidates, ByteKey key) {
        return candidates.stream().filter(held -> held.blocks(key, true, 0)).toList();
    }

    private static Command.AtomicBatch randomBatch(Random random) {
        byte[] read = key(random.nextInt(20));
        return switch (random.nextInt(3)) {
            case 0 -> write(random.nextInt(20));
            case 1 ->
                new Command.AtomicBatch(
                        List.of(new Command.Requirement(read, Precondition.ABSENT)),
                        write(random.nextInt(20)).steps());
            default ->
                new Command.AtomicBatch(
                        List.of(new Command.Requirement(
                                read, new Precondition.RangeLocked(new KeyBounds(read, key(9))))),
                        List.of());
        };
    }

    private static Command.AtomicBatch write(int key) {
        return new Command.AtomicBatch(List.of(), List.of(new Command.Delete(key(key), Precondition.ALWAYS, false)));
    }

    private static byte[] key(int number) {
        return ("{tag}" + number).getBytes(UTF_8);
    }
}
