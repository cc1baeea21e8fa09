package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LostMajoritiesTest {

    @Test
    void whoWaitsForVotersThatAreLostCanElectNobody() {
        assertThat(LostMajorities.canElect(3, 1, 0)).isTrue();
        assertThat(LostMajorities.canElect(3, 2, 0)).isFalse();
        assertThat(LostMajorities.canElect(3, 0, 1)).isTrue();
        assertThat(LostMajorities.canElect(3, 0, 3)).isTrue(); // Possible if all replicas accept the loss.
        assertThat(LostMajorities.canElect(3, 1, 1)).isFalse();
        assertThat(LostMajorities.canElect(3, 1, 2)).isTrue(); // The third replica alone is no majority either.
        assertThat(LostMajorities.canElect(5, 1, 2)).isFalse();
        assertThat(LostMajorities.canElect(0, 0, 0)).isTrue();
    }
}
