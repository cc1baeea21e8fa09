package io.elastickv.jgroupsraft.internal.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.InternalCommand;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;

/**
 * Sends a follower's member changes to the leader through jgroups-raft's REDIRECT protocol. REDIRECT would wait forever
 * for a leader that has died, so this class fails the changes when the node loses its leader.
 */
final class ForwardedChanges {

    private final List<CompletableFuture<byte[]>> pending = new ArrayList<>();

    /** Forwards a change to the current leader. Returns false if the stack has no REDIRECT protocol. */
    boolean forward(RAFT raft, InternalCommand.Type type, String name, CompletableFuture<byte[]> result) {
        REDIRECT redirect = RAFT.findProtocol(REDIRECT.class, raft, false);
        if (redirect == null) {
            return false;
        }
        pending.removeIf(CompletableFuture::isDone);
        pending.add(result);
        try {
            CompletableFuture<byte[]> answer =
                    type == InternalCommand.Type.addServer ? redirect.addServer(name) : redirect.removeServer(name);
            CompletableFuture<?> _ = answer.whenComplete((ignored, error) -> {
                if (error == null) {
                    result.complete(new byte[0]);
                } else {
                    result.completeExceptionally(error);
                }
            });
        } catch (Exception e) {
            result.completeExceptionally(
                    new NotLeaderException("The change could not be sent to the leader: " + e.getMessage()));
        }
        return true;
    }

    void failAll() {
        List<CompletableFuture<byte[]>> failed = List.copyOf(pending);
        pending.clear();
        failed.forEach(result -> result.completeExceptionally(new OutcomeUnknownException(
                "This node lost its leader while a member change was in progress. Check the members, and try again.")));
    }
}
