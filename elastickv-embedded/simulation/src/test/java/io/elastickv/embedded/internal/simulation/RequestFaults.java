package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Refuses and loses single requests of the client layer, while the nodes and the network are otherwise working. A busy
 * leader or a full send buffer has the same effect.
 */
final class RequestFaults {
    /** The answer of a leader that has no room for a function call. */
    private static final byte[] OVERLOADED = {3};

    private final ServiceRun run;
    private final SplittableRandom random;
    private final int percent;

    private @Nullable String busyQueue;
    private final Set<ProcessScheduler> lastRefused = new HashSet<>();

    /** The deadlines of the function calls that were sent during the faults and have not ended. */
    private final List<Long> callDeadlines = new ArrayList<>();

    RequestFaults(ServiceRun run, SplittableRandom random) {
        this.run = run;
        this.random = random;
        percent = run.plan.hasMessages() ? 10 * random.nextInt(4) : 0;
    }

    /**
     * From now on, refuses calls for the given queue although the cluster is healthy. The call after a refused call
     * always gets through, so that a listener can prevent every repeat.
     */
    void keepRefusing(String queue) {
        busyQueue = queue;
    }

    /**
     * Describes a function call that may have been lost during the faults and has not timed out yet, or returns null. A
     * node sends one call per queue at a time, so such a call still holds up the node's later operations on the queue.
     */
    @Nullable
    String lostCall() {
        long now = run.simulation.time.now();
        return callDeadlines.stream().anyMatch(deadline -> deadline >= now) ? "a lost call has not timed out" : null;
    }

    private RpcCallback track(long timeoutNanos, RpcCallback callback) {
        Long deadline = run.simulation.time.now() + timeoutNanos;
        callDeadlines.add(deadline);
        return new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                callDeadlines.remove(deadline);
                callback.success(answer);
            }

            @Override
            public void failure(RpcFailure failure) {
                callDeadlines.remove(deadline);
                callback.failure(failure);
            }
        };
    }

    /** Sends a request through {@code network}, or fails the request. */
    void send(
            ProcessScheduler caller,
            int method,
            byte[] payload,
            long timeoutNanos,
            RpcCallback receiver,
            Consumer<RpcCallback> network) {
        boolean tracked = method == RpcMethods.CALL_FUNCTION && run.plan.hasMessages() && run.simulation.clientsActive;
        RpcCallback callback = tracked ? track(timeoutNanos, receiver) : receiver;
        if (isForBusyQueue(method, payload) && !lastRefused.remove(caller) && random.nextInt(3) == 0) {
            lastRefused.add(caller);
            refuse(caller, method, callback);
        } else if (!run.simulation.clientsActive || random.nextInt(100) >= percent) {
            network.accept(callback);
        } else if (random.nextInt(5) > 0) {
            refuse(caller, method, callback);
        } else {
            run.reached(ServiceSituation.REQUEST_OR_ANSWER_LOST);
            caller.schedule(timeoutNanos, () -> callback.failure(RpcFailure.NO_ANSWER));
            if (random.nextBoolean()) {
                network.accept(new LostAnswer());
            }
        }
    }

    private boolean isForBusyQueue(int method, byte[] payload) {
        return busyQueue != null
                && method == RpcMethods.CALL_FUNCTION
                && new String(payload, StandardCharsets.ISO_8859_1).contains(busyQueue);
    }

    private void refuse(ProcessScheduler caller, int method, RpcCallback callback) {
        run.reached(ServiceSituation.REQUEST_REFUSED);
        caller.execute(() -> {
            if (method == RpcMethods.CALL_FUNCTION) {
                callback.success(ByteBuffer.wrap(OVERLOADED));
            } else {
                callback.failure(RpcFailure.NO_ROOM);
            }
        });
    }

    private static final class LostAnswer implements RpcCallback {
        @Override
        public void success(ByteBuffer answer) {}

        @Override
        public void failure(RpcFailure failure) {}
    }
}
