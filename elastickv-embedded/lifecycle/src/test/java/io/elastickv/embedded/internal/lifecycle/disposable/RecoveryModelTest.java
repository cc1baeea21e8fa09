package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Bug;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks the promise of ADR 0096 in every state of a small model, in which the product's code makes the decisions.
 * {@link ModelScenario} explains the rows, and docs/internals/tests.md lists what the model leaves out.
 */
@Tag("simulation")
class RecoveryModelTest {

    @ParameterizedTest
    @CsvSource({
        "V1 V1 V2, LOSS CHANGE WRITE",
        "V1 V2 V3, LOSS CHANGE WRITE",
        "V1 V2 V3, LOSS STOP WRITE",
        "V1 V2 L1, LOSS CHANGE CHANGE",
        "V1 L2 S3, LOSS CHANGE CHANGE",
        "V1 V2 M1, LOSS CHANGE RESTART",
        "V1 V2 N3, LOSS STOP STOP",
        "V1 N2 N3, LOSS STOP LOST_ANSWER",
        "V1 V2 L3, LOSS WRITE LOST_ANSWER",
        "V1 M2 M3, LOSS DEPUTY REFUSAL RESTART",
        "V1 V2 V3, LOSS LOSS WRITE OPERATOR",
        "V1 M2 S3, ISOLATION WRITE LOST_ANSWER",
        "V1 V2 M3, ISOLATION",
        "V1 V1 V2, ISOLATION"
    })
    void thePromiseHoldsInEveryState(String instances, String events) {
        ModelSearch search = new ModelSearch(ModelScenario.of(instances, events, Bug.NONE));

        assertThat(search.findCounterexample()).isEmpty();

        System.out.println(instances + ", " + events + ": " + search.states() + " states");
        assertThat(search.states()).isGreaterThan(1_000);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({
        "V1 V2 V3, LOSS CHANGE CHANGE",
        "V1 V2 L3, LOSS CHANGE CHANGE",
        "V1 N2 N3, LOSS CHANGE CHANGE",
        "V1 V2 L3, LOSS CHANGE STOP",
        "V1 V2 L3, LOSS CHANGE RESTART",
        "V1 V2 L3, LOSS LOSS CHANGE WRITE",
        "V1 V1 V2, ISOLATION WRITE",
        "V1 V1 N2, ISOLATION",
        "V1 N2 N3, ISOLATION",
        "V1 L2 S3, ISOLATION CHANGE",
        "V1 V2 S3, CUT LOSS",
        "V1 V2 S3, CUT WRITE"
    })
    void thePromiseHoldsWithinLargerBounds(String instances, String events) {
        thePromiseHoldsInEveryState(instances, events);
    }

    @ParameterizedTest
    @CsvSource({
        "FENCE_READS_ONE_CLOCK, V1 M2 S3, ISOLATION, a read is stale",
        "MACHINES_ARE_IGNORED, V1 V1 V2, LOSS, an operator is needed",
        "LOG_IS_NOT_FENCED, V1 M2 S3, ISOLATION WRITE, an acknowledged write is lost",
        "LOG_IS_ALWAYS_MARKED, V1 V2 V3, LOSS LOSS WRITE, an acknowledged write is lost",
        "NODE_LEAVES_BEFORE_GROUP_WAITS, V1 V2 V3, LOSS STOP, an operator is needed",
        "VERDICT_IS_NOT_CHECKED, V1 V2 M3, ISOLATION, two sides acknowledge",
        "REFUSAL_IS_NOT_RECORDED, V1 M2 M3, LOSS REFUSAL, the group never serves again"
    })
    void aPlantedBugIsFound(Bug bug, String instances, String events, String violation) {
        ModelSearch search = new ModelSearch(ModelScenario.of(instances, events, bug));

        assertThat(search.findCounterexample().orElse("nothing")).startsWith(violation);
    }
}
