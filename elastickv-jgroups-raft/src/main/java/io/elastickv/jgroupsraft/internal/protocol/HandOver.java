package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.TakeOver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Hands the leadership to another member, the successor (Raft dissertation, section 3.10). The leader first holds back
 * new proposals. It then waits until its whole log is committed and the successor has stored that log. Finally, it asks
 * the successor to start an election. Because the whole log is committed, no proposal is left with an unknown outcome.
 */
final class HandOver {

    private final Consensus node;
    private final List<Runnable> heldBack = new ArrayList<>();
    private @Nullable CompletableFuture<Void> result;
    private @Nullable String target;
    private long deadline;
    private long askAt;

    HandOver(Consensus node) {
        this.node = node;
    }

    boolean isRunning() {
        return result != null;
    }

    /** Starts a hand-over to the named member, or to the most up-to-date member if {@code name} is null. */
    void start(Leadership leadership, @Nullable String name, CompletableFuture<Void> future) {
        if (node.self.name().equals(name)) {
            future.complete(null);
        } else if (isRunning()) {
            future.completeExceptionally(new IllegalStateException("The leadership is already being handed over."));
        } else if (leadership.bestVoter(name) == null && leadership.ageNanos() > node.timing.electionNanos()) {
            future.completeExceptionally(new IllegalStateException(
                    name == null
                            ? "The leadership cannot be handed over because no other member responds."
                            : "Node " + name
                                    + " cannot become the leader because it is not a member or does not respond."));
        } else {
            result = future;
            target = name;
            deadline = node.now() + 2 * node.timing.electionNanos();
            askAt = 0;
        }
    }

    /**
     * If a leadership hand-over is running, stores the proposal until the hand-over ends and returns true. If no
     * hand-over is running, returns false.
     */
    boolean holdBack(Runnable proposal) {
        return isRunning() && heldBack.add(proposal);
    }

    void tick() {
        CompletableFuture<Void> future = result;
        if (future == null) {
            return;
        }
        Leadership leadership = node.leadership();
        String leader = node.leaderName();
        if (leadership == null && leader != null && (target == null || target.equals(leader))) {
            result = null;
            future.complete(null);
        } else if (future.isDone() || node.now() > deadline || (leadership == null && leader != null)) {
            abort("The chosen member did not become the leader. Try again.");
        } else if (leadership != null && node.now() >= askAt && node.commitIndex() == node.log.last()) {
            Peer successor = leadership.bestVoter(target);
            if (successor != null && successor.match() == node.log.last()) {
                node.send(successor.address, new TakeOver());
                askAt = node.now() + node.timing.heartbeatNanos();
            }
        }
    }

    void abort(String reason) {
        CompletableFuture<Void> future = result;
        result = null;
        releaseProposals();
        if (future != null) {
            future.completeExceptionally(new IllegalStateException(reason));
        }
    }

    /** Repeats the proposals that were held back. They are refused if this node no longer leads. */
    void releaseProposals() {
        List<Runnable> proposals = List.copyOf(heldBack);
        heldBack.clear();
        proposals.forEach(Runnable::run);
    }
}
