package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.Effect.Plain;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Stage;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The life of a disposable node as a state machine (ADR 0081). Each method whose name starts with {@code on} takes an
 * event and returns the effects, which the {@link LifecycleDriver} carries out. The class does no I/O, reads no clock
 * and is not thread-safe. docs/internals/architecture.md has a diagram of the states.
 *
 * <p>The nodes coordinate through the {@link ClusterRecord} in the meeting place. A new node joins the cluster that
 * this record names. If no cluster runs, the first node to register as the founder creates a cluster from the saved
 * data. A stopping node is drained. If all members are stopping, they advance through the last states together, and the
 * catalog's leader saves the last writes.
 */
final class LifecycleCore {
    /** The states. From {@link #MEMBER} on, a node never returns to an earlier state. */
    enum State {
        /** No running cluster is known. The node registers as the founder as soon as the record permits. */
        WAITING,
        JOINING,
        /** The node cannot enter a cluster until an operator accepts a loss. */
        BLOCKED,
        /** The node has registered as the founder, and restores the data. */
        RESTORING,
        /** The new cluster has its data, but serves nothing until the record names it. */
        RESTORED,
        MEMBER,
        /** The members that stay are taking the node's replicas. */
        DRAINING,
        /** All members are stopping, and this node has ended its queue consumers, transactions and locks. */
        CLOSING,
        /** The node accepts no more writes, and waits until the last writes are in the meeting place. */
        SEALED,
        /** The node has ended, and its data is no longer needed. */
        LEFT,
        /** The node has ended with data that is not safe elsewhere, so it stays in the record. */
        INTERRUPTED
    }

    /** How an {@link Effect.Restore} has ended. */
    enum RestoreOutcome {
        RESTORED,
        DAMAGED,
        UNAVAILABLE
    }

    /**
     * The result of a successful poll of the record.
     *
     * @param clusterToFound the ID that a cluster would have if this node founded it
     * @param mayHaveOldDrain see {@link LocalNode#mayHaveOldDrain}
     * @param remainingCopy see {@link LogEvidence#remainingCopy}
     */
    record Poll(
            ClusterRecord record,
            NodeView view,
            Instance self,
            String clusterToFound,
            boolean mayHaveOldDrain,
            String remainingCopy,
            long nanos,
            long wallMillis) {}

    /** How long the stopping members wait for an unreachable member before they stop without it. */
    private static final long PATIENCE_NANOS = 2_000_000_000L;

    private static final Effect UNBLOCKED = new Effect.ReportBlocked(null);

    private final String name;
    private final NodeConfig.Deployment settings;
    private final RollCall rollCall;
    private final long mayFoundNanos;
    private final Durations<String> absences = new Durations<>();
    private final Durations<State> handOver = new Durations<>();

    private State state = State.WAITING;
    private boolean closeRequested;

    /** Whether the {@link EarlyHandOver} decides about the node's drain until the node is closed. */
    private boolean stopAnnounced;

    private String problem = "the meeting place has not answered yet";
    private long floorMillis;

    /** The record's list of backups when the newest data was found to be damaged, or null. */
    private @Nullable List<Backup> damaged;

    /** Names the damaged part of the log. */
    private String damage = "no state is readable";

    /** Creates the state machine. If the record is new, the node founds no cluster before {@code mayFoundNanos}. */
    LifecycleCore(String name, NodeConfig.Deployment settings, RollCall rollCall, long mayFoundNanos) {
        this.name = name;
        this.settings = settings;
        this.rollCall = rollCall;
        this.mayFoundNanos = mayFoundNanos;
    }

    State state() {
        return state;
    }

    boolean hasEnded() {
        return hasReached(State.LEFT);
    }

    /** Describes what the node is waiting for, while it enters or leaves its cluster. */
    String problem() {
        return problem;
    }

    boolean hasReached(State other) {
        return state.compareTo(other) >= 0;
    }

    private void advanceTo(State next) {
        if (!hasReached(next)) {
            state = next;
        }
    }

    // ---- entering a cluster

    List<Effect> onPoll(Poll poll) {
        ClusterRecord record = poll.record;
        if (poll.view.isInCluster() && !hasEnded()) {
            return asMember(poll);
        } else if (closeRequested || hasReached(State.MEMBER)) {
            return List.of();
        } else if (poll.view.held() && record.isRunning(poll.view.cluster())) {
            return List.of(Plain.SERVE);
        } else if (record.founder.equals(poll.self.id())) {
            return found(poll);
        } else if (hasReached(State.RESTORING)) {
            problem = "another node has taken over the founding of the cluster";
            return List.of();
        } else if (record.state == ClusterRecord.State.RUNNING) {
            return join(poll);
        } else if (record.state == ClusterRecord.State.NEW
                && !poll.view.present().isEmpty()) {
            return joinAny();
        }
        return claim(poll);
    }

    List<Effect> onPollFailed(NodeView view, String reason) {
        if (!hasReached(State.DRAINING)) {
            problem = "the meeting place is unavailable: " + reason;
        }
        return view.cluster().isEmpty()
                        && !hasReached(State.RESTORING)
                        && !view.present().isEmpty()
                ? joinAny()
                : List.of();
    }

    private List<Effect> joinAny() {
        advanceTo(State.JOINING);
        return List.of(new Effect.Join(""));
    }

    private List<Effect> join(Poll poll) {
        ClusterRecord seen = poll.record;
        Effect join = new Effect.Join(seen.isRunning(LostRecord.UNKNOWN_CLUSTER) ? "" : seen.cluster);
        advanceTo(State.JOINING);
        boolean nameIsTaken = seen.members().stream()
                .anyMatch(one -> one.name().equals(name) && !one.id().equals(poll.self.id()));
        problem = "the node is joining the cluster at "
                + seen.members().stream().map(Instance::address).toList()
                + (nameIsTaken
                        ? ". Another instance has this name; unless it has crashed, remove the name setting"
                        : "");
        if (seen.isRebuilt()) {
            problem = "the cluster's record was lost, and the node is waiting for a running member to repair it";
        }
        if (!poll.view.present().isEmpty()) {
            state = State.JOINING;
            return List.of(join, UNBLOCKED);
        }
        Silence silence = rollCall.silence();
        if (!RecordMachine.areSilent(seen, seen.cluster, silence, Length.FULL, Instance::member)) {
            return List.of(join);
        }
        return List.of(
                join,
                onceAccepted(
                        seen,
                        allLost(seen, poll),
                        record -> RecordMachine.takeOver(
                                record, seen.cluster, silence, Instance::member, Set.of(), allLost(record, poll))));
    }

    /** Returns the change as an effect if the loss is accepted. Otherwise blocks the node until an operator acts. */
    private Effect onceAccepted(ClusterRecord seen, String loss, Consumer<ClusterRecord> change) {
        if (seen.accepted || settings.acceptsLoss()) {
            return new Effect.UpdateRecord(change);
        }
        state = State.BLOCKED;
        problem = loss;
        return new Effect.ReportBlocked(loss);
    }

    private static String allLost(ClusterRecord record, Poll poll) {
        if (record.isRebuilt()) {
            return "the record 'cluster' in the meeting place was missing or damaged, so it is unknown whether the last"
                    + " instances have saved all writes. " + poll.remainingCopy;
        }
        return "all instances " + record.members().stream().map(Instance::name).toList()
                + " have ended without a regular stop. " + poll.remainingCopy;
    }

    private List<Effect> claim(Poll poll) {
        state = State.WAITING;
        problem = poll.record.founder.isEmpty()
                ? "the node is waiting for the previous cluster to end"
                : "another instance is founding the cluster";
        return poll.record.state == ClusterRecord.State.NEW && poll.nanos - mayFoundNanos < 0
                ? List.of(Plain.STOP_JOINING, UNBLOCKED)
                : List.of(Plain.STOP_JOINING, UNBLOCKED, new Effect.UpdateRecord(record -> claimIn(record, poll)));
    }

    private void claimIn(ClusterRecord record, Poll poll) {
        // Other instances may have written since the poll, which does not mean that this clock is behind.
        boolean isBehind = poll.wallMillis <= poll.record.highMillis;
        floorMillis = RecordMachine.claimFounding(
                        record, poll.self.id(), poll.clusterToFound, rollCall.silence(), poll.wallMillis, isBehind)
                .orElse(floorMillis);
    }

    private List<Effect> found(Poll poll) {
        ClusterRecord seen = poll.record;
        String id = poll.self.id();
        if (state == State.RESTORED) {
            return List.of(
                    new Effect.UpdateRecord(record -> RecordMachine.start(record, poll.self, poll.clusterToFound)));
        }
        if (state == State.RESTORING) {
            return List.of();
        }
        if (seen.complete && seen.backups.equals(damaged)) {
            String loss = seen.logged || seen.backups.isEmpty()
                    ? "the newest state in the meeting place is missing or damaged (" + damage
                            + "). Put that part back and restart this instance. Otherwise, the cluster can only"
                            + " continue from the newest readable older state, or without data if there is none"
                    : "the cluster's final backup is missing or damaged ("
                            + seen.backups.get(seen.backups.size() - 1).name() + "). "
                            + ClusterRecord.remainingCopy(seen.backups.subList(0, seen.backups.size() - 1));
            return List.of(onceAccepted(seen, loss, record -> RecordMachine.acceptDamage(record, id, loss)));
        }
        state = State.RESTORING;
        problem = "the node is founding the cluster"
                + (seen.state == ClusterRecord.State.NEW ? "" : " from the data in the meeting place");
        return List.of(UNBLOCKED, new Effect.Restore(seen, floorMillis));
    }

    List<Effect> onRestoreEnded(List<Backup> backups, RestoreOutcome outcome) {
        if (state == State.RESTORING) {
            state = outcome == RestoreOutcome.RESTORED ? State.RESTORED : State.WAITING;
        }
        if (outcome == RestoreOutcome.DAMAGED) {
            damaged = backups;
        }
        return List.of();
    }

    List<Effect> onLogDamaged(List<Backup> backups, String description) {
        damage = description;
        return onRestoreEnded(backups, RestoreOutcome.DAMAGED);
    }

    // ---- being a member

    private List<Effect> asMember(Poll poll) {
        NodeView view = poll.view;
        advanceTo(State.MEMBER);
        if (stopAnnounced) {
            return List.of(UNBLOCKED);
        }
        if (!closeRequested
                && poll.mayHaveOldDrain
                && view.draining().contains(name)
                && (!view.isAllDraining() || view.members().size() == 1)) {
            return List.of(UNBLOCKED, new Effect.CancelDrain(view));
        }
        // The other members may have drained this node while it was unreachable, and nobody can join any more.
        return view.isAllDraining() && beginsToDrain() ? List.of(UNBLOCKED, Plain.START_HAND_OVER) : List.of(UNBLOCKED);
    }

    /**
     * Handles a record that shows that the cluster continues without this node.
     *
     * @param before the record of the previous poll, or null
     */
    List<Effect> onDismissed(String reason, @Nullable ClusterRecord before, ClusterRecord record) {
        if (hasEnded()) {
            return List.of();
        }
        List<Effect> effects = new ArrayList<>();
        if (!closeRequested || state != State.SEALED) {
            effects.add(new Effect.Fail(reason));
        }
        // The data is safe if the record shows a complete stop. A new cluster may already have replaced that state. If
        // no loss was recorded meanwhile, the new cluster has all the data.
        if (state == State.SEALED
                && before != null
                && (record.acceptedLosses() == before.acceptedLosses()
                        || (record.state == ClusterRecord.State.STOPPED && record.complete))) {
            effects.add(Plain.COMPLETE_HAND_OVER);
        }
        state = State.LEFT;
        return effects;
    }

    // ---- leaving

    List<Effect> onStopAnnounced() {
        stopAnnounced = !hasReached(State.DRAINING) || stopAnnounced;
        return List.of();
    }

    /** Returns whether the stop was announced before the final hand-over began. */
    boolean isStopAnnounced() {
        return stopAnnounced;
    }

    List<Effect> onCloseRequested() {
        closeRequested = true;
        return List.of();
    }

    List<Effect> onHandOverRequested() {
        // A node that has ended starts the hand-over too, so that the caller receives a result.
        return beginsToDrain() || hasEnded() ? List.of(Plain.START_HAND_OVER) : List.of();
    }

    private boolean beginsToDrain() {
        if (hasReached(State.DRAINING)) {
            return false;
        }
        state = State.DRAINING;
        problem = "the cluster has not answered";
        return true;
    }

    List<Effect> onHandOverTick(NodeView view, long nanos) {
        Set<String> gone = absences.lasting(view.members(false), PATIENCE_NANOS, nanos);
        // The last fifth of the time is needed to end the cluster.
        boolean isLate = !handOver.lasting(
                        Set.of(State.DRAINING), settings.handOverTimeout().toNanos() / 5 * 4, nanos)
                .isEmpty();
        if (hasEnded()) {
            return List.of();
        } else if (!view.members().containsKey(name)) {
            return List.of(Plain.COMPLETE_HAND_OVER);
        } else if (!view.draining().contains(name)) {
            problem = "the cluster has not confirmed the hand-over";
            return List.of(new Effect.Drain(name));
        } else if (!view.draining().containsAll(view.members(true))) {
            problem = "the other instances have not taken all replicas yet";
        } else if (!view.isAllDraining()) {
            problem = "the members " + view.members(false) + " are not reachable";
            // A request that waits for a leader could take effect long after the member has returned.
            return gone.stream()
                    .filter(member -> view.leadsCatalog() && !view.draining().contains(member))
                    .limit(1)
                    .<Effect>map(Effect.Drain::new)
                    .toList();
        } else if (settings.meetingPlace() == null) {
            problem = "no instance stays, and there is no meeting place that could keep the data";
        } else if (state == State.DRAINING
                && !isLate
                && view.present().keySet().stream().anyMatch(view::isFinishing)) {
            problem = "another instance still needs the cluster for its last requests";
        } else if (gone.containsAll(view.members(false))) {
            return stopCluster(view);
        }
        return List.of();
    }

    private List<Effect> stopCluster(NodeView view) {
        List<LocalNode.Peer> members = view.members(true).stream()
                .map(member -> Objects.requireNonNull(view.present().get(member)))
                .toList();
        Stage stage = state == State.SEALED ? Stage.SEALED : state == State.CLOSING ? Stage.CLOSED : Stage.SERVING;
        // A member's services need the other members' shards in order to close.
        if (members.stream().anyMatch(member -> member.stage().compareTo(stage) < 0)) {
            problem = "another member has not stopped serving yet";
        } else if (state != State.SEALED) {
            return List.of(new Effect.Enter(state == State.DRAINING ? Stage.CLOSED : Stage.SEALED));
        } else if (view.leadsCatalog()) {
            return List.of(
                    new Effect.EndCluster(
                            view.cluster(),
                            members.stream().map(LocalNode.Peer::id).toList()),
                    Plain.COMPLETE_HAND_OVER);
        }
        return List.of();
    }

    List<Effect> onEntered(Stage stage) {
        advanceTo(stage == Stage.CLOSED ? State.CLOSING : State.SEALED);
        problem = "the last writes have not reached the meeting place";
        return List.of();
    }

    List<Effect> onHandOverStepFailed(String reason) {
        problem = reason;
        return List.of();
    }

    List<Effect> onHandOverTimedOut() {
        return closeRequested
                ? List.of()
                : List.of(new Effect.Fail("all members are stopping, and " + problem + ". Restart this instance"));
    }

    /** Handles the end of the node. Only the first such event counts. */
    List<Effect> onEnded(boolean dataIsNeeded) {
        if (!hasEnded()) {
            state = dataIsNeeded ? State.INTERRUPTED : State.LEFT;
        }
        return List.of();
    }
}
