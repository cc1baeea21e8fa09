package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.ClusterStatus;

/**
 * Checks that an instance does not report a healthy cluster once its calls have been failing for five seconds.
 * Successful calls in between are no excuse. The check sends nothing and draws no random number.
 */
final class VerdictCheck {

    static final String WRONG_VERDICT = "the verdict is healthy although calls keep failing";

    /**
     * After this time without a failure or a call that will fail, the calls no longer count as failing. The node
     * forgets failures after five seconds, so a call that bridges such a period lasts long enough to degrade the
     * verdict alone.
     */
    private static final long GAP_NANOS = SECOND;

    private final Instance instance;
    private long firstStartNanos = Long.MIN_VALUE / 2;
    private long lastFailureNanos = Long.MIN_VALUE / 2;

    VerdictCheck(Instance instance) {
        this.instance = instance;
    }

    void callFailed(long startNanos) {
        // A pause can delay the callback, so the time of such a failure is unknown.
        if (startNanos >= instance.runsSinceNanos) {
            firstStartNanos = startNanos - lastFailureNanos > GAP_NANOS || firstStartNanos < instance.runsSinceNanos
                    ? startNanos
                    : Math.min(firstStartNanos, startNanos);
            lastFailureNanos = instance.life.now();
            check();
        }
    }

    /** Must be called in the instance's process. */
    void check() {
        if (!instance.isDead()
                && firstStartNanos >= instance.runsSinceNanos
                && lastFailureNanos - firstStartNanos >= 5 * SECOND
                && instance.life.now() - lastFailureNanos <= GAP_NANOS) {
            instance.life.check(
                    instance.node.cluster().status().health() != ClusterStatus.Health.HEALTHY,
                    () -> WRONG_VERDICT + " on " + instance);
        }
    }
}
