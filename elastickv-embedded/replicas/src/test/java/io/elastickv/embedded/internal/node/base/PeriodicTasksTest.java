package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class PeriodicTasksTest {

    private boolean idle;
    private final PeriodicTasks tasks = new PeriodicTasks(() -> idle);
    private final int[] runs = new int[3];

    private int[] runsInTenSeconds() {
        Arrays.fill(runs, 0);
        for (int i = 0; i < 100; i++) {
            tasks.beat();
        }
        return runs;
    }

    @Test
    void onlyTasksThatAllowItAreSlowerWhileTheNodeIsIdle() {
        tasks.add(100, false, () -> runs[0]++);
        tasks.add(200, true, () -> runs[1]++);
        tasks.add(5_000, true, () -> runs[2]++);
        idle = true;
        assertThat(runsInTenSeconds()).containsExactly(100, 10, 2);
        assertThat(runsInTenSeconds()).containsExactly(100, 5, 2);
        idle = false;
        assertThat(runsInTenSeconds()).containsExactly(100, 50, 2);
    }

    @Test
    void aBusyTaskKeepsItsRateOnAnIdleNode() {
        tasks.add(100, () -> runs[0] >= 50, () -> runs[0]++);
        idle = true;
        assertThat(runsInTenSeconds()[0]).isEqualTo(50 + 5);
    }
}
