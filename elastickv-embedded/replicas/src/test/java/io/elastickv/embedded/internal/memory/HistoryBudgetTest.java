package io.elastickv.embedded.internal.memory;

import static io.elastickv.embedded.internal.command.LimitHistory.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HistoryBudgetTest {
    private static final long MIB = 1 << 20;

    private static long ofOnlyShard(long freeMib, int nodes) {
        return new HistoryBudget(128 * MIB, freeMib * MIB, nodes).shareBytes(100, 100, 1) / MIB;
    }

    @Test
    void theBudgetShrinksAsTheNodeFillsButNeverToZero() {
        assertThat(ofOnlyShard(128, 1)).isEqualTo(32);
        assertThat(ofOnlyShard(20, 1)).isEqualTo(10);
        assertThat(ofOnlyShard(-5, 1)).isEqualTo(2);
        assertThat(ofOnlyShard(128, 4)).isEqualTo(8);
    }

    @Test
    void aShardOfOneSlotGetsAUsefulShareAndTheSharesAddUpToTheBudget() {
        HistoryBudget budget = new HistoryBudget(128 * MIB, 128 * MIB, 1);
        long small = budget.shareBytes(1, 16_384, 2);

        assertThat(small).isGreaterThanOrEqualTo(8 * MIB);
        assertThat(small + budget.shareBytes(16_383, 16_384, 2)).isEqualTo(32 * MIB);
    }

    @Test
    void aLimitChangesOnlyWhenItIsTooHighOrMuchTooLow() {
        assertThat(HistoryBudget.limitFor(1_000, UNLIMITED, 5_000)).isEqualTo(850);
        assertThat(HistoryBudget.limitFor(900, 850, 5_000)).isEqualTo(850);
        assertThat(HistoryBudget.limitFor(1_100, 850, 5_000)).isEqualTo(850);
        assertThat(HistoryBudget.limitFor(800, 850, 5_000)).isEqualTo(680);
        assertThat(HistoryBudget.limitFor(2_000, 850, 5_000)).isEqualTo(1_700);
        assertThat(HistoryBudget.limitFor(9_000, 850, 5_000)).isEqualTo(UNLIMITED);
    }
}
