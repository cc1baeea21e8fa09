package io.elastickv.embedded.internal.lifecycle.shipping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Fuzzes a parser with changed, shortened and lengthened copies of a valid input. */
public final class Mutations {
    private static final byte[] EXTREMES = {0, 1, 0x7f, (byte) 0x80, (byte) 0xff};

    private Mutations() {}

    /** Checks that the parser either succeeds or throws {@code refusal}. */
    public static void check(byte[] valid, Class<? extends Exception> refusal, ThrowingConsumer<byte[]> parser) {
        int refused = 0;
        for (int seed = 0; seed < 1_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] bytes =
                    Arrays.copyOf(valid, random.nextInt(4) == 0 ? 1 + random.nextInt(valid.length + 8) : valid.length);
            for (int changes = random.nextInt(4); changes > 0; changes--) {
                int from = random.nextInt(bytes.length);
                int to = Math.min(bytes.length, from + (random.nextBoolean() ? 1 : random.nextInt(10)));
                Arrays.fill(
                        bytes,
                        from,
                        to,
                        random.nextBoolean() ? EXTREMES[random.nextInt(EXTREMES.length)] : (byte) random.nextInt());
            }
            Throwable thrown = catchThrowable(() -> parser.accept(bytes));
            if (thrown != null) {
                assertThat(thrown).as("seed %d", seed).isInstanceOf(refusal);
                refused++;
            }
        }
        assertThat(refused).isBetween(100, 999);
    }
}
