package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import java.util.HashSet;
import java.util.Set;

/**
 * The driver's volatile state for an operation's current step: its progress, and whether an unanswered request may
 * still take effect. Used by one thread at a time.
 */
final class Attempt {

    private static final int MAX_TEXTS = 10_000;

    private final int number;
    private final Set<String> texts = new HashSet<>();
    private long progressMillis;
    private long unansweredMillis;
    private String text = "";
    private boolean stallTold;

    /**
     * Of a step that is now tried for the first time by this driver.
     *
     * @param number the step's number
     * @param fresh whether nobody can have tried it before; what another driver has asked for may still happen
     */
    Attempt(int number, boolean fresh, long now) {
        this.number = number;
        this.progressMillis = now;
        this.unansweredMillis = fresh ? Long.MIN_VALUE / 2 : now;
    }

    int number() {
        return number;
    }

    /** How far it is. */
    String text() {
        return text;
    }

    /** Remembers an answer, and gives it back. */
    Answer heard(Answer answer, long now) {
        if (answer.state() == Answer.State.NO_LEADER) {
            unansweredMillis = now;
        } else if (texts.size() < MAX_TEXTS && texts.add(answer.text())) {
            // Two hindrances that take turns are no progress.
            progressMillis = now;
        }
        if (!answer.text().isEmpty()) {
            text = answer.text();
        }
        return answer;
    }

    /** Whether nothing that was asked for can still happen. */
    boolean hasSettled(Scene scene) {
        return scene.now() - unansweredMillis >= scene.settings().settleMillis();
    }

    /** Whether nobody was told yet that there is no progress. */
    boolean isFirstStall() {
        boolean first = !stallTold;
        stallTold = true;
        return first;
    }

    /** Whether there was no progress for so long. */
    boolean hasStalled(long limitMillis, long now) {
        return now - progressMillis >= limitMillis;
    }
}
