package io.elastickv.embedded.internal.replicas.checkpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.util.Collection;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Lets the replicas of a shard write their routine checkpoints one after another (ADR 0111). The replicas have the same
 * log, so their checkpoints become due at the same time, and would then delay every majority. Thread-safe.
 *
 * <p>Before a checkpoint, a node asks the other replicas' nodes whether they are busy. If two nodes ask each other at
 * the same time, the node with the lower name goes first. A node that does not answer counts as not busy.
 */
final class CheckpointTurns {
    private static final RpcMethod<Boolean> IS_FREE =
            new RpcMethod<>(RpcMethods.CHECKPOINT_TURN, 1_000_000_000L, answer -> !answer.hasRemaining());
    private static final long RETRY_NANOS = 500_000_000L;

    /** A turn that the node has not used within this time has expired. */
    private static final long TURN_NANOS = 1_000_000_000L;

    private static final byte[] FREE = {};
    private static final byte[] BUSY = {1};

    private enum State {
        IDLE,
        ASKING,
        /** The node is still asking, but has let another node go first. */
        YIELDED,
        GRANTED
    }

    private final String self;
    private final Rpc rpc;
    private final LongSupplier nanos;
    private final Runnable onTurn;

    @GuardedBy("this")
    private State state = State.IDLE;

    /** The nodes that the current question or turn concerns. */
    @GuardedBy("this")
    private List<String> asked = List.of();

    /** The end of the turn, or of the pause after a refusal. */
    @GuardedBy("this")
    private long untilNanos;

    @GuardedBy("this")
    private boolean writing;

    /** Registers the RPC handler. {@code onTurn} runs when {@link #tryTake} would succeed, and must not block. */
    CheckpointTurns(String self, Rpc rpc, LongSupplier nanos, Runnable onTurn) {
        this.self = self;
        this.rpc = rpc;
        this.nanos = nanos;
        this.onTurn = onTurn;
        this.untilNanos = nanos.getAsLong();
        rpc.register(
                RpcMethods.CHECKPOINT_TURN,
                (from, payload, responder) -> responder.reply(isBusyFor(from) ? BUSY : FREE));
    }

    /** Records whether this node is writing a checkpoint, with or without a turn. */
    synchronized void setWriting(boolean value) {
        writing = value;
    }

    private synchronized boolean isBusyFor(String other) {
        if (state == State.ASKING && other.compareTo(self) < 0) {
            state = State.YIELDED;
        }
        return writing || state == State.ASKING || hasTurn();
    }

    @GuardedBy("this")
    private boolean hasTurn() {
        return state == State.GRANTED && nanos.getAsLong() - untilNanos < 0;
    }

    /**
     * Returns whether this node may start a checkpoint of a shard now. Otherwise asks for a turn, unless the node has
     * just asked.
     *
     * @param replicas the nodes that have a replica of the shard
     */
    boolean tryTake(Collection<String> replicas) {
        List<String> others = replicas.stream()
                .filter(node -> !node.equals(self) && rpc.reaches(node))
                .toList();
        synchronized (this) {
            if (state == State.ASKING || state == State.YIELDED) {
                return false;
            }
            if (others.isEmpty() || (hasTurn() && asked.containsAll(others))) {
                state = State.IDLE;
                untilNanos = nanos.getAsLong();
                writing = true;
                return true;
            }
            if (state == State.IDLE && nanos.getAsLong() - untilNanos < 0) {
                return false;
            }
            state = State.ASKING;
            asked = others;
        }
        Futures.consume(
                IS_FREE.callAll(rpc, others.stream(), FREE),
                answers -> answered(!answers.contains(false)),
                failure -> answered(true));
        return false;
    }

    private void answered(boolean allFree) {
        boolean granted;
        synchronized (this) {
            granted = allFree && state == State.ASKING;
            state = granted ? State.GRANTED : State.IDLE;
            untilNanos = nanos.getAsLong() + (granted ? TURN_NANOS : RETRY_NANOS);
        }
        if (granted) {
            onTurn.run();
        }
    }
}
