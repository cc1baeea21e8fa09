package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.PeerProgress.State;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import org.jspecify.annotations.Nullable;

/**
 * The leader's record of each follower's log position and last response (Ongaro, 3.5). {@link AppendSender} builds the
 * messages from this record.
 */
final class Replication {

    private final RaftConfig config;
    private final Members members;
    private final RaftLog log;
    /**
     * The progress of each member, indexed by the member's position in {@link Members}. The local member's element is
     * unused.
     */
    private Progress[] peers = {};

    private long[] scratch = {};

    /**
     * The time at which the leader began to expect responses from the followers. The leader expects no responses while
     * the group is quiescent, that is, idle and without heartbeats.
     */
    private long awaitedNanos;

    private double stretch = 1;

    Replication(RaftConfig config, Members members, RaftLog log, long nowNanos) {
        this.config = config;
        this.members = members;
        this.log = log;

        this.awaitedNanos = nowNanos;
        membersChanged(log.lastIndex() + 1, nowNanos);
    }

    Progress peer(int ordinal) {
        return peers[ordinal];
    }

    /**
     * Adopts a new configuration. Remaining members keep their progress, and added or re-added members start afresh.
     */
    void membersChanged(long nextIndex, long nowNanos) {
        Progress[] before = peers;
        peers = new Progress[members.count()];
        scratch = new long[peers.length];
        for (int i = 0; i < peers.length; i++) {
            String name = members.name(i);
            Progress progress = find(before, name);
            if (progress == null) {
                progress = new Progress(i, name, config);
                progress.begin(nextIndex, nowNanos);
            }
            progress.ordinal = i;
            peers[i] = progress;
        }
    }

    private static @Nullable Progress find(Progress[] peers, String name) {
        for (Progress peer : peers) {
            if (peer.name.equals(name)) {
                return peer;
            }
        }
        return null;
    }

    /** Discards the acknowledgements of a follower that has lost the tail of its log. */
    void forget(int ordinal, long nowNanos) {
        peers[ordinal].forget(log.lastIndex(), nowNanos);
    }

    /** Starts a term, in which the positions of all followers are unknown. */
    void begin(long nextIndex, long nowNanos) {
        for (Progress peer : peers) {
            peer.begin(nextIndex, nowNanos);
        }
    }

    /**
     * Returns the highest index that is durable on a majority of the voters.
     *
     * @param ownDurableIndex the index up to which the leader's own log is durable
     */
    long majorityIndex(long ownDurableIndex) {
        int n = members.voters();
        for (int i = 0; i < n; i++) {
            long match = i == members.self() ? ownDurableIndex : peers[i].matchIndex;
            int at = i;
            while (at > 0 && scratch[at - 1] > match) {
                scratch[at] = scratch[at - 1];
                at--;
            }
            scratch[at] = match;
        }
        return scratch[n - members.quorum()];
    }

    /**
     * Returns the number of voters that have responded to ReadIndex round {@code round} or a later round. The leader
     * counts itself if it is a voter.
     */
    int answersToRound(long round) {
        int answers = 0;
        for (int i = 0; i < members.voters(); i++) {
            if (i == members.self() || peers[i].ackedRound >= round) {
                answers++;
            }
        }
        return answers;
    }

    /** Returns whether a majority of the voters has responded within the last election timeout (Ongaro, 6.2). */
    boolean quorumActive(long nowNanos) {
        int active = 0;
        long timeoutNanos = (long) (stretch * (double) config.electionTimeoutNanos());
        boolean justAsked = nowNanos - awaitedNanos < timeoutNanos;
        for (int i = 0; i < members.voters(); i++) {
            Progress peer = peers[i];
            if (i == members.self()
                    || (peer.reachable && (justAsked || nowNanos - peer.lastContactNanos < timeoutNanos))) {
                active++;
            }
        }
        return active >= members.quorum();
    }

    /** See {@link RaftCore#stretchTimeouts}. */
    void stretchTimeout(double factor) {
        stretch = factor;
    }

    /** Returns the index up to which every reachable follower has acknowledged the log. */
    long replicatedIndex() {
        long index = Long.MAX_VALUE;
        for (Progress peer : peers) {
            if (peer.ordinal != members.self() && peer.reachable) {
                index = Math.min(index, peer.matchIndex);
            }
        }
        return index;
    }

    /** Records that heartbeats resume after a quiescence. */
    void awaitContact(long nowNanos) {
        awaitedNanos = nowNanos;
    }

    /**
     * Returns whether the leader is still waiting for responses after an idle group has resumed its heartbeats. The
     * leader waits until each reachable follower has responded once, but for at most half an election timeout.
     */
    boolean awaitsContact(long nowNanos) {
        for (Progress peer : peers) {
            if (peer.ordinal != members.self() && peer.reachable && peer.lastContactNanos - awaitedNanos < 0) {
                return nowNanos - awaitedNanos < config.electionTimeoutNanos() / 2;
            }
        }
        return false;
    }

    /**
     * Returns whether every follower has responded recently, has acknowledged the log up to {@code index}, and has been
     * sent {@code index} as the commit index.
     */
    boolean allHave(long index, long nowNanos) {
        for (Progress peer : peers) {
            boolean answers = peer.reachable && nowNanos - peer.lastContactNanos < 2 * config.heartbeatIntervalNanos();
            if (peer.ordinal != members.self()
                    && !(answers && peer.matchIndex == index && peer.sentCommitIndex == index)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the best target for a leadership transfer, or null if there is no other voter. Reachable voters are
     * preferred, and among those the voter with the highest match index.
     */
    @Nullable
    String bestVoter() {
        Progress best = null;
        for (int i = 0; i < members.voters(); i++) {
            Progress peer = peers[i];
            if (i != members.self()
                    && (best == null
                            || (peer.reachable && !best.reachable)
                            || (peer.reachable == best.reachable && peer.matchIndex > best.matchIndex))) {
                best = peer;
            }
        }
        return best == null ? null : best.name;
    }

    /**
     * Moves each follower's time of last contact forward by {@code nanos}, so that a pause of this process does not
     * count as silence of the followers.
     */
    void compensateForPause(long nanos, long nowNanos) {
        for (Progress peer : peers) {
            peer.lastContactNanos = ElectionState.earlier(peer.lastContactNanos + nanos, nowNanos);
        }
    }

    /**
     * Handles an append response from the current term.
     *
     * @return whether the follower's match index advanced
     */
    boolean onResponse(int ordinal, AppendResponse m, long answeredRound, long currentRound, long nowNanos) {
        Progress peer = peers[ordinal];
        peer.lastContactNanos = nowNanos;
        peer.lastResponseNanos = nowNanos;
        if (answeredRound <= currentRound) {
            peer.ackedRound = Math.max(peer.ackedRound, answeredRound);
        }

        if (!m.matched()) {
            onRejected(peer, m);
            return false;
        }
        if (m.matchIndex() > log.lastIndex() || m.verifiedIndex() > log.lastIndex()) {
            // The response is invalid, because it claims that the follower's log matches the leader's log beyond the
            // leader's last entry.
            return false;
        }
        boolean advanced = m.matchIndex() > peer.matchIndex;
        if (advanced) {
            peer.matchIndex = m.matchIndex();
            peer.window.acknowledged(m.matchIndex());
            peer.nextIndex = Math.max(peer.nextIndex, m.matchIndex() + 1);
        }
        peer.noteCatchUp(log.lastIndex(), config.electionTimeoutNanos(), nowNanos);
        long agreed = Math.max(m.verifiedIndex(), m.matchIndex());
        peer.window.arrived(agreed, nowNanos);
        if (peer.state != State.REPLICATE && agreed >= Math.max(peer.nextIndex - 1, peer.base(log))) {
            peer.replicateFrom(Math.max(peer.nextIndex, agreed + 1));
        }
        return advanced;
    }

    private void onRejected(Progress peer, AppendResponse m) {
        boolean acknowledged = m.rejectedIndex() <= peer.matchIndex;
        if (isStale(peer, m.rejectedIndex(), acknowledged)) {
            return;
        }
        if (acknowledged) {
            peer.matchIndex = 0; // The follower has lost acknowledged entries. Lowering matchIndex is always safe.
        }
        // The follower's rejection shows which of the leader's entries cannot match the follower's log. Step back over
        // all those entries at once, by lowering the index of the next entry to send. Keep that index above the last
        // entry that the follower has acknowledged (Ongaro, 3.5).
        long candidate =
                log.lastIndexNotAbove(Math.min(m.rejectHintIndex(), m.rejectedIndex() - 1), m.rejectHintTerm());
        peer.probeFrom(Math.max(candidate, peer.matchIndex) + 1);
    }

    /**
     * Returns whether a follower's rejection of an append request is obsolete. The rejection is obsolete if either of
     * these events happened after the leader sent the request:
     *
     * <ul>
     *   <li>The leader received an acknowledgement from the follower.
     *   <li>The leader lowered the index of the next entry to send to the follower.
     * </ul>
     */
    private static boolean isStale(Progress peer, long rejectedIndex, boolean acknowledged) {
        if (rejectedIndex == peer.nextIndex - 1) {
            return false;
        }
        return acknowledged
                || peer.state != State.REPLICATE
                || peer.window.isRecovering()
                || rejectedIndex >= peer.nextIndex;
    }
}
