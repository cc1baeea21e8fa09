package io.elastickv.embedded.history;

import java.util.List;

/**
 * The result of a linearizability check.
 *
 * @param answer the verdict
 * @param key the register whose check failed, or an empty string if there is none
 * @param explanation a readable counterexample, or the reason why the history is undecided
 * @param counterexample the smallest set of operations found that cannot be linearized together
 */
public record Verdict(Answer answer, String key, String explanation, List<Operation> counterexample) {

    /** The three possible verdicts. */
    public enum Answer {
        LINEARIZABLE,
        NOT_LINEARIZABLE,
        /** The history is too complex to be decided within the limits. */
        UNDECIDED
    }

    static final Verdict LINEARIZABLE = new Verdict(Answer.LINEARIZABLE, "", "linearizable", List.of());

    /** Returns whether the history was proven to be linearizable. */
    public boolean isLinearizable() {
        return answer == Answer.LINEARIZABLE;
    }

    @Override
    public String toString() {
        return answer + (key.isEmpty() ? "" : ", key " + key) + "\n" + explanation;
    }
}
