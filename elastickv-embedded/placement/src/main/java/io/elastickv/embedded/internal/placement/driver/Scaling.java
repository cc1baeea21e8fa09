package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.placement.plan.model.NodeState.Lifecycle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decides how many nodes the cluster should have. The decision is a pure function of the scaling policy, the nodes, the
 * time and a {@link Memory}, which summarizes earlier decisions. Each decision returns a new {@code Memory}, which the
 * caller passes to the next decision.
 *
 * <p>Nodes are added only after utilization has stayed too high for a configured time. Likewise, nodes are removed only
 * after utilization has stayed too low for a configured time. The two thresholds are far apart, so that adding nodes
 * does not trigger a removal and removing nodes does not trigger an addition.
 */
public final class Scaling {

    /**
     * A node that stores data.
     *
     * @param up whether the node is reachable and reports its load
     * @param joinedMillis the time at which the node joined, or 0 for an initial member
     * @param opsPerSecond the node's load
     */
    public record Node(
            String name, String zone, Lifecycle lifecycle, boolean up, long joinedMillis, double opsPerSecond) {}

    /**
     * The state that one decision passes to the next decision.
     *
     * @param highSinceMillis the time since which the utilization has been too high, or {@link #NOT} if it is not too
     *     high
     * @param lowSinceMillis the time since which the utilization has been too low, or {@link #NOT} if it is not too low
     * @param changedMillis the time of the latest scaling event, or {@link #NOT} if there has been none. A scaling
     *     event is a request for nodes, a node that joins, or a node that leaves.
     * @param askedMillis the last time at which nodes were requested, or {@link #NOT} if that never happened
     */
    public record Memory(long highSinceMillis, long lowSinceMillis, long changedMillis, long askedMillis) {

        /**
         * A marker that stands for "no timestamp". It means that the event in question has never happened, or that the
         * condition in question is currently false.
         */
        public static final long NOT = Long.MIN_VALUE;

        /** The memory to pass to the first decision. */
        public static final Memory NONE = new Memory(NOT, NOT, NOT, NOT);

        /** Returns whether a later decision could differ without this memory. */
        boolean isWaiting(ScalingPolicy policy, long now) {
            return highSinceMillis != NOT || lowSinceMillis != NOT || within(policy.cooldown(), changedMillis, now);
        }
    }

    /**
     * A scaling decision.
     *
     * @param add the number of nodes to add
     * @param remove the nodes to drain
     * @param reason the reason for the action, or the reason why no action is taken
     * @param memory the state to pass to the next decision
     */
    public record Decision(int add, List<String> remove, String reason, Memory memory) {

        public Decision {
            remove = List.copyOf(remove);
        }
    }

    private final ScalingPolicy policy;
    private final List<Node> active;
    private final long now;
    private final Memory before;
    private final int least;
    private final double load;

    private Scaling(ScalingPolicy policy, List<Node> active, int replicationFactor, Memory before, long now) {
        this.policy = policy;
        this.active = active;
        this.now = now;
        this.before = before;
        this.least = Math.min(policy.maxNodes(), Math.max(policy.minNodes(), replicationFactor));
        this.load = active.stream().mapToDouble(Node::opsPerSecond).sum();
    }

    /**
     * Decides whether to add or remove nodes.
     *
     * @param nodes all nodes that store data
     * @param replicationFactor the number of replicas of each shard
     * @param byLoad whether to scale by load; if false, nodes are requested only to reach the minimum number
     * @param before the memory from the previous decision, or {@link Memory#NONE} for the first decision
     * @param now the current time, in milliseconds
     */
    public static Decision evaluate(
            ScalingPolicy policy,
            Collection<Node> nodes,
            int replicationFactor,
            boolean byLoad,
            Memory before,
            long now) {
        List<Node> active = new ArrayList<>();
        String changing = "";
        boolean joining = false;
        for (Node node : nodes) {
            if (node.lifecycle() == Lifecycle.ACTIVE) {
                active.add(node);
            } else {
                boolean joins = node.lifecycle() == Lifecycle.JOINING;
                joining |= joins;
                changing = "node " + node.name() + (joins ? " is joining" : " is draining");
            }
        }
        Scaling scaling = new Scaling(policy, active, replicationFactor, before, now);
        if (changing.isEmpty()) {
            return scaling.decide(byLoad);
        }
        // If the cluster has fewer active nodes than its minimum, request more nodes even while a node is draining. The
        // drain may be stuck until a new node arrives to take the replicas.
        return !joining && active.size() < scaling.least && !within(policy.cooldown(), before.askedMillis(), now)
                ? scaling.addMissing()
                : new Decision(0, List.of(), changing, new Memory(Memory.NOT, Memory.NOT, now, before.askedMillis()));
    }

    private static boolean within(Duration time, long since, long now) {
        return since != Memory.NOT && now - since < time.toMillis();
    }

    private Decision addMissing() {
        return add(least - active.size(), "the cluster has " + active.size() + " nodes and needs at least " + least);
    }

    private Decision decide(boolean byLoad) {
        int count = active.size();
        if (within(policy.cooldown(), before.changedMillis(), now)) {
            return nothing(
                    "the set of nodes changed recently, and the cooldown has not ended",
                    before.highSinceMillis(),
                    before.lowSinceMillis());
        }
        if (count < least) {
            return addMissing();
        }
        if (!byLoad) {
            return nothing("there are enough nodes, and scaling by load is disabled", Memory.NOT, Memory.NOT);
        }
        for (Node node : active) {
            if (!node.up()) {
                return nothing("node " + node.name() + " does not answer", Memory.NOT, Memory.NOT);
            }
        }
        int enough = nodesFor(policy.targetUtilisation());
        int ample = Math.max(least, nodesFor(policy.targetUtilisation() * ScalingPolicy.SLACK));
        long high = enough > count ? since(before.highSinceMillis()) : Memory.NOT;
        long low = ample < count ? since(before.lowSinceMillis()) : Memory.NOT;
        if (high != Memory.NOT) {
            return tooHigh(enough, high);
        }
        if (low != Memory.NOT) {
            return tooLow(ample, low);
        }
        return nothing(figures(), Memory.NOT, Memory.NOT);
    }

    private int nodesFor(double utilisation) {
        double nodes = Math.ceil(load / (policy.operationsPerNode() * utilisation) - 1e-9);
        return (int) Math.min(policy.maxNodes() + 1.0, Math.max(1, nodes));
    }

    private long since(long since) {
        return since == Memory.NOT ? now : since;
    }

    private Decision tooHigh(int enough, long since) {
        int count = active.size();
        int wanted = Math.min(enough, policy.maxNodes());
        if (wanted <= count) {
            return nothing(
                    figures() + ", but the policy allows no more than " + policy.maxNodes() + " nodes",
                    Memory.NOT,
                    Memory.NOT);
        }
        if (now - since < policy.addAfter().toMillis()) {
            return nothing(figures() + ", for " + (now - since) / 1000 + " s", since, Memory.NOT);
        }
        return add(wanted - count, figures() + " for " + (now - since) / 1000 + " s");
    }

    private Decision tooLow(int ample, long since) {
        if (now - since < policy.removeAfter().toMillis()) {
            return nothing(figures() + ", for " + (now - since) / 1000 + " s", Memory.NOT, since);
        }
        int surplus = active.size() - ample;
        return new Decision(
                0,
                leaving(surplus),
                figures() + " for " + (now - since) / 1000 + " s, so " + ample + " nodes are enough",
                new Memory(Memory.NOT, Memory.NOT, now, before.askedMillis()));
    }

    /**
     * Chooses the nodes to drain, one at a time. Each time, the method finds the zone with the most nodes and picks the
     * node that joined last in that zone. If several nodes joined at the same time, the method picks the node with the
     * lowest load.
     */
    private List<String> leaving(int count) {
        List<Node> staying = new ArrayList<>(active);
        List<String> leaving = new ArrayList<>();
        while (leaving.size() < count) {
            Map<String, Integer> inZone = new TreeMap<>();
            staying.forEach(node -> inZone.merge(node.zone(), 1, Integer::sum));
            Node next = staying.stream()
                    .max(Comparator.<Node>comparingInt(node -> inZone.getOrDefault(node.zone(), 0))
                            .thenComparingLong(Node::joinedMillis)
                            .thenComparingDouble(node -> -node.opsPerSecond())
                            .thenComparing(Node::name))
                    .orElseThrow();
            staying.remove(next);
            leaving.add(next.name());
        }
        return leaving;
    }

    private Decision add(int count, String reason) {
        return new Decision(count, List.of(), reason, new Memory(Memory.NOT, Memory.NOT, now, now));
    }

    private Decision nothing(String reason, long high, long low) {
        return new Decision(0, List.of(), reason, new Memory(high, low, before.changedMillis(), before.askedMillis()));
    }

    private String figures() {
        double utilisation = load / (policy.operationsPerNode() * active.size());
        return "a load of " + Math.round(load) + " operations/s on " + active.size() + " nodes has used "
                + Math.round(utilisation * 100) + " % of their capacity (the target is "
                + Math.round(policy.targetUtilisation() * 100) + " %)";
    }
}
