package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.PeerProgress.State;
import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.RaftMessage.SnapshotRequired;
import java.util.List;

/**
 * Builds the leader's appends, heartbeats and snapshot notices (Ongaro, 3.5 and 10.2).
 *
 * <p>A follower whose log matches receives appends without waiting, within an {@link AppendWindow}. A follower that has
 * rejected an append, or has not answered in this term, is probed with one message at a time.
 *
 * <p>The leader never resends entries because of a timeout, since a slow link cannot be told from a lost message.
 * Instead, an empty append follows the entries on the same connection. The follower rejects that append if any entries
 * before it were lost. On the fast connection, the heartbeat serves this purpose.
 */
final class AppendSender {

    private final CoreState s;

    /**
     * How long a new commit index waits for an append that can carry it before it is sent in a message of its own.
     * Reads on followers do not wait for this message, because they learn the commit index with their read index.
     */
    private final long commitNoticeNanos;

    /** The entries that were sliced from the log last, kept for the next follower that needs the same entries. */
    private List<LogEntry> builtEntries = List.of();

    private long builtFrom;
    private long builtBytes;

    AppendSender(CoreState state) {
        s = state;
        commitNoticeNanos = Math.max(1, s.config.heartbeatIntervalNanos() / 4);
    }

    /** Returns the time until a timer requires a message or a retry. The result is not positive if one is due. */
    long dueInNanos() {
        long due = Long.MAX_VALUE;
        for (int i = 0; i < s.members.count(); i++) {
            if (i != s.members.self()) {
                Progress peer = s.replication.peer(i);
                due = Math.min(due, Math.min(heartbeatDueInNanos(peer), peer.window.retryDueInNanos(s.nowNanos)));
                if (peer.logReadFailed) {
                    due = Math.min(due, peer.logReadRetryAtNanos - s.nowNanos);
                }
            }
        }
        return due;
    }

    private long heartbeatDueInNanos(Progress peer) {
        long interval = s.config.heartbeatIntervalNanos();
        long sinceSent = s.nowNanos - peer.lastSentNanos;
        // Heartbeats are aligned to multiples of the interval, so the heartbeats of all groups share one frame and wake
        // the other node once. The minimum of half an interval avoids needless heartbeats in busy groups.
        long due = Math.max(interval - Math.floorMod(peer.lastSentNanos, interval), interval / 2) - sinceSent;
        if (peer.reachable && peer.sentCommitIndex < s.commitIndex) {
            due = Math.min(due, commitNoticeNanos - sinceSent);
        }
        return due;
    }

    /** Builds all messages that are due. Called once per event-loop iteration. */
    void send() {
        builtFrom = 0;
        for (int i = 0; i < s.members.count(); i++) {
            if (i != s.members.self()) {
                sendTo(s.replication.peer(i));
            }
        }
        builtEntries = List.of();
    }

    private void sendTo(Progress peer) {
        if (peer.nextIndex < s.log.firstIndex() && peer.state != State.NEEDS_SNAPSHOT) {
            peer.needSnapshot();
        }
        if (peer.logReadFailed && s.nowNanos - peer.logReadRetryAtNanos >= 0) {
            peer.logReadFailed = false;
        }
        if (peer.window.retryDueInNanos(s.nowNanos) <= 0) {
            peer.window.retry(s.nowNanos);
            if (peer.window.hasBulkInFlight()) {
                s.out.sendBulk(peer.name, append(peer.nextIndex - 1, List.of()));
            }
        }
        if (peer.reachable && peer.state == State.REPLICATE) {
            stream(peer);
        } else if (peer.reachable && peer.state == State.PROBE && !peer.probeOutstanding) {
            probe(peer);
        }
        boolean heartbeatDue = heartbeatDueInNanos(peer) <= 0;
        if (heartbeatDue || peer.snapshotNoticePending || (peer.reachable && peer.sentRound < s.reads.round())) {
            sendFast(peer, append(heartbeatIndex(peer), List.of()));
            if (peer.state == State.NEEDS_SNAPSHOT && (heartbeatDue || isSnapshotNoticeDue(peer))) {
                // The notice follows the heartbeat, whose response shows whether the snapshot is still needed.
                peer.snapshotNoticePending = false;
                peer.snapshotNoticeNanos = s.nowNanos;
                s.out.send(peer.name, new SnapshotRequired(s.election.term(), s.log.firstIndex() - 1));
            }
        }
    }

    /** The notice has a timer of its own, because steady reads postpone the heartbeat timer indefinitely. */
    private boolean isSnapshotNoticeDue(Progress peer) {
        return peer.snapshotNoticePending
                || (s.rules.repeatsSnapshotNoticeUnderLoad()
                        && s.nowNanos - peer.snapshotNoticeNanos >= s.config.heartbeatIntervalNanos());
    }

    /** Returns the index that a heartbeat asks the follower to match. */
    private long heartbeatIndex(Progress peer) {
        long base = s.log.firstIndex() - 1;
        if (peer.state == State.NEEDS_SNAPSHOT) {
            return base; // The follower matches this index once it has installed a snapshot.
        }
        if (!peer.window.hasBulkInFlight()) {
            return peer.nextIndex - 1;
        }
        // The heartbeat will overtake the appends, so it must not refer to their entries. Every log matches index 0.
        return peer.window.arrivedIndex() >= base ? peer.window.arrivedIndex() : 0;
    }

    private void stream(Progress peer) {
        while (peer.nextIndex <= s.log.lastIndex() && peer.window.room() > 0) {
            if (!s.log.isCached(peer.nextIndex)) {
                requestLogRead(peer);
                return;
            }
            build(peer.nextIndex, peer.window.room());
            boolean backlog = peer.nextIndex + builtEntries.size() <= s.log.lastIndex();
            if (!trySend(peer, builtEntries, builtBytes, backlog)) {
                return;
            }
        }
    }

    private void probe(Progress peer) {
        List<LogEntry> entries = List.of();
        if (s.log.isCached(peer.nextIndex)) {
            build(peer.nextIndex, s.config.maxInFlightBytes());
            // A large probe would be overtaken by the next heartbeat, and its entries would be sent twice.
            entries = peer.window.needsBulk(builtBytes) ? List.of() : builtEntries;
        }
        sendFast(peer, append(peer.nextIndex - 1, entries));
        peer.probeOutstanding = true;
    }

    private void build(long from, long room) {
        long budget = Math.min(room, s.config.maxBytesPerAppend());
        if (builtFrom == from && builtBytes <= budget) {
            return;
        }
        builtEntries = s.log.slice(from, s.log.lastIndex(), s.config.maxEntriesPerAppend(), budget);
        builtFrom = from;
        builtBytes = 0;
        for (int i = 0; i < builtEntries.size(); i++) {
            builtBytes += builtEntries.get(i).countedBytes();
        }
    }

    private boolean trySend(Progress peer, List<LogEntry> entries, long bytes, boolean backlog) {
        long endIndex = peer.nextIndex - 1 + entries.size();
        // In the middle of a backlog, a small append follows the large ones instead of waiting for them to arrive.
        boolean bulk = peer.window.needsBulk(bytes) || (backlog && peer.window.hasBulkInFlight());
        if (!peer.window.tryAdd(endIndex, bytes, bulk, s.nowNanos)) {
            return false;
        }
        AppendRequest append = append(peer.nextIndex - 1, entries);
        if (bulk) {
            // The append may be queued for seconds, so it replaces neither a heartbeat nor a ReadIndex round.
            s.out.sendBulk(peer.name, append);
        } else {
            sendFast(peer, append);
        }
        peer.nextIndex = endIndex + 1;
        return true;
    }

    private void sendFast(Progress peer, AppendRequest append) {
        s.out.send(peer.name, append);
        peer.lastSentNanos = s.nowNanos;
        peer.sentCommitIndex = append.commitIndex();
        peer.sentRound = append.round();
    }

    private AppendRequest append(long prevIndex, List<LogEntry> entries) {
        return new AppendRequest(
                s.election.term(),
                prevIndex,
                prevIndex == 0 ? 0 : s.log.termAt(prevIndex),
                s.commitIndex,
                s.reads.round(),
                entries,
                s.lease.requestMicros(s.nowNanos),
                s.lease.askedMicros());
    }

    /** Rewinds to the start of an append that the transport had no room for. */
    void onRefused(Progress peer, AppendRequest append) {
        if (peer.state == State.REPLICATE && !append.entries().isEmpty() && append.prevIndex() < peer.nextIndex - 1) {
            peer.nextIndex = append.prevIndex() + 1;
            peer.window.refused(append.prevIndex(), s.nowNanos);
        }
    }

    private void requestLogRead(Progress peer) {
        if (peer.logReadFrom != 0 || peer.logReadFailed) {
            return;
        }
        peer.logReadFrom = peer.nextIndex;
        int maxBytes = (int) Math.min(s.config.maxBytesPerAppend(), peer.window.room());
        s.out.logRead(peer.name, peer.nextIndex, s.config.maxEntriesPerAppend(), maxBytes);
    }

    /** Sends the entries that the host has read from disk in response to an {@link Effects.LogRead}. */
    void onLogRead(Progress peer, long fromIndex, List<LogEntry> entries) {
        if (peer.logReadFrom != fromIndex) {
            return; // The read was requested in an earlier term.
        }
        peer.logReadFrom = 0;
        if (entries.isEmpty()) {
            retryLogReadLater(peer);
            return;
        }
        if (fromIndex < s.log.firstIndex()) {
            return; // The log was compacted during the read, so the follower needs a snapshot.
        }
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            LogEntry entry = entries.get(i);
            if (entry.index() != fromIndex + i || entry.term() != s.log.termAt(entry.index())) {
                // The read began in an earlier term, before the tail of the log was replaced.
                retryLogReadLater(peer);
                return;
            }
            bytes += entry.countedBytes();
        }
        if (peer.state == State.REPLICATE && peer.nextIndex == fromIndex && peer.window.room() > 0) {
            trySend(peer, List.copyOf(entries), bytes, true);
        }
    }

    private void retryLogReadLater(Progress peer) {
        peer.logReadFailed = true;
        peer.logReadRetryAtNanos = s.nowNanos + s.config.heartbeatIntervalNanos();
    }
}
