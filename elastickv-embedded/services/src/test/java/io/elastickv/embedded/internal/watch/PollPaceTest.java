package io.elastickv.embedded.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PollPaceTest {

    private static final long MILLISECOND = 1_000_000;

    private static long pauseAfter(int changes, int valueBytes) {
        return new PollPace().pauseAfter(response(changes, valueBytes), 0);
    }

    /** Returns the total pause after 100 responses of equal size that arrive at a fixed interval. */
    private static long pausesOfSeries(int changes, long intervalNanos) {
        PollPace pace = new PollPace();
        long total = 0;
        for (int i = 0; i < 100; i++) {
            total += pace.pauseAfter(response(changes, 100), i * intervalNanos);
        }
        return total;
    }

    private static Changes response(int changes, int valueBytes) {
        ChangePosition position = ChangePosition.of(1, 0, 0);
        KeyChange change = new KeyChange(position, KeyChange.Kind.PUT, new byte[1], new byte[valueBytes]);
        Changes.Part part = new Changes.Part(Collections.nCopies(changes, change), new CursorRange(0, 0, position));
        return new Changes(Changes.Status.NEWS, List.of(part));
    }

    @Test
    void onlyABusyWatchThatKeepsUpPausesBetweenPolls() {
        assertThat(pauseAfter(1, 100)).as("a quiet watch").isZero();
        assertThat(pauseAfter(50, 100)).as("a busy watch").isPositive();
        assertThat(pauseAfter(1_000, 1)).as("a backlog of small changes").isZero();
        assertThat(pauseAfter(10, 100_000)).as("a backlog of large changes").isZero();
    }

    @Test
    void manySmallResponsesInQuickSuccessionMakeAWatchBusy() {
        assertThat(pausesOfSeries(2, MILLISECOND)).as("several writers").isPositive();
        assertThat(pausesOfSeries(2, 5 * MILLISECOND)).as("a low rate").isZero();
        assertThat(pausesOfSeries(1, MILLISECOND / 10))
                .as("one writer that waits for each event")
                .isZero();
    }
}
