package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.MembershipCallback;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the members of a replica's group, with their reachability and progress, and proposes membership changes. The
 * methods must be called on the group's event loop, unless they are documented as thread-safe.
 */
public final class GroupMembers {
    private final ReplicaGroup group;
    private final RaftCore core;
    private final GroupLog log;
    private final ProposalQueue proposals;
    private final LeaderPreference preference;
    private final Answers answers;
    private final ArrayDeque<Runnable> progressWaiters = new ArrayDeque<>(1);
    private final Map<String, Boolean> reachableNodes = new HashMap<>();
    private Configuration knownConfiguration = Configuration.EMPTY;

    GroupMembers(
            ReplicaGroup group,
            RaftCore core,
            GroupLog log,
            ProposalQueue proposals,
            LeaderPreference preference,
            Answers answers) {
        this.group = group;
        this.core = core;
        this.log = log;
        this.proposals = proposals;
        this.preference = preference;
        this.answers = answers;
    }

    /** Returns the newest configuration, whether committed or not. Members are identified by member ID. */
    public Configuration configuration() {
        return core.configuration();
    }

    /**
     * Returns the newest configuration entry in the local log, whether committed or not, or null if the log has none.
     * Thread-safe.
     */
    public @Nullable Configuration lastConfiguration() {
        List<LogEntry> changes = log.configurationEntries();
        return changes.isEmpty()
                ? null
                : Configuration.decode(changes.get(changes.size() - 1).payload());
    }

    /** Proposes a change to a single member of the group. */
    public void change(MemberChange change, MembershipCallback callback) {
        group.loop().assertInLoop();
        if (!group.serves()) {
            callback.refused("the replica has failed or is closed");
            return;
        }
        group.wake();
        Proposal outcome;
        try {
            outcome = core.changeMembers(change);
        } catch (RuntimeException | Error e) {
            callback.refused("the replica has failed");
            group.fail("the consensus core failed", e);
            return;
        }
        if (outcome instanceof Proposal.Accepted accepted) {
            proposals.accepted(accepted.firstIndex(), accepted.term(), new MembershipOutcome(callback));
        } else {
            callback.refused(MembershipOutcome.refusal(outcome));
        }
        group.loop().markDirty(group);
    }

    /** Handles a reachability hint from the failure detector. */
    public void peerReachable(String node, boolean reachable) {
        if (!group.serves()) {
            return;
        }
        reachableNodes.put(node, reachable);
        preference.nodeReachable(node, reachable, group.loop().nowNanos());
        group.guarded(() -> {
            for (String member : core.configuration().members()) {
                if (MemberId.node(member).equals(node)) {
                    core.peerReachable(member, reachable);
                }
            }
        });
    }

    /** Passes the known reachability of the members to the core after the configuration has changed. */
    void hintReachable() {
        Configuration configuration = core.configuration();
        if (!configuration.equals(knownConfiguration)) {
            knownConfiguration = configuration;
            for (String member : configuration.members()) {
                Boolean reachable = reachableNodes.get(MemberId.node(member));
                if (reachable != null) {
                    core.peerReachable(member, reachable);
                }
            }
        }
    }

    /**
     * Returns the leader's view of each other member's progress, or an empty list if this replica is not the leader.
     * Members are identified by member ID.
     */
    public List<PeerProgress> progress() {
        group.loop().assertInLoop();
        return group.serves() ? core.progress() : List.of();
    }

    /**
     * Runs {@code task} once {@link #progress()} has current information about the followers. Normally the task runs
     * immediately. The leader of an idle group may have suspended its heartbeats, however. In that case the leader
     * first resumes the heartbeats, and the task runs after the followers have responded.
     */
    public void whenProgressIsCurrent(Runnable task) {
        if (group.serves() && !core.isProgressCurrent()) {
            progressWaiters.add(task);
            group.wake();
        } else {
            task.run();
        }
    }

    /** Runs the tasks of {@link #whenProgressIsCurrent} if the followers have responded. */
    void checkProgress() {
        if (!progressWaiters.isEmpty() && core.isProgressCurrent()) {
            runProgressWaiters();
        }
    }

    void runProgressWaiters() {
        while (!progressWaiters.isEmpty()) {
            answers.deliver(progressWaiters.remove());
        }
    }
}
