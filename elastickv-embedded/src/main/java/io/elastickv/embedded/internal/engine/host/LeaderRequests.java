package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Change;
import io.elastickv.embedded.internal.routing.FullNodes;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Answers the administrative requests of {@link ControlClient}, such as member changes, while this node is the leader.
 * The client repeats a request until the change is complete. An answer therefore does not wait for the change: it
 * reports the current state and starts the next step. Thread-safe.
 */
final class LeaderRequests {

    private static final byte[] NO = {0};
    private static final byte[] YES = {1};

    private final String self;
    private final ConsensusProtocol raft;
    private final EngineRoster roster;
    private final FullNodes fullNodes;

    /** The change that was last passed to the protocol. Guarded by this object, like the next two fields. */
    private @Nullable Change started;

    private CompletableFuture<?> changing = CompletableFuture.completedFuture(null);
    private CompletableFuture<?> transferring = CompletableFuture.completedFuture(null);

    LeaderRequests(String self, ConsensusProtocol raft, EngineRoster roster, FullNodes fullNodes) {
        this.self = self;
        this.raft = raft;
        this.roster = roster;
        this.fullNodes = fullNodes;
    }

    /** Registers the handlers. */
    void register(Rpc rpc) {
        rpc.register(
                RpcMethods.REPLICATION_STATUS,
                (from, payload, responder) ->
                        responder.reply(raft.status().leading() ? ControlClient.encode(progress()) : NO));
        rpc.register(RpcMethods.TRANSFER_LEADERSHIP, (from, payload, responder) -> {
            String target = StandardCharsets.UTF_8
                    .decode(payload.position(Integer.BYTES))
                    .toString();
            responder.reply(transfer(target) ? YES : NO);
        });
        rpc.register(
                RpcMethods.CHANGE_REPLICAS,
                (from, payload, responder) -> responder.reply(ReplicaProtocol.encode(change(Change.decode(payload)))));
    }

    private List<ReplicaInfo> progress() {
        long commit = raft.commitIndex();
        List<ReplicaInfo> replicas = new ArrayList<>();
        replicas.add(new ReplicaInfo(self, true, true, raft.lastAppended(), commit, Duration.ZERO));
        for (FollowerProgress peer : raft.followers()) {
            // List a member even if it has lost its data directory, because the member still counts toward the size of
            // the Raft group. Report 0 as its log index.
            boolean member = roster.members().contains(peer.name());
            if (member || peer.voter() || roster.isUp(peer.name())) {
                replicas.add(new ReplicaInfo(
                        peer.name(),
                        false,
                        member || peer.voter(),
                        member && !peer.seated() ? 0 : peer.matchIndex(),
                        commit,
                        Duration.ofNanos(peer.silentNanos())));
            }
        }
        return replicas;
    }

    private synchronized boolean transfer(String target) {
        if (!raft.status().leading()) {
            return false;
        }
        if (transferring.isDone() && !target.equals(self) && isActive(target)) {
            transferring = raft.transferLeadership(target);
        }
        return true;
    }

    private boolean isActive(String node) {
        return node.equals(self)
                || (roster.isUp(node)
                        && raft.followers().stream()
                                .anyMatch(peer -> peer.name().equals(node) && peer.active()));
    }

    private synchronized Answer change(Change change) {
        RaftStatus status = raft.status();
        if (!status.leading()) {
            return Answer.noLeader("");
        }
        String node = change.node();
        List<String> newest = status.members().names();
        if (newest.contains(node) == change.add()) {
            return roster.members().contains(node) == change.add()
                    ? Answer.done("node " + node + (change.add() ? " has a replica" : " has no replica"))
                    : Answer.later("a majority of the members " + newest + " has not stored the change yet");
        }
        if (!change.add() && newest.size() == 1) {
            return Answer.refused(
                    "node " + node + " is the only member and cannot be removed; add another member first");
        }
        if (change.add() && roster.isStorageless(node)) {
            return Answer.refused("node " + node + " is storage-less and cannot have a replica");
        }
        withdrawAdditionFor(change);
        if (!changing.isDone()) {
            return Answer.later(
                    change.equals(started) && change.add()
                            ? "node " + node + " is still copying the data"
                            : "the leader is waiting for a change of the members to complete");
        }
        String refusal = change.equals(started) ? refusal(changing) : null;
        started = null;
        if (refusal != null) {
            return Answer.later(refusal);
        }
        String obstacle = change.add() ? obstacleToAdding(node) : obstacleToRemoving(node, newest);
        if (obstacle != null) {
            return Answer.later(obstacle);
        }
        try {
            changing = change.add() ? raft.addServer(node) : raft.removeServer(node);
        } catch (RuntimeException e) {
            // An operator has switched member changes off.
            return Answer.refused(String.valueOf(e.getMessage()));
        }
        started = change;
        return Answer.later("the change has started");
    }

    /**
     * Cancels the pending addition of a member if that addition would block the change {@code next}. There are two such
     * cases:
     *
     * <ul>
     *   <li>The node that is being added has stopped.
     *   <li>The change {@code next} removes a member. A removal should not have to wait until a slow new node has
     *       caught up.
     * </ul>
     *
     * <p>Cancelling the addition of a member is harmless. A client that still wants to add the member sends its request
     * again.
     */
    private void withdrawAdditionFor(Change next) {
        if (started != null && started.add() && (!next.add() || !isActive(started.node()))) {
            changing.cancel(false);
        }
    }

    /** Returns the protocol's reason for refusing a finished change, or null if the protocol did not refuse it. */
    private @Nullable String refusal(CompletableFuture<?> finished) {
        Throwable failure = finished.handle((result, thrown) -> thrown).join();
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause == null || cause instanceof CancellationException || raft.isLeaderChange(cause)
                ? null
                : cause.getMessage();
    }

    private @Nullable String obstacleToAdding(String node) {

        if (!isActive(node)) {
            return roster.explainSilence(node);
        }
        return fullNodes.contains(node) ? "the memory of node " + node + " is full" : null;
    }

    /**
     * Returns the reason why the node cannot be removed now, or null if it can. A member change takes effect as soon as
     * it is in the log. The remaining members must therefore be able to commit the removal without the removed node's
     * help.
     */
    private @Nullable String obstacleToRemoving(String node, List<String> members) {
        List<String> remaining =
                members.stream().filter(name -> !name.equals(node)).toList();
        List<String> silent = remaining.stream().filter(name -> !isActive(name)).toList();
        return 2 * silent.size() < remaining.size()
                ? null
                : "the remaining members " + remaining + " would have no majority, because " + silent
                        + " do not answer";
    }
}
