package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets the node influence which replica leads a group, through campaigns, leadership transfers and the preferred
 * leader. The methods must be called on the group's event loop.
 */
public final class Leadership {

    /**
     * A replica may receive the leadership only if it lags behind the leader by fewer than this number of entries. A
     * replica receives and applies this many entries within milliseconds.
     */
    private static final long TRANSFER_LAG_ENTRIES = 2_000;

    private final ReplicaGroup group;
    private final RaftCore core;
    private final LeaderPreference preference;

    Leadership(ReplicaGroup group, RaftCore core, LeaderPreference preference) {
        this.group = group;
        this.core = core;
        this.preference = preference;
    }

    /**
     * Transfers the leadership to the replica on {@code node}, but only if that replica can take over immediately.
     *
     * <p>Writes are blocked during a leadership transfer, so a transfer to a replica that is not ready would stall all
     * writes. A replica is not ready if it lags behind or has just lost its data directory. A replica is also not ready
     * until it has applied nearly its whole log. The reason is that a new leader must apply its log before it serves
     * requests.
     *
     * @param appliedIndex the applied index that the target replica has reported, or a negative value if it has no
     *     state
     * @return whether the leadership was offered; see {@link RaftCore#offerLeadership}
     */
    public boolean transferTo(String node, long appliedIndex) {
        if (!group.serves() || appliedIndex < 0 || core.lastIndex() - appliedIndex >= TRANSFER_LAG_ENTRIES) {
            return false;
        }
        for (PeerProgress peer : core.progress()) {
            boolean fit = peer.voter()
                    && peer.remembers()
                    && peer.reachable()
                    && core.lastIndex() - peer.matchIndex() < TRANSFER_LAG_ENTRIES
                    && peer.state() == PeerProgress.State.REPLICATE;
            if (fit && MemberId.node(peer.peer()).equals(node)) {
                group.guarded(() -> core.offerLeadership(peer.peer()));
                return true;
            }
        }
        return false;
    }

    /**
     * Offers the leadership to the reachable voter with the highest match index. This method has no effect unless this
     * replica is the leader.
     *
     * @param mayLead tests whether a node may receive the leadership
     */
    public void handOver(Predicate<String> mayLead) {
        if (!group.serves() || core.role() != Role.LEADER || core.transferTarget() != null) {
            return;
        }
        PeerProgress best = null;
        for (PeerProgress progress : core.progress()) {
            if (progress.voter()
                    && progress.reachable()
                    && mayLead.test(MemberId.node(progress.peer()))
                    && (best == null || progress.matchIndex() > best.matchIndex())) {
                best = progress;
            }
        }
        if (best != null) {
            String target = best.peer();
            group.guarded(() -> core.offerLeadership(target));
        }
    }

    /**
     * Transfers the leadership because this node's log cannot be written at the moment. The target is a reachable voter
     * that has acknowledged the whole log. This method has no effect if no such voter exists.
     */
    void handOverToCurrentVoter() {
        if (core.transferTarget() != null) {
            return;
        }
        for (PeerProgress peer : core.progress()) {
            if (peer.voter() && peer.reachable() && peer.matchIndex() == core.lastIndex()) {
                core.transferLeadership(peer.peer());
                return;
            }
        }
    }

    public Candidacy candidacy() {
        return core.candidacy();
    }

    /** Returns the pair for which this replica may claim a verdict, or null; see {@link RaftCore#pair}. */
    public @Nullable Pair pair() {
        return group.serves() ? core.pair() : null;
    }

    /**
     * Continues without the partner, after this replica has won the verdict for {@code pair}; see
     * {@link RaftCore#outlive}.
     *
     * @return false if the replica must still wait, has stopped, or is no longer in this pair
     */
    public boolean outlive(Pair pair) {
        boolean[] started = {false};
        group.guarded(() -> started[0] = core.outlive(pair));
        return started[0];
    }

    /** Cancels a pending leadership transfer to {@code node}, which is shutting down although it is still reachable. */
    public void leaves(String node) {
        preference.nodeReachable(node, false, group.loop().nowNanos());
    }

    /** Sets the node that should lead the group if possible. A null value means that there is no preference. */
    public void prefer(@Nullable String node) {
        preference.prefer(node);
    }

    /**
     * Starts an election campaign immediately, and retries until the group has a leader. The preferred leader of a
     * newly formed group calls this method.
     *
     * <p>The first campaign can fail because the other replicas may not have started yet. Retrying cannot disrupt the
     * group, because each campaign begins with a pre-vote.
     */
    public void campaign() {
        group.guarded(() -> preference.campaign(group.loop().nowNanos()));
    }

    /**
     * Makes this replica the leader of a group that a shard split has just created, without an election. The split
     * names one replica as the leader of the new group's first term. If the split named a different replica, this
     * replica campaigns instead, as in {@link #campaignAfterSplit()}.
     *
     * <p>Only the node that appended the split command, as leader of the original shard, may call this method. The node
     * must not have restarted since that append.
     */
    public void leadAfterSplit() {
        if (!group.serves()) {
            return;
        }
        group.guarded(() -> {
            if (!core.leadAfterSplit()) {
                preference.campaignAfterSplit(group.loop().nowNanos());
            }
        });
        campaignWhenDue();
    }

    /**
     * Notifies the leader of a new group that this replica now exists and can receive entries. Use this method in a
     * group that a shard split has just created. In such a group, the first leader may start before the other replicas
     * exist.
     */
    public void announceAfterSplit() {
        group.guarded(core::announceAfterSplit);
    }

    /**
     * Campaigns like {@link #campaign()}, but with shorter retry delays. After a shard split, the intended leader of
     * the new group calls this method.
     *
     * <p>The retry delays after a split are short for two reasons. Requests are already waiting for a leader, and all
     * replicas of the new group are created at about the same time.
     */
    public void campaignAfterSplit() {
        if (group.serves()) {
            group.guarded(() -> preference.campaignAfterSplit(group.loop().nowNanos()));
            campaignWhenDue();
        }
    }

    private void campaignWhenDue() {
        long dueNanos = preference.campaignAgainNanos();
        if (dueNanos == Long.MIN_VALUE) {
            return;
        }
        group.loop()
                .tickAt(
                        nowNanos -> {
                            if (group.serves()) {
                                group.guarded(() -> preference.tick(nowNanos));
                                campaignWhenDue();
                            }
                        },
                        dueNanos);
    }

    /**
     * Campaigns after a short delay unless a leader is known by then. The preferred leader calls this method after a
     * restart, so that a restarted cluster need not wait for an election timeout.
     */
    public void campaignSoon() {
        if (group.serves()) {
            preference.campaignSoon(group.loop().nowNanos());
        }
    }
}
