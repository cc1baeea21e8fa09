package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.InternalCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds and removes members on the leader, one member at a time (Raft dissertation, chapter 4). A change takes effect as
 * soon as it is appended to the log.
 *
 * <p>The leader starts a member change only after the previous change and the first entry of its term are committed. As
 * a result, if two member lists are in use at the same time, any majority of one list overlaps any majority of the
 * other.
 *
 * <p>A member that has lost its data and returns with a new data directory cannot vote at first. Once the member has
 * caught up, the leader restores its vote with two member changes. The first change unregisters the member's old
 * directory, and the second change registers the new directory.
 */
final class MemberChanges {

    private static final Logger LOG = LoggerFactory.getLogger(MemberChanges.class);

    /**
     * How long a request for a member change waits for a node that does not respond, as a number of election timeouts.
     */
    private static final int PATIENCE = 3;

    private record Request(InternalCommand.Type type, String name, long deadline, CompletableFuture<byte[]> result) {}

    private final Consensus node;
    private final Leadership leadership;
    private final RaftLog log;
    private final Deque<Request> waiting = new ArrayDeque<>();
    private @Nullable Request appended;

    MemberChanges(Consensus node, Leadership leadership) {
        this.node = node;
        this.leadership = leadership;
        this.log = node.log;
    }

    void request(InternalCommand.Type type, String name, CompletableFuture<byte[]> result) {
        waiting.add(new Request(type, name, node.now() + PATIENCE * node.timing.electionNanos(), result));
    }

    void finishCommitted() {
        if (appended != null && mayChange()) {
            appended.result().complete(new byte[0]);
            appended = null;
        }
    }

    void startNext() {
        // A learner that needs a long time to catch up does not delay the changes of other nodes.
        for (Iterator<Request> requests = waiting.iterator(); requests.hasNext() && mayChange(); ) {
            Request request = requests.next();
            if (request.result().isDone()
                    || (request.type() == InternalCommand.Type.addServer ? add(request) : remove(request))) {
                requests.remove();
            }
        }
        for (Peer peer : leadership.peers()) {
            if (mayChange() && !peer.isVoter()) {
                readmit(peer);
            }
        }
    }

    void failAll() {
        if (appended != null) {
            appended.result()
                    .completeExceptionally(new OutcomeUnknownException("The leader changed while the change"
                            + " of member " + appended.name() + " was in progress. Check the members, and try again."));
        }
        for (Request request : waiting) {
            request.result()
                    .completeExceptionally(new NotLeaderException("The leader changed before the change of" + " member "
                            + request.name() + " began. Send the request to the new leader."));
        }
    }

    /**
     * Returns whether the next member change may start, which requires the newest member list in the log to be
     * committed. A new leader writes the member list as the first entry of its term. No change therefore starts before
     * that entry is committed.
     */
    private boolean mayChange() {
        return log.membersIndex() <= node.commitIndex();
    }

    /**
     * Tries to add the requested member. Returns true if the request has been handled or refused, and false if the
     * request has to wait.
     */
    private boolean add(Request request) {
        Members members = log.members();
        if (members.seats().containsKey(request.name())) {
            request.result().complete(new byte[0]);
            return true;
        }
        boolean running = false;
        for (Peer peer : leadership.peers()) {
            Identity learner = peer.identity();
            if (learner != null && learner.name().equals(request.name())) {
                if (peer.isCaughtUp()) {
                    append(request, members.with(learner.name(), learner.storageId()));
                    return true;
                }
                running |= peer.silentNanos() <= PATIENCE * node.timing.electionNanos();
            }
        }
        return !running
                && refuseAfterDeadline(
                        request,
                        "Node " + request.name() + " cannot become a member because"
                                + " it does not respond. Start the node first, and then add it.");
    }

    private boolean remove(Request request) {
        Members members = log.members();
        Members remaining = members.without(request.name());
        if (remaining.equals(members)) {
            request.result().complete(new byte[0]);
        } else if (remaining.seats().isEmpty()) {
            request.result()
                    .completeExceptionally(new IllegalStateException(
                            "Node " + request.name() + " cannot be removed because it is the last member."));
        } else if (leadership.hasMajority(remaining, Peer::isActive)) {
            append(request, remaining);
        } else {
            return refuseAfterDeadline(
                    request,
                    "Node " + request.name() + " cannot be removed because a majority of" + " the remaining members "
                            + remaining.names() + " does not respond. Start these members first.");
        }
        return true;
    }

    private void readmit(Peer peer) {
        Identity returned = peer.identity();
        Members members = log.members();
        if (returned == null || !members.seats().containsKey(returned.name()) || !peer.isCaughtUp()) {
            return;
        }
        String name = returned.name();
        Identity holder = new Identity(name, members.seats().getOrDefault(name, Members.VACANT));
        if (holder.storageId() == Members.VACANT) {
            LOG.info("Member {} has caught up with a new data directory and votes again.", name);
            append(InternalCommand.Type.addServer, name, members.with(name, returned.storageId()));
        } else if (isGone(holder) && leadership.hasMajority(members, Peer::isActive)) {
            append(InternalCommand.Type.noop, name, members.with(name, Members.VACANT));
        }
    }

    /**
     * Returns whether the member {@code holder} has stopped responding. A node that appears with the member's raft ID
     * but a different data directory may be that member after a disk loss, or a second process started by mistake. The
     * leader gives such a node the member's right to vote only if this method returns true, so a duplicate cannot
     * displace a running member.
     */
    private boolean isGone(Identity holder) {
        return !holder.equals(node.self)
                && leadership.ageNanos() > node.timing.electionNanos()
                && leadership.peers().stream().noneMatch(peer -> peer.isActive() && holder.equals(peer.identity()));
    }

    private boolean refuseAfterDeadline(Request request, String reason) {
        return node.now() > request.deadline()
                && request.result().completeExceptionally(new IllegalStateException(reason));
    }

    private void append(Request request, Members members) {
        append(request.type(), request.name(), members);
        appended = request;
    }

    private void append(InternalCommand.Type type, String name, Members members) {
        log.append(RaftLog.membersEntry(node.term(), type, name, members));
    }
}
