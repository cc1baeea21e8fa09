package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.NAMES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.member;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.NOBODY;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.NODES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.has;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.nodesThat;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Attempt;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelReplica.Entry;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Bug;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Event;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Life;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Node;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordMachine.Step;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** The first state of a scenario, the steps of the platform and of time, and what must hold in each state. */
final class ModelWorld {
    private static final long TICK_NANOS = 100_000_000;

    private final ModelScenario scenario;
    private final boolean rollCallFences;

    ModelWorld(ModelScenario scenario) {
        this.scenario = scenario;
        this.rollCallFences = closesDuringRollCall(false) && closesDuringRollCall(true);
    }

    /** Runs the real {@link RollCall} against the real {@link Fence} of a node that has polled just before it began. */
    private boolean closesDuringRollCall(boolean suspended) {
        AtomicLong now = new AtomicLong();
        LongSupplier monotonic = () -> suspended ? 0 : now.get();
        LongSupplier wall = scenario.bug() == Bug.FENCE_READS_ONE_CLOCK ? monotonic : now::get;
        Fence fence = new Fence(monotonic, () -> wall.getAsLong() / 1_000_000);
        fence.polled(fence.polling());
        fence.polling();
        ClusterRecord record = new ClusterRecord();
        record.openRollCall();
        NodeView view = new NodeView("", false, Map.of(), Set.of(), Map.of(), Set.of(), false, false);
        RollCall rollCall = new RollCall(0);
        rollCall.maintain(record, view, true, 0);
        while (!rollCall.silence().hasLasted(record, Length.STRICT)) {
            rollCall.maintain(record, view, true, now.addAndGet(TICK_NANOS));
            fence.tick(() -> true);
        }
        return !fence.isStrictlyOpen();
    }

    ModelState first() {
        ModelState state = new ModelState(scenario);
        Configuration members = new Configuration(1, membersWith('V'), membersWith('L'));
        Entry log = new Entry().append(1, members.waiting(new ModelRaft(state, 0).mustWait(members)));
        ClusterRecord record = new ClusterRecord();
        record.version = ClusterVersion.CURRENT;
        record.start("first");
        int entered = nodesThat(node -> scenario.role(node) != 'N');
        for (int i = 0; i < NODES; i++) {
            if (has(entered, i)) {
                record.instances.put(NAMES.get(i), ModelRecord.instance(i).asMember(true));
                Node node = state.edit(i);
                node.cluster = record.cluster;
                node.fresh = true;
                node.losses = 0;
                node.members = entered;
                node.heard = log;
                node.replica = members.contains(member(i, 1))
                        ? new ModelReplica(member(i, 1), 1, log, log, i == 0, false)
                        : null;
            }
            state.writer = scenario.role(i) == 'S' ? i : 0;
        }
        state.record = new ModelRecord(record, new HashMap<>());
        state.shipped = log;
        state.acknowledged = log;
        return state;
    }

    private List<String> membersWith(char role) {
        return IntStream.range(0, NODES)
                .filter(node -> scenario.role(node) == role)
                .mapToObj(node -> member(node, 1))
                .toList();
    }

    List<ModelState> successors(ModelState state) {
        List<ModelState> out = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            if (state.node(node).runs()) {
                new ModelRaft(state, node).addSteps(out);
                new ModelPoller(state, node, out).addSteps();
                addFaults(state, node, out);
                addStop(state, node, out);
            } else if (state.node(node).life == Life.CLOSED) {
                ModelState next = state.step(out, node, "leaves the record");
                next.record = state.record.after(new ModelRecord.Leave(node));
                next.end(node, Life.GONE);
            }
        }
        if (state.batch != null) {
            ModelState next = state.step(out, state.writer, "has its batch stored");
            next.shipped = state.batch;
            next.batch = null;
        }
        if (state.broken != 0) {
            state.step(out, NOBODY, "the network heals").broken = 0;
        }
        ClusterRecord record = state.record.value;
        if (record.rollCall != 0 && !state.lasted) {
            ModelState next = state.step(out, NOBODY, "the roll call's time passes");
            next.lasted = true;
            for (int node = 0; node < NODES; node++) {
                if (rollCallFences && state.node(node).fresh && !record.answered.contains(NAMES.get(node))) {
                    next.edit(node).fresh = false;
                }
            }
        }
        if (record.lossPending && state.allows(Event.OPERATOR)) {
            state.step(out, NOBODY, "an operator accepts the loss").spend(Event.OPERATOR).record =
                    state.record.after(RecordMachine::accept);
        }
        out.forEach(ModelWorld::dropVoidRecoveries);
        return out;
    }

    /**
     * Ends the recoveries that the record has refuted. Carrying them to their futile write would multiply the states.
     */
    private static void dropVoidRecoveries(ModelState state) {
        for (int node = 0; node < NODES && state.record != state.parent.record; node++) {
            Attempt attempt = state.node(node).attempt;
            if (attempt != null && attempt.first() != null && state.record.nextStep(attempt) == Step.WAIT) {
                state.edit(node).attempt = null;
            }
        }
    }

    private void addFaults(ModelState state, int node, List<ModelState> out) {
        if (state.allows(Event.LOSS)) {
            ModelState next = state.step(out, node, "is lost with its machine").spend(Event.LOSS);
            for (int other = 0; other < NODES; other++) {
                if (scenario.machine(other) == scenario.machine(node)) {
                    next.end(other, Life.GONE);
                }
            }
        }
        int link = ModelState.link(node, (node + 1) % NODES);
        if (state.allows(Event.ISOLATION)) {
            state.step(out, node, "is isolated").spend(Event.ISOLATION).broken |=
                    link | ModelState.link(node, (node + 2) % NODES);
        }
        if (state.allows(Event.CUT)) {
            state.step(out, node, "loses its link to the next node").spend(Event.CUT).broken |= link;
        }
        if (state.allows(Event.RESTART) && state.node(node).isMember()) {
            Node next = state.step(out, node, "restarts").spend(Event.RESTART).edit(node);
            next.fresh = false;
            next.losses = 0;
            next.won = null;
            next.task = null;
            next.attempt = null;
            ModelReplica own = next.replica;
            // A rebuilt replica is a new member, for which no change is pending.
            next.replica = own == null
                    ? null
                    : own.inTerm(own.term(), false)
                            .adopting(own.adopted() && !own.committed().members.contains(own.member()));
        }
    }

    private void addStop(ModelState state, int self, List<ModelState> out) {
        Node node = state.node(self);
        if (node.life == Life.RUNNING && node.isMember() && state.allows(Event.STOP)) {
            state.step(out, self, "is leaving").spend(Event.STOP).edit(self).life = Life.LEAVING;
        } else if (node.life == Life.LEAVING
                && (mayLeave(state, self) || scenario.bug() == Bug.NODE_LEAVES_BEFORE_GROUP_WAITS)) {
            state.step(out, self, "closes").end(self, Life.CLOSED);
        }
    }

    /** Decides as {@link Protection#mayLeave} does. */
    private static boolean mayLeave(ModelState state, int self) {
        ModelReplica own = state.node(self).replica;
        if (own == null) {
            return true;
        }
        // The model assumes that a stop lasts long enough for the changes in progress to end.
        boolean settled = 0
                == nodesThat(other -> state.node(other).replica != null
                        && state.node(other).replica.log().members.version()
                                > own.commit().members.version());
        return settled && (own.commit().members.waits() || !own.commit().members.isVoter(own.member()));
    }

    /** Returns the invariant that a state or its last step violates, or null. */
    String violation(ModelState state) {
        if (state.record.value.acceptedLosses() > 0) {
            return state.count(Event.OPERATOR) == 0 ? "a loss is accepted without an operator" : null;
        } else if (state.violation != null) {
            return state.violation;
        } else if (state.record.value.lossPending && state.count(Event.LOSS) <= 1 && !wasPartitioned(state)) {
            return "an operator is needed";
        }
        int stale = nodesThat(node -> state.node(node).leads()
                && !state.node(node).replica.commit().contains(state.acknowledged)
                && new ModelRaft(state, node).serves());
        return stale == 0 ? null : "a read is stale";
    }

    /** Returns whether the cluster must recover from this state by itself. */
    boolean mustRecover(ModelState state) {
        // A partition can get a running instance dismissed, which is as bad as the loss of a machine.
        long dismissed = IntStream.range(0, NODES)
                .filter(node -> wasPartitioned(state) && isBeingDismissed(state, node))
                .map(scenario::machine)
                .distinct()
                .count();
        return state.count(Event.LOSS) + dismissed <= 1 || state.record.value.accepted;
    }

    private static boolean isBeingDismissed(ModelState state, int node) {
        return (state.record.value.losses > 0 && !state.record.value.instances.containsKey(NAMES.get(node)))
                || 0
                        != nodesThat(other -> other != node
                                && state.node(other).attempt != null
                                && !has(state.node(other).attempt.present(), node));
    }

    private static boolean wasPartitioned(ModelState state) {
        return state.count(Event.ISOLATION) + state.count(Event.CUT) > 0;
    }

    /**
     * Returns whether the group serves reads and writes, or a fourth instance could restore it because none is left.
     */
    boolean hasRecovered(ModelState state) {
        ClusterRecord record = state.record.value;
        if (0 == nodesThat(node -> state.node(node).runs())) {
            return record.accepted
                    || record.acceptedLosses() > 0
                    || (state.batch == null && state.isMarked() && state.shipped.contains(state.acknowledged));
        }
        return !record.recovering
                && 0
                        != nodesThat(node -> new ModelRaft(state, node).serves()
                                && state.node(node).replica.commit()
                                        == state.node(node).replica.log()
                                && RecordMachine.mayShip(record, NAMES.get(node), state.node(node).cluster));
    }
}
