package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.PeerProgress;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.Role;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Lets the node influence who leads a group: campaigns, transfers and the preferred leader. On the group's loop. */
public final class Leadership {

    /** What a replica gets, and applies, within milliseconds. */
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
     * Hands the leadership to the replica on {@code node}, if that could take it at once: while it is handed over
     * nothing is proposed, so one that lags, or was just lost with its directory, would hold everybody up; and one that
     * has not applied its log serves nobody before it has.
     *
     * @param appliedIndex up to where that replica has applied, by what it has said; negative if it has no state
     * @return whether it is being handed over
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
                group.guarded(() -> core.transferLeadership(peer.peer()));
                return true;
            }
        }
        return false;
    }

    /**
     * Hands the leadership to whichever reachable voter is furthest; nothing happens unless this replica leads.
     *
     * @param mayLead tells of a node whether it may get it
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
            group.guarded(() -> core.transferLeadership(target));
        }
    }

    /** The node is being closed: no leadership is handed back to it, though it can still be reached. */
    public void leaves(String node) {
        preference.nodeReachable(node, false, group.loop().nowNanos());
    }

    /** From now on {@code node} is the one that shall lead the group if it can; null if that is all the same. */
    public void prefer(@Nullable String node) {
        preference.prefer(node);
    }

    /**
     * Starts an election now, and again every now and then until there is a leader, as the preferred leader of a group
     * that was just formed: the others may not have opened theirs yet. Pre-votes make it harmless.
     */
    public void campaign() {
        if (group.serves()) {
            group.guarded(() -> preference.campaign(group.loop().nowNanos()));
        }
    }

    /**
     * Leads the first term of a group that was just split off, at once; campaigns, as {@link #campaignAtBirth()}, if it
     * was not given to this replica. Only in the process that put the split into the parent's log, as the parent's
     * leader.
     */
    public void leadAtBirth() {
        if (!group.serves()) {
            return;
        }
        group.guarded(() -> {
            if (!core.leadAtBirth()) {
                preference.campaignAtBirth(group.loop().nowNanos());
            }
        });
        campaignWhenDue();
    }

    /** Tells whoever leads the first term of a group that was just split off that this replica is there. */
    public void greetAtBirth() {
        if (group.serves()) {
            group.guarded(core::greetAtBirth);
        }
    }

    /**
     * As {@link #campaign()}, but soon again at first, as the leader-to-be of a group that was just split off: callers
     * wait for it, and the other replicas come into being at about the same time.
     */
    public void campaignAtBirth() {
        if (group.serves()) {
            group.guarded(() -> preference.campaignAtBirth(group.loop().nowNanos()));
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
     * Starts an election in a moment unless there is a leader by then, as the preferred leader after a restart: if all
     * nodes were restarted nobody has to wait for an election timeout.
     */
    public void campaignSoon() {
        if (group.serves()) {
            preference.campaignSoon(group.loop().nowNanos());
        }
    }
}
