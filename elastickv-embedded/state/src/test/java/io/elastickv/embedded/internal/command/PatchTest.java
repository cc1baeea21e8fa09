package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests how a patch is made from a put, and how the put is recovered. */
final class PatchTest {
    private static final byte[] KEY = {'k'};
    private static final ExpiryChange EXPIRY = new ExpiryChange.After(5);

    @Test
    void aDecodedPatchRestoresTheValueAndIsNoLongerThanTheEdit() {
        for (int seed = 0; seed < 5_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            // With a small alphabet, the common prefix and the common suffix often overlap.
            int alphabet = random.nextInt(1, 4);
            byte[] before = randomBytes(random, random.nextInt(100, 400), alphabet);
            int from = random.nextInt(before.length + 1);
            int to = Math.min(before.length, from + random.nextInt(30));
            byte[] inserted = randomBytes(random, random.nextInt(30), alphabet);
            byte[] after = new byte[before.length - (to - from) + inserted.length];
            ByteBuffer.wrap(after).put(before, 0, from).put(inserted).put(before, to, before.length - to);
            StoredValue stored = new StoredValue(before, 7, 9);
            if (Arrays.equals(before, after)) {
                continue;
            }

            Patch patch = Patch.insteadOf(put(after), stored);
            Patch decoded = (Patch) ByteReader.decode("a step", ByteWriter.encode(patch), Command.Step::read);

            assertThat(decoded.middle().length).as("seed %d", seed).isLessThanOrEqualTo(inserted.length);
            assertThat(decoded.toPut(stored).value()).as("seed %d", seed).isEqualTo(after);
            assertThat(decoded.toPut(stored).expiry()).isEqualTo(EXPIRY);
        }
    }

    @Test
    void aPatchFitsOnlyTheEntryThatItWasMadeFor() {
        byte[] value = new byte[100];
        Patch patch = Patch.insteadOf(put(new byte[101]), new StoredValue(value, 7, 9));

        assertThat(patch.toPut(new StoredValue(value, 7, 9))).isNotNull();
        assertThat(patch.toPut(null)).isNull();
        assertThat(patch.toPut(new StoredValue(value, 8, 9))).isNull();
        assertThat(patch.toPut(new StoredValue(value, 7, 0))).isNull();
        assertThat(patch.toPut(new StoredValue(new byte[99], 7, 9))).isNull();
    }

    @Test
    void largeEqualAndDissimilarValuesAreNotPatched() {
        byte[] largest = new byte[Patch.MAX_VALUE_BYTES];
        byte[] tooLarge = new byte[Patch.MAX_VALUE_BYTES + 1];
        byte[] different = new byte[Patch.MAX_VALUE_BYTES];
        Arrays.fill(different, (byte) 1);

        assertThat(Patch.insteadOf(put(largest), new StoredValue(new byte[100], 7, 0)))
                .isNotNull();
        assertThat(Patch.insteadOf(put(largest), new StoredValue(largest, 7, 0)))
                .isNull();
        assertThat(Patch.insteadOf(put(tooLarge), new StoredValue(largest, 7, 0)))
                .isNull();
        assertThat(Patch.insteadOf(put(largest), new StoredValue(tooLarge, 7, 0)))
                .isNull();
        assertThat(Patch.insteadOf(put(different), new StoredValue(largest, 7, 0)))
                .isNull();
    }

    private static Command.Put put(byte[] value) {
        return new Command.Put(KEY, value, Precondition.ALWAYS, EXPIRY, false);
    }

    private static byte[] randomBytes(SplittableRandom random, int length, int alphabet) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) random.nextInt(alphabet);
        }
        return bytes;
    }
}
