package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.query.Query;

/**
 * Finds out whether a shard answers reads, or writes, by sending requests until one is answered. Only the thread of the
 * {@link OutageDetector} may call the methods.
 */
final class ShardProbe {
    private static final long INTERVAL_NANOS = 500_000_000L;

    /** A shard is not judged before it has had this time to answer the probe itself. */
    private static final long LEAST_NANOS = 1_000_000_000L;

    private final Router router;
    private final ShardRoute route;
    private final boolean writes;
    private final Responsiveness calls;
    private final long patienceNanos;

    private boolean active;
    private long beganNanos;
    private long sentNanos;
    private long patientUntilNanos;
    private volatile boolean answered;

    ShardProbe(Router router, ShardRoute route, boolean writes, long patienceNanos, long nowNanos) {
        this.router = router;
        this.route = route;
        this.writes = writes;
        this.calls = writes ? route.writes : route.reads;
        this.patienceNanos = patienceNanos;
        this.sentNanos = nowNanos - INTERVAL_NANOS;
        this.patientUntilNanos = nowNanos;
    }

    boolean isActive() {
        return active;
    }

    /** Returns whether requests have been unanswered for the given time, or have timed out since the last answer. */
    boolean isSuspect(long silentNanos, long nowNanos) {
        return calls.silentNanos(nowNanos) >= silentNanos || calls.failingNanos(nowNanos) > 0;
    }

    /** Returns whether the shard has answered neither this probe nor any other request for too long. */
    boolean hasFailed(long nowNanos) {
        return active && nowNanos - beganNanos >= LEAST_NANOS && calls.silentNanos(nowNanos) >= patienceNanos;
    }

    /** Starts the probe, unless it has just run. Returns whether the probe is active. */
    boolean start(long nowNanos) {
        if (!active && nowNanos - sentNanos >= INTERVAL_NANOS) {
            active = true;
            answered = false;
            beganNanos = nowNanos;
            patientUntilNanos = nowNanos;
            // The silence must continue to count while the callers' requests fail without being sent.
            calls.begin(nowNanos);
        }
        return active;
    }

    /** Ends the probe if it has been answered, and otherwise sends the next request when that is due. */
    void advance(long nowNanos) {
        if (active && answered) {
            active = false;
            calls.end();
        } else if (active && nowNanos - sentNanos >= INTERVAL_NANOS) {
            sentNanos = nowNanos;
            // Short requests replace lost requests quickly. One long request lets a slow shard succeed too.
            boolean patient = nowNanos - patientUntilNanos >= 0;
            patientUntilNanos = patient ? nowNanos + patienceNanos : patientUntilNanos;
            send(patient ? patientUntilNanos : nowNanos + INTERVAL_NANOS);
        }
    }

    private void send(long deadlineNanos) {
        if (writes) {
            router.writeTo(route.id(), new Command.AdvanceTime(0), deadlineNanos, completion());
        } else {
            router.readFrom(
                    route.id(),
                    new Query.Size(),
                    ReadConsistency.linearizable(),
                    Router.ALWAYS_ADMITTED,
                    deadlineNanos,
                    completion());
        }
    }

    private <T> Completion<T> completion() {
        return Completion.of(
                result -> {
                    route.answered(writes, router.scheduler().nanoTime());
                    answered = true;
                },
                failure -> {});
    }
}
