package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A simulated cluster that executes the planner's operations in virtual time, in steps of one second. Operations take
 * time and can fail. Nodes fail and return, and leaders are elected. The planner sees the loads as moving averages.
 * Every plan is checked against the placement rules.
 */
final class SimulatedCluster {

    static final double ALPHA = 0.4;
    static final double STEADY_ALPHA = 1 / 25.0;
    /** The real number of slots. A simulation with more slots uses a multiple of this number. */
    static final int LAYER = 16384;

    private static final long SHARD_NOISE_MILLIS = 15_000;

    final SplittableRandom random;
    final TreeMap<String, NodeState> nodes = new TreeMap<>();
    final TreeMap<Integer, ShardState> shards = new TreeMap<>();
    final List<Pending> pending = new ArrayList<>();
    /** The operations that spread load, with the last time at which each was running. */
    private final Map<Pending, Long> spreading = new LinkedHashMap<>();

    final Map<String, Integer> counts = new TreeMap<>();
    /** The offered load of each slot, in operations per second. */
    final double[] slotOps;
    /** The short-term moving average of each slot's load. */
    final double[] slotMean;
    /** The long-term moving average of each slot's load. */
    final double[] slotSteady;
    /** The time at which each cold shard became cold. */
    private final Map<Integer, Long> coldSince = new TreeMap<>();

    private final double[] noiseOfShard;

    PlanSettings settings;
    long now = 1_000_000;
    double failures;
    double writeShare = 0.5;
    double writeNanos = 3_000;
    double noise = 0.05;
    /**
     * The amount of random noise in a shard's load. The noise affects all slots of the shard equally and lasts several
     * seconds, as on a machine that is occasionally busy with other work.
     */
    double shardNoise;

    /** A node's CPU capacity, in units of cost. If the value is 0, nodes do not report their CPU utilization. */
    double capacity;
    /**
     * Fixed CPU utilizations by node name. An entry replaces the computed utilization, to simulate a node whose CPU is
     * used by other work.
     */
    final Map<String, Double> otherwiseUsed = new TreeMap<>();
    /** The nodes that do not report their CPU utilization. */
    final Set<String> silent = new HashSet<>();
    /** The nodes that have not sent any report yet. */
    final Set<String> unheard = new HashSet<>();

    /** Supplies the nodes' memory reports for each plan. */
    Supplier<MemoryView> memory = () -> MemoryView.UNKNOWN;

    long bytesPerSecond = 64 << 20;
    long bytesMoved;
    int started;
    Plan last;
    /** The real time that the last planning pass took. */
    long planNanos;

    /**
     * Maps a shard's ID to the offset of its slots in the load arrays, such as {@code slotMean}. The load of a slot is
     * at index {@code offset + slot}, and a shard without an entry has the offset 0. With different offsets, two
     * simulated shards can use the same slot number. A simulation can thus have more shards than a real cluster has
     * slots.
     */
    private final Map<Integer, Integer> layers = new HashMap<>();

    private int nextShard;
    private long nextOperation = 1;

    /** An operation in progress. */
    static final class Pending {
        final RunningOperation running;
        final long halfway;
        final long end;
        final boolean fails;
        boolean added;

        Pending(RunningOperation running, long halfway, long end, boolean fails) {
            this.running = running;
            this.halfway = halfway;
            this.end = end;
            this.fails = fails;
        }
    }

    SimulatedCluster(long seed, int slots, PlanSettings settings) {
        this.random = new SplittableRandom(seed);
        this.slotOps = new double[slots];
        this.slotMean = new double[slots];
        this.slotSteady = new double[slots];
        this.noiseOfShard = new double[slots];
        Arrays.fill(noiseOfShard, 1);
        this.settings = settings;
    }

    void addNode(String name, String zone) {
        nodes.put(name, Nodes.active(name, zone));
    }

    /**
     * Divides the slots evenly among the shards, and assigns replicas round-robin. Adjacent nodes in that order are in
     * different zones.
     */
    void form(int count, long bytesEach) {
        List<String> names = new ArrayList<>(nodes.keySet());
        int factor = Math.min(settings.replicationFactor(), names.size());
        for (int i = 0; i < count; i++) {
            int first = (int) ((long) slotOps.length * i / count);
            int last = (int) ((long) slotOps.length * (i + 1) / count) - 1;
            if (slotOps.length > LAYER) {
                layers.put(i, first / LAYER * LAYER);
                first %= LAYER;
                last = last % LAYER < first ? LAYER - 1 : last % LAYER;
            }
            List<ReplicaState> replicas = new ArrayList<>();
            for (int r = 0; r < factor; r++) {
                replicas.add(ReplicaState.voter(names.get((i + r) % names.size())));
            }
            String leader = replicas.get(0).node();
            shards.put(
                    i,
                    new ShardState(
                            i,
                            1,
                            List.of(new SlotRange(first, last)),
                            replicas,
                            leader,
                            leader,
                            bytesEach,
                            List.of(),
                            ShardStamps.NONE));
        }
        nextShard = count;
    }

    void step() {
        now += 1000;
        observe();
        elect();
        pending.forEach(running -> spreading.replace(running, now));
        spreading.values().removeIf(ended -> now - ended > 600_000);
        for (Iterator<Pending> each = new ArrayList<>(pending).iterator(); each.hasNext(); ) {
            progress(each.next());
        }
        CatalogView view = view();
        Loads loads = loads();
        long start = System.nanoTime();
        Plan plan = Planner.plan(view, loads, now);
        planNanos = System.nanoTime() - start;
        PlanChecker.check(view, loads.memory(), plan, now);
        last = plan;
        for (Plan.Step step : plan.operations()) {
            start(step.operation());
            if (Rule.spreadsLoad(step.rule().name())) {
                spreading.put(pending.get(pending.size() - 1), now);
            }
            counts.merge(step.rule().name(), 1, Integer::sum);
        }
    }

    void steps(int count) {
        for (int i = 0; i < count; i++) {
            step();
        }
    }

    CatalogView view() {
        return new CatalogView(
                List.copyOf(nodes.values()),
                List.copyOf(shards.values()),
                pending.stream().map(p -> p.running).toList(),
                spreading.entrySet().stream()
                        .map(each ->
                                new CatalogView.Spreading(each.getKey().running.operation(), each.getValue()))
                        .toList(),
                settings,
                true);
    }

    void kill(String node) {
        nodes.computeIfPresent(node, (name, state) -> Nodes.with(state, NodeState.Liveness.DOWN, now));
    }

    void revive(String node) {
        nodes.computeIfPresent(node, (name, state) -> Nodes.with(state, NodeState.Liveness.UP, now));
    }

    void drain(String node) {
        nodes.computeIfPresent(node, (name, state) -> Nodes.with(state, NodeState.Lifecycle.DRAINING));
    }

    boolean isUp(String node) {
        NodeState state = nodes.get(node);
        return state != null && state.liveness() == NodeState.Liveness.UP;
    }

    private void observe() {
        if (shardNoise > 0 && now % SHARD_NOISE_MILLIS == 0) {
            Arrays.fill(noiseOfShard, 1);
            for (ShardState shard : shards.values()) {
                double factor = 1 + shardNoise * (2 * random.nextDouble() - 1);
                int base = layers.getOrDefault(shard.id(), 0);
                shard.slots()
                        .forEach(range ->
                                Arrays.fill(noiseOfShard, base + range.first(), base + range.last() + 1, factor));
            }
        }
        for (int i = 0; i < slotOps.length; i++) {
            double seen = slotOps[i] * noiseOfShard[i] * (1 + noise * (2 * random.nextDouble() - 1));
            slotMean[i] += ALPHA * (seen - slotMean[i]);
            slotSteady[i] += STEADY_ALPHA * (seen - slotSteady[i]);
        }
    }

    Loads loads() {
        Map<Integer, ShardLoad> loads = new TreeMap<>();
        for (ShardState shard : shards.values()) {
            int[] slots = new int[shard.slotCount()];
            double[] ops = new double[slots.length];
            int at = 0;
            int base = layers.getOrDefault(shard.id(), 0);
            double sum = 0;
            double steady = 0;
            for (SlotRange range : shard.slots()) {
                for (int slot = range.first(); slot <= range.last(); slot++) {
                    slots[at] = slot;
                    ops[at] = slotMean[base + slot];
                    sum += ops[at++];
                    steady += slotSteady[base + slot];
                }
            }
            if (sum >= settings.merging().coldOpsPerSecond()) {
                coldSince.remove(shard.id());
            } else {
                coldSince.putIfAbsent(shard.id(), now);
            }
            loads.put(
                    shard.id(),
                    new ShardLoad(
                            sum,
                            steady,
                            sum * writeShare,
                            0,
                            sum * writeShare * writeNanos,
                            SlotLoads.of(slots, ops),
                            List.of(),
                            coldSince.getOrDefault(shard.id(), ShardLoad.NOT_COLD)));
        }
        return new Loads(loads, use()).with(memory.get());
    }

    /** Returns the CPU utilization that each node reports. */
    Map<String, Double> use() {
        Map<String, Double> use = new TreeMap<>();
        if (capacity > 0) {
            carried(slotMean).forEach((node, cost) -> use.put(node, Math.min(1, cost / capacity)));
        }
        use.putAll(otherwiseUsed);
        silent.forEach(node -> use.put(node, Double.NaN));
        use.keySet().removeAll(unheard);
        return use;
    }

    private void elect() {
        for (ShardState shard : leaderless()) {
            List<String> able = shard.replicas().stream()
                    .filter(replica -> replica.voter() && isUp(replica.node()))
                    .map(ReplicaState::node)
                    .toList();
            boolean quorum = able.size() * 2
                    > shard.replicas().stream().filter(ReplicaState::voter).count();
            put(led(shard, quorum ? able.get(random.nextInt(able.size())) : null, shard.preferredLeader()));
        }
    }

    private List<ShardState> leaderless() {
        return shards.values().stream()
                .filter(shard -> shard.leader() == null || !isUp(shard.leader()))
                .toList();
    }

    private void start(Operation operation) {
        started++;
        counts.merge(operation.getClass().getSimpleName(), 1, Integer::sum);
        long takes = 100L + random.nextInt(800);
        String to = PlanChecker.targetOf(operation);
        if (to != null) {
            long size = shards.get(((Operation.OfShard) operation).shard()).sizeBytes();
            takes += 1000 * size / bytesPerSecond;
            bytesMoved += size;
            ShardState shard = shards.get(((Operation.OfShard) operation).shard());
            if (shard.replicaOn(to) == null) {
                put(replicas(shard, null, new ReplicaState(to, false, false)));
            }
        }
        boolean fails = random.nextDouble() < failures;
        RunningOperation running = new RunningOperation(nextOperation++, operation, now);
        pending.add(new Pending(running, now + takes * 2 / 3, now + takes, fails));
    }

    private void progress(Pending one) {
        Operation operation = one.running.operation();
        if (operation instanceof Operation.ReleaseNode release) {
            if (now >= one.end) {
                nodes.remove(release.node());
                pending.remove(one);
            }
            return;
        }
        ShardState shard = shards.get(((Operation.OfShard) operation).shard());
        String to = PlanChecker.targetOf(operation);
        boolean impossible = shard.leader() == null || (to != null && !isUp(to));
        if (to != null && !one.added && now >= one.halfway && !impossible && !one.fails) {
            put(replicas(shard, to, ReplicaState.voter(to)));
            one.added = true;
            shard = shards.get(shard.id());
        }
        if (now < one.end) {
            return;
        }
        pending.remove(one);
        boolean failsLate = one.fails && to == null;
        if (impossible || failsLate || (to != null && !one.added) || !finish(shard, operation)) {
            put(stamped(shards.get(shard.id()), shard.stamps().failed(now)));
        }
        checkReplicas(shards.get(shard.id()));
    }

    /** Performs the last step of an operation. Returns false if the placement driver would reject the step. */
    private boolean finish(ShardState shard, Operation operation) {
        if (operation instanceof Operation.MoveReplica move) {
            if (move.from().equals(shard.leader())) {
                shard = led(shard, move.to(), move.to());
            }
            return remove(shard, move.from());
        } else if (operation instanceof Operation.ReplaceDeadReplica replace) {
            return remove(shard, replace.dead());
        } else if (operation instanceof Operation.RemoveReplica gone) {
            return remove(shard, gone.node());
        } else if (operation instanceof Operation.TransferLeader transfer) {
            if (!isUp(transfer.to())) {
                return false;
            }
            put(stamped(led(shard, transfer.to(), transfer.to()), shard.stamps().transferred(now)));
        } else if (operation instanceof Operation.SplitShard split) {
            split(shard, split);
        } else if (operation instanceof Operation.MergeShards merge) {
            merge(shard, merge);
        }
        return true;
    }

    private boolean remove(ShardState shard, String node) {
        long voters = shard.replicas().stream().filter(ReplicaState::voter).count();
        long healthy = shard.replicas().stream()
                .filter(replica -> replica.voter() && isUp(replica.node()))
                .count();
        ReplicaState replica = shard.replicaOn(node);
        if (replica != null && replica.voter()) {
            healthy -= isUp(node) ? 1 : 0;
            if (node.equals(shard.leader()) || healthy * 2 <= voters - 1) {
                return false;
            }
        }
        put(stamped(replicas(shard, node, null), shard.stamps().moved(now)));
        return true;
    }

    private void split(ShardState shard, Operation.SplitShard split) {
        boolean[] child = new boolean[LAYER];
        split.childSlots().forEach(range -> Arrays.fill(child, range.first(), range.last() + 1, true));
        List<SlotRange> rest = new ArrayList<>();
        for (SlotRange range : shard.slots()) {
            for (int slot = range.first(); slot <= range.last(); slot++) {
                if (!child[slot]) {
                    int first = slot;
                    while (slot + 1 <= range.last() && !child[slot + 1]) {
                        slot++;
                    }
                    rest.add(new SlotRange(first, slot));
                }
            }
        }
        long half = shard.sizeBytes() / 2;
        String leader = split.childLeader() != null && isUp(split.childLeader()) ? split.childLeader() : shard.leader();
        ShardStamps stamps = shard.stamps().split(now);
        put(copy(
                shard,
                shard.epoch() + 1,
                rest,
                shard.replicas(),
                shard.leader(),
                shard.preferredLeader(),
                half,
                stamps));
        int id = nextShard++;
        layers.computeIfAbsent(id, unused -> layers.get(shard.id()));
        shards.put(
                id,
                new ShardState(id, 1, split.childSlots(), shard.replicas(), leader, leader, half, List.of(), stamps));
    }

    private void merge(ShardState shard, Operation.MergeShards merge) {
        ShardState right = shards.remove(merge.right());
        boolean[] owned = new boolean[slotOps.length + 1];
        shard.slots().forEach(range -> Arrays.fill(owned, range.first(), range.last() + 1, true));
        right.slots().forEach(range -> Arrays.fill(owned, range.first(), range.last() + 1, true));
        List<SlotRange> all = new ArrayList<>();
        for (int slot = 0; slot < slotOps.length; slot++) {
            if (owned[slot]) {
                int first = slot;
                while (owned[slot + 1]) {
                    slot++;
                }
                all.add(new SlotRange(first, slot));
            }
        }
        put(copy(
                shard,
                shard.epoch() + 1,
                all,
                shard.replicas(),
                shard.leader(),
                shard.preferredLeader(),
                shard.sizeBytes() + right.sizeBytes(),
                shard.stamps().merged(now)));
    }

    void put(ShardState shard) {
        shards.put(shard.id(), shard);
    }

    private static void checkReplicas(ShardState shard) {
        HashSet<String> names = new HashSet<>();
        for (ReplicaState replica : shard.replicas()) {
            assertThat(names.add(replica.node()))
                    .as("two replicas on one node: " + shard)
                    .isTrue();
        }
    }

    /**
     * Returns a copy of the shard's state with changed replicas. The replica on node {@code without} is removed. If
     * {@code with} is not null, that replica is added.
     */
    static ShardState replicas(ShardState shard, String without, ReplicaState with) {
        List<ReplicaState> replicas = new ArrayList<>(shard.replicas());
        replicas.removeIf(replica -> replica.node().equals(without));
        if (with != null) {
            replicas.add(with);
        }
        return copy(
                shard,
                shard.epoch() + 1,
                shard.slots(),
                replicas,
                shard.leader(),
                shard.preferredLeader(),
                shard.sizeBytes(),
                shard.stamps());
    }

    static ShardState led(ShardState shard, String leader, String preferred) {
        return copy(
                shard,
                shard.epoch(),
                shard.slots(),
                shard.replicas(),
                leader,
                preferred,
                shard.sizeBytes(),
                shard.stamps());
    }

    static ShardState stamped(ShardState shard, ShardStamps stamps) {
        return copy(
                shard,
                shard.epoch(),
                shard.slots(),
                shard.replicas(),
                shard.leader(),
                shard.preferredLeader(),
                shard.sizeBytes(),
                stamps);
    }

    private static ShardState copy(
            ShardState shard,
            long epoch,
            List<SlotRange> slots,
            List<ReplicaState> replicas,
            String leader,
            String preferred,
            long bytes,
            ShardStamps stamps) {
        return new ShardState(shard.id(), epoch, slots, replicas, leader, preferred, bytes, shard.relieved(), stamps);
    }

    /** Returns each active node's share of the offered load, relative to the mean. */
    Map<String, Double> shares() {
        Map<String, Double> load = carried(slotOps);
        double mean = load.values().stream().mapToDouble(v -> v).sum() / load.size();
        load.replaceAll((n, v) -> v / mean);
        return load;
    }

    /** Returns each active node's load, given the load of each slot. */
    private Map<String, Double> carried(double[] opsOfSlots) {
        Map<String, Double> load = new TreeMap<>();
        nodes.values().stream()
                .filter(node -> node.lifecycle() == NodeState.Lifecycle.ACTIVE && isUp(node.name()))
                .forEach(node -> load.put(node.name(), 0.0));
        for (ShardState shard : shards.values()) {
            double ops = 0;
            for (SlotRange range : shard.slots()) {
                for (int slot = range.first(); slot <= range.last(); slot++) {
                    ops += opsOfSlots[layers.getOrDefault(shard.id(), 0) + slot];
                }
            }
            ShardLoad cost = new ShardLoad(
                    ops,
                    ops,
                    ops * writeShare,
                    0,
                    ops * writeShare * writeNanos,
                    SlotLoads.UNKNOWN,
                    List.of(),
                    ShardLoad.NOT_COLD);
            for (ReplicaState replica : shard.replicas()) {
                load.computeIfPresent(
                        replica.node(), (n, v) -> v + settings.costs().replica(cost));
            }
            if (shard.leader() != null) {
                load.computeIfPresent(
                        shard.leader(), (n, v) -> v + settings.costs().lead(cost));
            }
        }
        return load;
    }
}
