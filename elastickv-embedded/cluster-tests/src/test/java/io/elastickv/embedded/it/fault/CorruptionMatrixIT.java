package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.CorruptionMatrix;
import io.elastickv.embedded.corruption.Damage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@link CorruptionMatrix}. Set {@code -Delastickv.corruption.verbose=true} to print every run. */
@Tag("ci")
final class CorruptionMatrixIT {

    private static final boolean VERBOSE = Boolean.getBoolean("elastickv.corruption.verbose");

    @Test
    void damageIsRepairedRefusedOrWithoutEffect() {
        long seed = Long.getLong("elastickv.corruption.seed", System.nanoTime());
        try (CorruptionMatrix matrix = new CorruptionMatrix(seed, VERBOSE)) {
            for (int run = 0; run < 30; run++) {
                matrix.run(run % 6 == 4 ? Damage.Kind.CUT : run % 6 == 5 ? Damage.Kind.MISSING : Damage.Kind.FLIP);
            }
            System.out.println("seed " + seed + ", outcomes:\n" + matrix.table());
            assertThat(matrix.complaints()).isEmpty();
        }
    }

    @Test
    @Tag("soak")
    void damageOfEveryRegionIsRepairedRefusedOrWithoutEffect() {
        long seed = Long.getLong("elastickv.corruption.seed", System.nanoTime());
        int rounds = Integer.getInteger("elastickv.corruption.rounds", 10);
        try (CorruptionMatrix matrix = new CorruptionMatrix(seed, VERBOSE)) {
            for (Damage.Kind kind : Damage.Kind.values()) {
                do {
                    matrix.run(kind);
                } while (matrix.rounds(kind) < rounds);
            }
            System.out.println("seed " + seed + ", outcomes:\n" + matrix.table());
            assertThat(matrix.complaints()).isEmpty();
        }
    }
}
