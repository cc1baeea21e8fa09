package io.elastickv.embedded.internal.client.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.command.SlotAnswer.Changes;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ChangePollsTest {

    private static long pauseAfter(int changes, int valueBytes) {
        ChangePosition position = ChangePosition.of(1, 0, 0);
        KeyChange change = new KeyChange(position, KeyChange.Kind.PUT, new byte[1], new byte[valueBytes]);
        Changes.Part part = new Changes.Part(Collections.nCopies(changes, change), new CursorRange(0, 0, position));
        return ChangePolls.pauseAfter(new Changes(Changes.Status.NEWS, List.of(part)));
    }

    @Test
    void onlyABusyWatchThatKeepsUpPausesBetweenPolls() {
        assertThat(pauseAfter(1, 100)).as("a quiet watch").isZero();
        assertThat(pauseAfter(50, 100)).as("a busy watch").isPositive();
        assertThat(pauseAfter(1_000, 1)).as("a backlog of small changes").isZero();
        assertThat(pauseAfter(10, 100_000)).as("a backlog of large changes").isZero();
    }
}
