package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.history.Verdict.Answer.LINEARIZABLE;
import static io.elastickv.embedded.history.Verdict.Answer.NOT_LINEARIZABLE;
import static io.elastickv.embedded.history.Verdict.Answer.UNDECIDED;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.simulation.PartitionRequest.Bound;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Count;
import io.elastickv.embedded.internal.simulation.PartitionRequest.DeleteRange;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Page;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Put;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Range;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PartitionHistoryTest {

    private static final long STEPS = 1_000;
    private static final Count COUNT = new Count(Range.ALL);
    private static final DeleteRange DELETE = new DeleteRange(Range.ALL);

    private final PartitionHistory history = new PartitionHistory();

    @BeforeEach
    void writeFourKeys() {
        history.addCompleted(new Put(1, 4, "a", 0), true, 0, 1);
    }

    @Test
    void aPageFollowsItsBoundsDirectionAndLimit() {
        Page page = new Page(new Range(new Bound(1, true), new Bound(4, false)), true, 2);
        history.addCompleted(page, List.of(Map.entry(3, "a"), Map.entry(2, "a")), 2, 3);
        assertThat(history.check(STEPS)).isEqualTo(LINEARIZABLE);

        history.addCompleted(page, List.of(Map.entry(2, "a"), Map.entry(3, "a")), 4, 5);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void aReadMayMissOnlyAConcurrentDelete() {
        history.addCompleted(DELETE, 4L, 2, 10);
        history.addCompleted(COUNT, 4L, 9, 12);
        assertThat(history.check(STEPS)).isEqualTo(LINEARIZABLE);

        history.addCompleted(COUNT, 4L, 11, 12);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
        assertThat(history.explainFailure()).contains("> [0 .. 0] Count[range=(..)] -> 4");
    }

    @Test
    void aRangeDeleteIsAtomic() {
        history.addCompleted(DELETE, 4L, 2, 10);
        history.addCompleted(COUNT, 2L, 3, 4);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void twoRangeDeletesCannotCountTheSameKeys() {
        history.addCompleted(DELETE, 4L, 2, 10);
        history.addCompleted(DELETE, 4L, 2, 10);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void anUnknownDeleteMayTakeEffectLateButOnlyOnce() {
        history.addUnknown(DELETE, 2);
        history.addCompleted(COUNT, 4L, 3, 4);
        assertThat(history.check(STEPS)).isEqualTo(LINEARIZABLE);

        history.addCompleted(COUNT, 0L, 5, 6);
        history.addCompleted(new Put(1, 1, "b", 0), true, 7, 8);
        assertThat(history.check(STEPS)).isEqualTo(LINEARIZABLE);

        history.addCompleted(COUNT, 0L, 9, 10);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void anUnknownDeleteCannotTakeEffectBeforeItsInvocation() {
        history.addCompleted(COUNT, 0L, 2, 3);
        history.addUnknown(DELETE, 4);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void anExpiredEntryDoesNotReappear() {
        history.addCompleted(new Put(5, 5, "b", 100), true, 2, 3);
        history.addCompleted(COUNT, 5L, 4, 5);
        history.addCompleted(COUNT, 4L, 6, 7);
        assertThat(history.check(STEPS)).isEqualTo(LINEARIZABLE);

        history.addCompleted(COUNT, 5L, 8, 9);
        assertThat(history.check(STEPS)).isEqualTo(NOT_LINEARIZABLE);
    }

    @Test
    void theSearchGivesUpAfterItsSteps() {
        history.addCompleted(COUNT, 4L, 2, 3);
        assertThat(history.check(1)).isEqualTo(UNDECIDED);
    }
}
