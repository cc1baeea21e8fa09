package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.SnapshotOffer;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * The leader's stream of log entries to one other node. The leader first probes for the index up to which the two logs
 * are equal. It then sends entries without waiting for responses, up to a limit on unacknowledged bytes.
 *
 * <p>The leader detects lost entries through heartbeats, not with a resend timer. Each heartbeat names the last entry
 * that was sent, and a node that lacks this entry rejects the heartbeat.
 */
final class Peer {

    private static final long MESSAGE_BYTES = 256 << 10;
    private static final long WINDOW_BYTES = 2 << 20;

    final Address address;

    private final Consensus node;
    private final RaftLog log;
    private final Window inFlight = new Window(WINDOW_BYTES);
    private @Nullable Identity identity;
    private boolean probing;
    private long next;
    private long match;
    private long sentCommit;
    private long sentRound;
    private long echoedRound;
    private long heardAt;
    private long heartbeatAt;
    private long catchUpTarget;
    private long catchUpDeadline;
    private long caughtUpUntil;

    Peer(Consensus node, Address address, boolean probing) {
        this.node = node;
        this.log = node.log;
        this.address = address;
        this.probing = probing;
        this.next = log.last() + 1;
        this.heardAt = node.now();
    }

    /** Returns the node's identity, or null if the node has not responded in this term. */
    @Nullable
    Identity identity() {
        return identity;
    }

    long match() {
        return match;
    }

    long echoedRound() {
        return echoedRound;
    }

    boolean isVoter() {
        return identity != null && log.members().hasSeat(identity);
    }

    /**
     * Returns whether the node is a voter and has also stored the log entry that made it a voter. The leader treats the
     * node as a voter as soon as that entry is in the leader's log. The node itself receives the entry only later.
     */
    boolean isSeated() {
        return identity != null
                && isVoter()
                && log.membersAt(Math.max(match, log.base())).hasSeat(identity);
    }

    long silentNanos() {
        return node.now() - heardAt;
    }

    boolean isActive() {
        return identity != null && silentNanos() <= node.timing.electionNanos();
    }

    boolean needsSnapshot() {
        return next <= log.base();
    }

    /** Returns whether the node lags by less than an election timeout (Raft dissertation, section 4.2.1). */
    boolean isCaughtUp() {
        return isActive() && node.now() < caughtUpUntil;
    }

    /** Returns the index after which the node still needs the leader's entries. */
    long neededAfter() {
        return probing ? next - 1 : match;
    }

    void signOfLife() {
        heardAt = node.now();
    }

    void heartbeatNow() {
        heartbeatAt = 0;
    }

    void onAccepted(Identity sender, Accepted response) {
        heard(sender, response.round());
        match = Math.max(match, Math.min(response.index(), log.last()));
        inFlight.release(match);
        if (match >= next - 1) {
            next = match + 1;
            probing = false;
        }
        if (match >= catchUpTarget) {
            if (node.now() < catchUpDeadline || match == log.last()) {
                caughtUpUntil = node.now() + node.timing.electionNanos();
            }
            catchUpTarget = log.last();
            catchUpDeadline = node.now() + node.timing.electionNanos();
        }
    }

    void onRejected(Identity sender, Rejected response) {
        heard(sender, response.round());
        boolean outdated = response.prevIndex() < match || (probing && response.prevIndex() != next - 1);
        long retry = Math.max(match, Math.min(response.hint(), log.last())) + 1;
        if (!outdated && (!probing || retry != next)) {
            probing = true;
            next = retry;
            inFlight.clear();
            heartbeatNow();
            node.raft.countResend();
        }
    }

    /**
     * Sends new entries to the node, if there are any. If there are none, sends a message without entries in two cases:
     * the leader needs a response from the node, or the node has to learn of a new commit index.
     */
    void send(long round) {
        boolean mustRespond = node.now() >= heartbeatAt || (sentRound < round && isVoter());
        if (needsSnapshot()) {
            probing = true;
            inFlight.clear();
            if (mustRespond) {
                node.send(address, new SnapshotOffer(next - 1, log.base(), log.termAt(log.base()), round));
                asked(round);
            }
        } else if (canSendEntries()) {
            do {
                List<LogEntry> entries = log.entries(next, log.last(), MESSAGE_BYTES);
                append(entries, round);
                long bytes = 0;
                for (LogEntry entry : entries) {
                    bytes += RaftLog.weight(entry);
                }
                inFlight.add(next - 1, bytes);
            } while (canSendEntries());
        } else if (mustRespond) {
            append(List.of(), round);
        } else if (!probing && sentCommit < Math.min(node.commitIndex(), next - 1)) {
            append(List.of(), 0);
        }
    }

    private boolean canSendEntries() {
        return !probing && next <= log.last() && !inFlight.isFull();
    }

    private void append(List<LogEntry> entries, long round) {
        node.send(address, new Append(next - 1, log.termAt(next - 1), entries, node.commitIndex(), round));
        next += entries.size();
        sentCommit = Math.min(node.commitIndex(), next - 1);
        if (round > 0) {
            asked(round);
        }
    }

    private void asked(long round) {
        sentRound = round;
        heartbeatAt = node.now() + node.timing.heartbeatNanos();
    }

    private void heard(Identity sender, long round) {
        identity = sender;
        heardAt = node.now();
        echoedRound = Math.max(echoedRound, round);
    }
}
