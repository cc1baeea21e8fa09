package io.elastickv.embedded.internal.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PlanningPauseTest {

    private final PlanningPause pause = new PlanningPause();
    private long nowMillis;

    private int passes(Object situation, int seconds) {
        int passes = 0;
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1_000;
            passes += pause.skips(situation, nowMillis) ? 0 : 1;
        }
        return passes;
    }

    @Test
    void anIdleClusterPlansRarelyUntilSomethingChanges() {
        assertThat(passes("idle", 10)).isEqualTo(10);
        assertThat(passes("idle", 60)).isEqualTo(6);
        assertThat(passes("another leader", 10)).isEqualTo(10);
    }

    @Test
    void aBusyClusterNeverPauses() {
        assertThat(passes(null, 60)).isEqualTo(60);
    }
}
