package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class OrphanReplicasTest {

    private static final long SECOND = 1_000_000_000L;

    @Test
    void whoLooksForALeaderForLongIsNoticed() {
        OrphanReplicas orphans = new OrphanReplicas();
        for (int i = 0; i < 10; i++) {
            assertThat(orphans.isLasting(1, "n4", i * SECOND)).isFalse();
            assertThat(orphans.isLasting(2, "n4", i * SECOND + 1)).isFalse();
        }
        assertThat(orphans.isLasting(1, "n4", 10 * SECOND)).isTrue();
        assertThat(orphans.isLasting(1, "n4", 11 * SECOND)).as("it counts anew").isFalse();
    }

    @Test
    void whoWasToldIsLeftAlone() {
        OrphanReplicas orphans = new OrphanReplicas();
        for (int i = 0; i <= 10; i++) {
            assertThat(orphans.isLasting(1, "n4", i * SECOND)).isEqualTo(i == 10);
        }
        orphans.told(1, "n4");
        for (int i = 11; i <= 60; i++) {
            assertThat(orphans.isLasting(1, "n4", i * SECOND)).isFalse();
        }
        for (int i = 70; i <= 80; i++) {
            assertThat(orphans.isLasting(1, "n4", i * SECOND))
                    .as("it is another one")
                    .isEqualTo(i == 80);
        }
    }

    @Test
    void whoFoundOneInBetweenIsNot() {
        OrphanReplicas orphans = new OrphanReplicas();
        assertThat(orphans.isLasting(1, "n4", 0)).isFalse();
        assertThat(orphans.isLasting(1, "n4", 11 * SECOND)).isFalse();
        assertThat(orphans.isLasting(1, "n4", 12 * SECOND)).isFalse();
    }
}
