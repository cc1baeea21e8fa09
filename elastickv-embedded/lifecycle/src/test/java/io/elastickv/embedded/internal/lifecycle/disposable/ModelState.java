package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.NAMES;

import io.elastickv.embedded.internal.lifecycle.disposable.ModelReplica.Entry;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Bug;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Event;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One state of the model: three instances, one Raft group and the meeting place. A step changes a copy. */
final class ModelState implements Cloneable {
    static final int NODES = 3;
    static final int NOBODY = -1;

    enum Life {
        RUNNING,
        LEAVING,
        /** The node has ended, and is about to remove itself from the record. */
        CLOSED,
        GONE
    }

    /** An instance. All states share one object for equal nodes. */
    static final class Node implements Cloneable {
        Life life = Life.RUNNING;
        String cluster = "";
        /** Whether the node is a founder that does not serve yet. */
        boolean held;
        /** Whether the strict fence may still be open. */
        boolean fresh;

        long losses = RecordMachine.UNKNOWN_LOSSES;
        /** One bit for each node that this node takes for a member. */
        int members;
        /** One bit for each dismissed node. */
        int ignored;

        ModelReplica replica;
        /** The newest committed change that the node has heard of while it had no replica. */
        Entry heard;
        /** A verdict that the node has won, but not used. */
        Pair won;

        Rebuild task;
        /** The version of the last assignment that the node has started or refused. */
        long finished;

        ModelRecord.Attempt attempt;
        private boolean shared;

        boolean runs() {
            return life == Life.RUNNING || life == Life.LEAVING;
        }

        boolean isMember() {
            return !cluster.isEmpty() && !held;
        }

        boolean leads() {
            return replica != null && replica.leads();
        }

        /** Returns the newest committed change that the node knows, or null. */
        Entry known() {
            return replica == null
                            || (heard != null
                                    && heard.members.version()
                                            > replica.committed().members.version())
                    ? heard
                    : replica.committed();
        }

        private List<Object> fields() {
            return Arrays.asList(
                    life, cluster, held, fresh, losses, members, ignored, replica, heard, won, task, finished, attempt);
        }

        private Node copy() {
            try {
                Node copy = (Node) clone();
                copy.shared = false;
                return copy;
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }
    }

    final ModelScenario scenario;
    private Node[] nodes = {new Node(), new Node(), new Node()};
    ModelRecord record;
    /** Whether the open roll call has lasted for its whole time. */
    boolean lasted;

    Entry shipped;
    int writer;
    /** The end of the batch that the writer is storing, or null. */
    Entry batch;
    /** The last entry that any leader has acknowledged. */
    Entry acknowledged;
    /** One bit for each broken {@link #link}. */
    int broken;
    /** One bit for each of the scenario's events that has happened. */
    private int spent;

    // The following fields describe the step that has led here, and are no part of the state.
    ModelState parent;
    String violation;
    private String step = "leads";
    private int actor;
    private int hash;

    ModelState(ModelScenario scenario) {
        this.scenario = scenario;
    }

    /** Adds a copy of this state to the successors, and returns the copy for the step to change. */
    ModelState step(List<ModelState> successors, int node, String description) {
        try {
            ModelState next = (ModelState) clone();
            next.nodes = nodes.clone();
            next.parent = this;
            next.actor = node;
            next.step = description;
            successors.add(next);
            return next;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    Node node(int node) {
        return nodes[node];
    }

    Node edit(int node) {
        if (nodes[node].shared) {
            nodes[node] = nodes[node].copy();
        }
        return nodes[node];
    }

    void end(int node, Life life) {
        nodes[node] = new Node();
        nodes[node].life = life;
    }

    /** Makes the state comparable. It must not change afterwards. */
    void freeze(Map<List<Object>, Node> known) {
        for (int i = 0; i < NODES; i++) {
            Node node = nodes[i];
            if (!node.shared) {
                node.shared = true;
                nodes[i] = known.computeIfAbsent(node.fields(), key -> node);
            }
        }
        hash = Arrays.hashCode(fields());
    }

    boolean allows(Event event) {
        return unspent(event) != 0;
    }

    ModelState spend(Event event) {
        spent |= unspent(event);
        return this;
    }

    private int unspent(Event event) {
        for (int i = 0; i < scenario.events().size(); i++) {
            if (scenario.events().get(i) == event && !has(spent, i)) {
                return 1 << i;
            }
        }
        return 0;
    }

    int count(Event event) {
        return (int) IntStream.range(0, scenario.events().size())
                .filter(i -> has(spent, i) && scenario.events().get(i) == event)
                .count();
    }

    /** Returns whether the last step needed none of the scenario's events. */
    boolean cameByItself() {
        return spent == parent.spent;
    }

    static boolean has(int bits, int index) {
        return (bits & (1 << index)) != 0;
    }

    static int link(int one, int other) {
        return one == other ? 0 : 1 << (one + other);
    }

    boolean connects(int one, int other) {
        return nodes[one].runs() && nodes[other].runs() && (broken & link(one, other)) == 0;
    }

    /** Returns whether two nodes exchange Raft messages and offers. */
    boolean talks(int one, int other) {
        return connects(one, other)
                && nodes[one].cluster.equals(nodes[other].cluster)
                && !has(nodes[one].ignored, other)
                && !has(nodes[other].ignored, one);
    }

    static int nodesThat(IntPredicate test) {
        return (test.test(0) ? 1 : 0) | (test.test(1) ? 2 : 0) | (test.test(2) ? 4 : 0);
    }

    boolean isMarked() {
        return shipped.members.waits() || scenario.bug() == Bug.LOG_IS_ALWAYS_MARKED;
    }

    /** Fences the log's writer, which voids its batch. */
    void takeLog(int newWriter) {
        writer = newWriter;
        batch = null;
    }

    private Object[] fields() {
        return new Object[] {
            nodes[0], nodes[1], nodes[2], record, lasted, shipped, writer, batch, acknowledged, broken, spent
        };
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ModelState state && Arrays.equals(fields(), state.fields());
    }

    @Override
    public int hashCode() {
        return hash;
    }

    private String trace() {
        ModelReplica replica = actor == NOBODY ? null : nodes[actor].replica;
        return (parent == null ? "" : parent.trace()) + "  " + (actor == NOBODY ? "" : NAMES.get(actor) + " ") + step
                + (replica == null ? "" : " (log " + replica.log() + ")") + "\n";
    }

    @Override
    public String toString() {
        return scenario + "\n" + trace() + "shipped " + shipped + ", acknowledged " + acknowledged + "\n"
                + record.value.content()
                + Stream.of(nodes).map(node -> "\n" + node.fields()).collect(Collectors.joining());
    }
}
