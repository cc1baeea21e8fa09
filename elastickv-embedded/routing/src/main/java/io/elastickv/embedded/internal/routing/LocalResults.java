package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.TransactionPhase;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.util.ArrayList;
import java.util.List;

/**
 * Completes forwarded writes with the results of the local follower, which arrive a round trip before the leader's
 * answers (ADR 0089). Must be used on the event loop of the shard's client.
 */
final class LocalResults {
    /** With more operations in flight on the node, throughput matters more than the latency of one write. */
    private static final int FEW_OPERATIONS = 8;

    /** The limit for a lease holder, to which the leader sends a notice of each commit in any case. */
    private static final int FEW_OPERATIONS_WITH_LEASE = 32;

    /** How long the node counts as busy after it has had more operations in flight. */
    private static final long BUSY_NANOS = 100_000_000L;

    private final EventLoop loop;
    private final Admission admission;
    private final AnswerHandler outcomes;
    private final List<ShardOperation.Write> expected = new ArrayList<>();
    private long busyUntilNanos;

    LocalResults(EventLoop loop, Admission admission, AnswerHandler outcomes) {
        this.loop = loop;
        this.admission = admission;
        this.outcomes = outcomes;
        this.busyUntilNanos = loop.nowNanos();
    }

    /** Starts to watch for the write's result if that is worthwhile, and returns whether it is. */
    boolean expect(ShardOperation.Write write, ShardEndpoint follower) {
        LeaseKeeper leases = follower.group().leases();
        int few = leases != null && leases.validLease() != null ? FEW_OPERATIONS_WITH_LEASE : FEW_OPERATIONS;
        if (admission.operations() > few || expected.size() >= few) {
            busyUntilNanos = loop.nowNanos() + BUSY_NANOS;
        }
        if (loop.nowNanos() - busyUntilNanos < 0
                || !write.followersCommit
                || write.sessionId == 0
                || write.maybeApplied
                || write.command.phase() != TransactionPhase.NONE) {
            return false;
        }
        follower.stateMachine().onResult(this::applied);
        expected.add(write);
        return true;
    }

    /** Stops watching, because the call to the leader has ended. */
    void forget(ShardOperation write) {
        expected.remove(write);
    }

    private void applied(Envelope envelope, CommandResult result) {
        for (int i = 0; i < expected.size(); i++) {
            ShardOperation.Write write = expected.get(i);
            if (outcomes.isCurrent(write, write.currentAttempt)
                    && write.sessionId == envelope.sessionId()
                    && write.sequence == envelope.sequence()
                    && write.sessionId != 0
                    && isFinal(result)) {
                expected.remove(i);
                deliver(write, result);
                return;
            }
        }
    }

    private void deliver(ShardOperation.Write write, CommandResult result) {
        try {
            // In a task of its own, a failure of the caller's code cannot stop the replica.
            loop.executeUnlessEnded(() -> outcomes.onWriteAnswer(write, write.currentAttempt, Status.OK, null, result));
        } catch (OutOfMemoryError ignored) {
            // The replica must not fail, and the leader's answer completes the write.
        }
    }

    /** Returns false for the results that lead to another attempt, which only the leader's answer starts. */
    private static boolean isFinal(CommandResult result) {
        return !(result instanceof CommandResult.WrongShard
                || result instanceof CommandResult.Blocked
                || result instanceof CommandResult.SessionUnknown
                || result instanceof CommandResult.OutcomeForgotten);
    }
}
