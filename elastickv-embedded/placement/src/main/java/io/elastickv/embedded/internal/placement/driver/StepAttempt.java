package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import java.util.HashSet;
import java.util.Set;

/**
 * The in-memory state of the current step of a placement operation, such as a split. The state records the step's
 * progress, and whether an unanswered request may still take effect. Only one thread at a time may use an instance.
 */
public final class StepAttempt {

    private static final int MAX_TEXTS = 10_000;

    private final int number;
    private final Set<String> texts = new HashSet<>();
    private long progressMillis;
    private long unansweredMillis;
    private String text = "";
    private boolean stallReported;

    /**
     * Creates the state for a step that this driver is about to try for the first time.
     *
     * @param number the step's number
     * @param fresh true if no node can have tried this step of the operation yet. Pass false if another node may have
     *     been coordinating the operation earlier, because a request that it sent for this step may still take effect.
     */
    public StepAttempt(int number, boolean fresh, long now) {
        this.number = number;
        this.progressMillis = now;
        this.unansweredMillis = fresh ? Long.MIN_VALUE / 2 : now;
    }

    public int number() {
        return number;
    }

    /** Returns the most recent description of the step's progress. */
    public String text() {
        return text;
    }

    /** Records an answer and returns the same answer. */
    Answer recordAnswer(Answer answer, long now) {
        if (answer.state() == Answer.State.NO_LEADER) {
            unansweredMillis = now;
        } else if (texts.size() < MAX_TEXTS && texts.add(answer.text())) {
            // Count an answer as progress only if its text is new to this step of the operation. It is not enough that
            // the text differs from the previous answer. A step that alternates between two failure messages would then
            // never be detected as stalled.
            progressMillis = now;
        }
        if (!answer.text().isEmpty()) {
            text = answer.text();
        }
        return answer;
    }

    /**
     * Returns whether it is now safe to assume that the step's unanswered requests are lost for good. This assumption
     * is made once enough time has passed.
     */
    boolean hasSettled(DriverContext context) {
        return context.now() - unansweredMillis >= context.settings().settleMillis();
    }

    /** Returns true on the first call only, so that a stalled step is reported once. */
    public boolean isFirstStall() {
        boolean first = !stallReported;
        stallReported = true;
        return first;
    }

    /** Returns whether the step has made no progress for at least {@code limitMillis}. */
    public boolean hasStalled(long limitMillis, long now) {
        return now - progressMillis >= limitMillis;
    }
}
