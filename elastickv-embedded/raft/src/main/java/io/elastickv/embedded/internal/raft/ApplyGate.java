package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.StateMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Delays a committed command until the state machine can apply the command without waiting for a disk. The event loop
 * does other work in the meantime. This class is used only on the group's event loop.
 */
public final class ApplyGate {
    /** The number of later commands whose data is loaded together with that of a delayed command. */
    public static final int READ_AHEAD = 256;

    private final StateMachine machine;
    private final Executor resume;
    private boolean waiting;
    private long preparedIndex;

    /**
     * Creates a gate.
     *
     * @param resume runs a task on the event loop, and then makes the replica try again
     */
    public ApplyGate(StateMachine machine, Executor resume) {
        this.machine = machine;
        this.resume = resume;
    }

    /** Returns whether the command at {@code index} may be applied now. See {@link StateMachine#prepare}. */
    public boolean admits(long index, byte[] payload, Supplier<List<byte[]>> following) {
        if (waiting || index == preparedIndex) {
            // A command is prepared only once, because its data may be too large to stay in the cache.
            return !waiting;
        }
        CompletableFuture<?> prepared = machine.prepare(payload, following);
        if (prepared == null) {
            return true;
        }
        waiting = true;
        preparedIndex = index;
        // If the preparation has failed, applying the command reports the failure.
        var _ = prepared.whenComplete((result, failure) -> resume.execute(() -> waiting = false));
        return false;
    }

    /** Returns whether a command is waiting for the disk. */
    public boolean isWaiting() {
        return waiting;
    }
}
