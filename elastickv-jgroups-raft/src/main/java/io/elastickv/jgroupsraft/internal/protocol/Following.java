package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.SnapshotOffer;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * Handles the leader's requests on a follower or learner (Raft, section 5.3). The class tracks the <em>verified
 * index</em>. Up to this index, the local log is proven to equal the log of the current leader. The follower never
 * acknowledges or commits an entry beyond the verified index.
 */
final class Following {

    private final Consensus node;
    private final RaftLog log;
    private long verified;
    private long round;
    private long heardAt;

    /** Until this time, a gap in the log is expected, because this follower has dropped entries for lack of space. */
    private long shortOfRoomUntil;

    private @Nullable Address awaitsResponse;

    Following(Consensus node) {
        this.node = node;
        this.log = node.log;
    }

    /**
     * Forgets how far the local log is known to match the leader's log. Called when the term has changed, and when a
     * snapshot has replaced the log.
     */
    void reset() {
        verified = 0;
        round = 0;
        awaitsResponse = null;
    }

    void onAppend(Received message, Append request) {
        heard(message, request.round());
        long index = request.prevIndex();
        if (!matches(index, request.prevTerm())) {
            if (node.now() < shortOfRoomUntil) {
                // A rejection would make the leader resend the dropped entries at once, while the disk is still full.
                accept(message, request);
            } else {
                reject(message, index, index);
            }
            return;
        }
        for (LogEntry entry : request.entries()) {
            long next = index + 1;
            if (!matches(next, entry.term())) {
                if (next <= node.commitIndex()) {
                    reject(message, request.prevIndex(), next);
                    return;
                }
                // Internal entries are small and bypass the quota, because reads and member changes wait for them.
                if (!entry.internal() && !node.state.takeRoom(RaftLog.weight(entry))) {
                    shortOfRoomUntil = node.now() + node.timing.heartbeatNanos();
                    break; // The leader repeats the remaining entries.
                }
                if (next <= log.last()) {
                    log.deleteFrom(next);
                }
                log.append(entry);
            }
            index = next;
        }
        verified = Math.max(verified, index);
        node.raft.countAppended((int) (index - request.prevIndex()));
        accept(message, request);
    }

    /** Commits and acknowledges the log up to the verified index, which may precede the request's entries. */
    private void accept(Received message, Append request) {
        node.commitTo(Math.min(request.commitIndex(), verified));
        if (request.round() > 0) {
            awaitsResponse = message.from();
        }
    }

    void onSnapshotOffer(Received message, SnapshotOffer offer) {
        heard(message, offer.round());
        if (matches(offer.index(), offer.term())) {
            verified = Math.max(verified, offer.index());
            node.commitTo(offer.index());
        } else if (offer.index() <= node.commitIndex()) {
            reject(message, offer.prevIndex(), offer.index());
            return;
        } else {
            node.snapshots.install(message.sender().name(), offer.index());
        }
        awaitsResponse = message.from();
    }

    /** Sends one response for all requests of this step. The log must be durable. */
    void acknowledge() {
        if (awaitsResponse != null) {
            node.send(awaitsResponse, new Accepted(verified, node.commitIndex(), round));
            awaitsResponse = null;
        }
    }

    void signOfLife() {
        heardAt = node.now();
    }

    /** Gives up on a silent leader, even if the leader is still in the JGroups view. */
    void checkLeader() {
        if (node.leadership() == null && node.now() - heardAt > node.timing.electionNanos()) {
            node.forgetLeader();
        }
    }

    private void heard(Received message, long requestRound) {
        node.follow(message);
        heardAt = node.now();
        round = Math.max(round, requestRound);
    }

    private boolean matches(long index, long term) {
        return index <= verified || log.contains(index, term);
    }

    /**
     * Rejects the leader's request, and suggests an index from which the leader should resend entries. The suggestion
     * is only a hint, so the follower deletes no entries.
     */
    private void reject(Received message, long prevIndex, long unmatchedIndex) {
        long hint;
        if (unmatchedIndex > log.last()) {
            hint = log.last();
        } else if (unmatchedIndex <= node.commitIndex()) {
            hint = node.commitIndex();
        } else {
            hint = Math.max(node.commitIndex(), log.firstIndexOfTermAt(unmatchedIndex) - 1);
        }
        node.raft.countRejection(unmatchedIndex > log.last());
        node.send(message.from(), new Rejected(prevIndex, hint, round));
    }
}
