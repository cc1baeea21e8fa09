package io.elastickv.embedded.internal.lifecycle.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlanningPauseTest {

    private final PlanningPause pause = new PlanningPause();
    private long nowMillis;

    private static PlanningPause.Situation atIndex(long index) {
        return new PlanningPause.Situation(index, List.of(0L), Map.of());
    }

    private int passes(PlanningPause.Situation situation, int seconds) {
        int passes = 0;
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1_000;
            passes += pause.skips(situation, nowMillis) ? 0 : 1;
        }
        return passes;
    }

    @Test
    void anIdleClusterPlansRarelyUntilSomethingChanges() {
        assertThat(passes(atIndex(1), 10)).isEqualTo(10);
        assertThat(passes(atIndex(1), 60)).isEqualTo(6);
        assertThat(passes(atIndex(2), 10)).isEqualTo(10);
    }

    @Test
    void aBusyClusterNeverPauses() {
        assertThat(passes(null, 60)).isEqualTo(60);
    }
}
