package io.elastickv.embedded.internal.lifecycle.disposable;

import java.util.concurrent.TimeUnit;

/**
 * The timings of fences, roll calls, verdicts and recoveries, with the inequalities between them.
 *
 * <p>The nodes of a rollout run different releases. A later release must therefore neither lengthen a fence nor shorten
 * a roll call.
 */
final class RecoveryTimes {

    // ---- RecordPoller

    /** The time between two polls while the cluster is changing or unhealthy. */
    static final long BUSY_POLL_MILLIS = 200;

    /** The time between two polls in a healthy cluster. */
    static final long HEALTHY_POLL_NANOS = millis(2_000);

    // ---- Fence

    /** How long a poll is valid. */
    static final long FENCE_NANOS = millis(10_000);

    /** How long a poll is valid on a node whose writes wait for the meeting place. A failed poll never counts there. */
    static final long STRICT_FENCE_NANOS = millis(5_000);

    /** How long a poll must fail until a healthy node serves without the record. */
    static final long FAILING_POLL_NANOS = millis(3_000);

    /** How long the permission to serve without the record is valid. */
    static final long OFFLINE_FENCE_NANOS = millis(3_000);

    /** A longer gap between two ticks means that the process was paused. */
    static final long PROCESS_PAUSE_NANOS = millis(2_000);

    // ---- RollCall

    /** The duration after which the silent instances are fenced. */
    static final long ROLL_CALL_NANOS = millis(15_000);

    /** The duration after which the silent instances are fenced if their writes wait for the meeting place. */
    static final long STRICT_ROLL_CALL_NANOS = millis(6_000);

    /** How long the meeting place must have answered steadily, so that a healthy instance could have answered too. */
    static final long STEADY_NANOS = millis(4_000);

    /**
     * The maximum time that one interval between polls adds to a roll call's duration. A longer interval may be an
     * outage of the meeting place, during which the other instances cannot answer.
     */
    static final long MAX_STEP_NANOS = millis(3_000);

    /** How long a node must watch a roll call itself, so that it reaches the instances that cannot answer there. */
    static final long OWN_WATCH_NANOS = millis(2_000);

    /** How long a node waits for its trouble to pass before the node opens a roll call. */
    static final long ROLL_CALL_PATIENCE_NANOS = millis(5_000);

    /** The patience of a member, whose stop may be running out of time. */
    static final long MEMBER_PATIENCE_NANOS = millis(2_000);

    /** The patience of a young node that reaches no other node. */
    static final long SHORT_PATIENCE_NANOS = millis(1_000);

    /** The age up to which a node notes the progress of a roll call in the record. */
    static final long YOUNG_NANOS = millis(30_000);

    // ---- PairArbiter

    /** How long a voter waits for its absent partner before the voter claims a verdict. */
    static final long VERDICT_PATIENCE_NANOS = millis(1_500);

    /** The patience of a node that reaches less than half of the members. */
    static final long MINORITY_PATIENCE_NANOS = millis(2_500);

    /** The patience of an isolated node whose verdicts would leave some groups unavailable. */
    static final long INCOMPLETE_PATIENCE_NANOS = millis(5_000);

    /** How long a change of two voters may stay uncommitted before a voter claims a verdict. */
    static final long STUCK_CHANGE_NANOS = millis(5_000);

    // ---- GroupRecovery

    /** The pause between two surveys grows up to this limit while the record stays the same. */
    static final long LONGEST_SURVEY_PAUSE_NANOS = millis(3_000);

    /** The interval at which the other members survey too, because the first member may see no trouble. */
    static final long DEPUTY_SURVEY_NANOS = millis(12_000);

    static {
        // Safety. The nodes' clock rates may differ by 10 %.
        require(FENCE_NANOS * 11 / 10 < ROLL_CALL_NANOS, "a fence closes before a roll call ends");
        require(STRICT_FENCE_NANOS * 11 / 10 < STRICT_ROLL_CALL_NANOS, "the same holds for the strict kinds");
        require(STRICT_FENCE_NANOS <= FENCE_NANOS, "a full roll call also fences the nodes that wait");

        // Availability.
        require(2 * HEALTHY_POLL_NANOS < STRICT_FENCE_NANOS, "a node keeps serving if one poll is lost");
        require(HEALTHY_POLL_NANOS + FAILING_POLL_NANOS < FENCE_NANOS, "an outage is excused before the fence closes");
        require(2 * HEALTHY_POLL_NANOS <= STEADY_NANOS, "a healthy instance has two polls to answer a roll call");
        require(HEALTHY_POLL_NANOS < MAX_STEP_NANOS, "an ordinary interval does not count as an outage");
        require(ROLL_CALL_PATIENCE_NANOS + ROLL_CALL_NANOS < YOUNG_NANOS, "a node is young for its first roll call");

        // Precedence.
        require(VERDICT_PATIENCE_NANOS < MEMBER_PATIENCE_NANOS, "a verdict comes before a roll call");
        require(VERDICT_PATIENCE_NANOS < MINORITY_PATIENCE_NANOS, "the larger side of a partition claims first");
        require(MINORITY_PATIENCE_NANOS < INCOMPLETE_PATIENCE_NANOS, "a partner that has all groups claims first");
        require(LONGEST_SURVEY_PAUSE_NANOS < DEPUTY_SURVEY_NANOS, "the first member surveys before its deputies");
    }

    private RecoveryTimes() {}

    private static long millis(long millis) {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private static void require(boolean holds, String rule) {
        if (!holds) {
            throw new AssertionError("The timings of the recovery break this rule: " + rule);
        }
    }
}
