package io.elastickv.embedded.internal.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.shared.FullNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RefusalAnswerTest {

    @Test
    void theCallerOfAFunctionLearnsTheReasonOfEachRefusal() {
        List<OverloadedException> refusals = List.of(
                FullNode.refusal(1, List.of("n1")),
                FullNode.tooLarge(1, "n1", 3),
                FullNode.noRoomForState("sessions", "Add a node."),
                new OverloadedException("too many calls", Duration.ZERO));

        assertThat(refusals)
                .map(refusal ->
                        ((OverloadedException) FunctionAnswer.of(refusal).toException("f")).reason())
                .containsExactly(OverloadedException.Reason.values());
    }

    @Test
    void aQuotedRefusalDoesNotMakeAnotherOverloadARefusal() {
        String quoted = FullNode.refusal(1, List.of("n1")).getMessage();

        assertThat(FullNode.isRefusal(new OverloadedException("too many conflicts on " + quoted, Duration.ZERO)))
                .isFalse();
    }
}
