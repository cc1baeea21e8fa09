package io.elastickv.embedded.internal.routing.leader;

import java.util.concurrent.TimeUnit;

/**
 * The conditions under which one attempt of a request may wait in the leader's {@link LockTable}, such as the maximum
 * waiting time.
 *
 * <p>The leader answers every attempt within {@code waitMillis}, even if the request is still waiting. The client can
 * thus tell a waiting request from a lost request. The answer contains a number, the ticket. By sending the ticket with
 * the next attempt, the client keeps the request's place in the queue.
 *
 * @param waitMillis how long the leader may keep this attempt waiting. A value below {@link #MAX_WAIT_MILLIS} marks the
 *     last attempt, because the client's deadline is near.
 * @param ticket the ticket from the answer to the previous attempt, or {@link #NO_TICKET}
 * @param stated whether the client has sent these conditions explicitly. Only such a client understands the answers
 *     "still waiting" and "conflict".
 */
public record WaitTerms(int waitMillis, long ticket, boolean stated) {

    /** The maximum wait, which is half of the client's timeout for one attempt. */
    public static final int MAX_WAIT_MILLIS = 1_000;

    public static final long NO_TICKET = 0;

    /** The terms for a client that uses cluster version 2. */
    public static final WaitTerms UNSTATED = new WaitTerms(MAX_WAIT_MILLIS / 2, NO_TICKET, false);

    private static final WaitTerms FIRST_ATTEMPT = new WaitTerms(MAX_WAIT_MILLIS, NO_TICKET, true);

    /** The time that is reserved for the leader's last answer to reach the client before the deadline. */
    private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Returns the terms for an attempt that starts now. */
    public static WaitTerms of(long startNanos, long deadlineNanos, long ticket, long nowNanos) {
        long reservedNanos = Math.min(ANSWER_NANOS, (deadlineNanos - startNanos) / 4);
        long millis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nowNanos - reservedNanos);
        return millis >= MAX_WAIT_MILLIS && ticket == NO_TICKET
                ? FIRST_ATTEMPT
                : new WaitTerms((int) Math.max(0, Math.min(MAX_WAIT_MILLIS, millis)), ticket, true);
    }

    /** Returns whether the client will send another attempt if this attempt is still waiting when its time is up. */
    public boolean willContinue() {
        return waitMillis >= MAX_WAIT_MILLIS;
    }
}
