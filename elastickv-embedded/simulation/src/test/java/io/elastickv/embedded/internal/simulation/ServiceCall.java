package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.internal.common.Futures;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of the public API. The object records the call's outcome, and when the call began and ended relative to all
 * other calls.
 */
final class ServiceCall {

    enum Result {
        OK,
        NOT_APPLIED,
        /** The call is in progress, has reported an unknown outcome, or belongs to a process that has died. */
        UNKNOWN
    }

    /** The time by which a call may exceed its timeout, because timers are checked only periodically. */
    private static final long LATENESS_NANOS = 500 * MILLI;

    final ClientLayer client;
    final String description;
    Result result = Result.UNKNOWN;

    /** The {@linkplain ServiceRun#stamp stamp} of the call's start. */
    final long began;

    /**
     * The position of the call's end in the order of all events, or {@code Long.MAX_VALUE} if the call has not ended.
     */
    long ended = Long.MAX_VALUE;

    private final ServiceRun run;
    private final long beganNanos;
    private final long electionsBefore;
    private final boolean mustSucceed;
    private final int pauseChangesBefore;
    private boolean hasTimeout = true;
    private boolean mayBeInvalid;
    private int bodyRuns;
    private Runnable next = () -> {};

    ServiceCall(ServiceRun run, ClientLayer client, String description, boolean mustSucceed) {
        this.run = run;
        this.client = client;
        this.description = description;
        this.mustSucceed = mustSucceed;
        began = run.stamp();
        pauseChangesBefore = client.process.pauseChanges;
        beganNanos = run.simulation.time.now();
        electionsBefore = run.simulation.oracle.elections;
    }

    /**
     * Allows the call to fail with {@link InvalidRequestException}. A write fails in this way if the writer no longer
     * holds the lock that guards the write.
     */
    ServiceCall mayBeInvalid() {
        mayBeInvalid = true;
        return this;
    }

    /** Marks a call that the request timeout does not limit. Such a call must still end once the faults stop. */
    ServiceCall withoutTimeout() {
        hasTimeout = false;
        return this;
    }

    /** Sets a task that runs after the call has ended, whatever its outcome. */
    ServiceCall then(Runnable task) {
        next = task;
        return this;
    }

    /** Makes an asynchronous call. */
    <T> void async(Supplier<CompletableFuture<T>> call, Consumer<T> onSuccess) {
        client.scheduler.execute(
                () -> Futures.consume(Futures.guarded(call), value -> succeeded(value, onSuccess), this::failed));
    }

    /** Makes a blocking call on a thread of its own. */
    <T> void blocking(Callable<T> call, Consumer<T> onSuccess) {
        client.scheduler.executeBlocking(() -> {
            T value;
            try {
                value = call.call();
            } catch (Exception e) {
                failed(e);
                return;
            }
            succeeded(value, onSuccess);
        });
    }

    boolean isInProgress() {
        return ended == Long.MAX_VALUE && client.isAlive();
    }

    /** Records that the call's transaction body or function has started. */
    void bodyRuns() {
        if (++bodyRuns == 2) {
            run.reached(ServiceSituation.BODY_RAN_AGAIN);
        }
    }

    /**
     * Records that this call was a function call and has succeeded, in order to count the calls that survived a leader
     * change. A group's first election does not count as a leader change.
     */
    void noteFunctionResult() {
        if (run.simulation.oracle.elections > electionsBefore && beganNanos > 2 * SECOND) {
            run.reached(ServiceSituation.FUNCTION_SURVIVED_FAILOVER);
        }
    }

    private <T> void succeeded(T value, Consumer<T> onSuccess) {
        end(Result.OK, value);
        onSuccess.accept(value);
        next.run();
    }

    private void failed(Throwable failure) {
        if (!client.isAlive()) {
            return; // The threads of a killed process are unwinding.
        }
        boolean invalid = failure instanceof InvalidRequestException;
        if (invalid ? !mayBeInvalid : !(failure instanceof ElastickvException)) {
            run.simulation.oracle.failed(this + " threw an unexpected exception", failure);
        } else if (mustSucceed && !invalid) {
            run.violated("liveness", this + " failed on a healthy cluster: " + failure);
        }
        if (invalid) {
            run.reached(ServiceSituation.FENCED_WRITE_REJECTED);
        } else if (failure instanceof NotAppliedException) {
            run.reached(ServiceSituation.NOT_APPLIED);
        }
        end(failure instanceof NotAppliedException ? Result.NOT_APPLIED : Result.UNKNOWN, failure);
        next.run();
    }

    private void end(Result outcome, @Nullable Object detail) {
        long nanos = run.simulation.time.now() - beganNanos;
        if (hasTimeout
                && client.process.pauseChanges == pauseChangesBefore
                && nanos > run.plan.timeout.toNanos() + LATENESS_NANOS) {
            run.violated("timeouts", this + " ended only after " + nanos / MILLI + " ms with " + detail);
        }
        result = outcome;
        ended = run.stamp();
        run.ended(this, detail);
    }

    @Override
    public String toString() {
        return description + " (on " + client + " at " + beganNanos / MICRO + " us, " + result + ")";
    }
}
