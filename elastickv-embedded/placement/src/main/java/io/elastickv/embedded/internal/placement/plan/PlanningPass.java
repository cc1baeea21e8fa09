package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.HandOverTerms;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The state of one run of the planner. The state holds the plan so far and a model of the future cluster, in which all
 * running and planned operations have completed. When a rule adds an operation to the plan, the model is updated. Later
 * rules therefore see the problem as solved and do not solve it again.
 */
final class PlanningPass {

    private static final int KINDS_OF_NOT_DONE = 64;

    /**
     * Limits how many nodes may be unreachable while replicas are moved for balancing. Such moves are allowed only if
     * {@code unreachableNodes <= activeNodes / ABSENT_PART}.
     */
    static final int ABSENT_PART = 50;

    /** The size up to which a shard is copied within a few seconds. */
    private static final long SMALL_BYTES = 32L << 20;

    /** The longest usual pause between two stops of a rollout. */
    private static final long STOP_SERIES_MILLIS = 60_000;

    final PlanSettings settings;
    final long now;
    final NodeTable nodes;
    final ShardTable shards;
    final BudgetTracker budgets;
    final MemoryTracker memory;
    final Votes votes;
    final Domains domains;
    final Targets targets;
    final HandOverTerms terms;
    /** Whether a shard has lost all its replicas, and needs room on a node to be rebuilt from the shipped log. */
    final boolean reservesRoom;
    /** Whether a disposable node has left so recently that further stops are likely. */
    final boolean expectsStops;
    /** The operations in progress. */
    final List<RunningOperation> running;
    /** The mean load of an active node. */
    final double meanLoad;
    /** Whether the mean load is high enough to base decisions on it. */
    final boolean loaded;
    /** See {@link Loads#changing}. */
    final boolean loadsChange;

    /** The nodes whose load is worth spreading, and the nodes that can take more load. */
    final Shortage shortage;

    /** The nodes among which load is being spread. */
    final SpreadingNodes spreading;

    /** The new disposable nodes that get a replica of every shard. See {@link NewcomerRule}. */
    final List<Integer> newcomers;

    /** The number of leadership transfers that the budget for the current minute still allows for balancing. */
    private int transfersLeft;

    private final List<Plan.Step> steps = new ArrayList<>();
    private final Map<String, Plan.NotDone> notDone = new LinkedHashMap<>();

    PlanningPass(CatalogView catalog, Loads loads, long now) {
        this.settings = catalog.settings();
        this.now = now;
        this.running = catalog.running();
        this.nodes = new NodeTable(catalog.nodes(), loads.slowNodes(), settings, now);
        this.shards = new ShardTable(catalog, loads, nodes);
        this.votes = new Votes(this, catalog.keepsLearners());
        this.domains = new Domains(this);
        this.terms = catalog.terms();
        this.expectsStops = nodes.anyDisposable && !hasPassed(catalog.releasedMillis(), STOP_SERIES_MILLIS);
        this.reservesRoom =
                terms.hasMeetingPlace() && IntStream.range(0, shards.size).anyMatch(this::hasNoReplica);
        this.newcomers = NewcomerRule.find(nodes, shards, settings, now);
        this.budgets = new BudgetTracker(settings.budgets(), nodes.size);
        this.memory = new MemoryTracker(loads.memory(), nodes, shards);
        this.spreading = new SpreadingNodes(catalog.spreading(), now, nodes, shards);
        this.transfersLeft =
                settings.budgets().transfersPerNodeAndMinute() * nodes.activeCount - countRecentTransfers(catalog);
        for (RunningOperation operation : catalog.running()) {
            expect(operation.operation());
        }
        this.loadsChange = loads.changing();
        this.meanLoad = nodes.mean(nodes.load);
        this.loaded = meanLoad >= settings.costs().minNodeNanos() && meanLoad > 0;
        this.shortage = new Shortage(nodes, shards, loads, settings.balance(), spreading);
        this.targets = new Targets(this);
        if (reservesRoom) {
            budgets.holdMoves("the free room is kept for the shards that have no replica");
        }
    }

    private boolean hasNoReplica(int shard) {
        return IntStream.range(0, shards.replicaCount(shard)).allMatch(i -> nodes.isLost(shards.node(shard, i)));
    }

    /**
     * Counts the leadership transfers of the last minute. Each shard stores only the time of its latest transfer, so
     * the method also counts the transfers in the history of operations.
     */
    private int countRecentTransfers(CatalogView catalog) {
        int stamped = 0;
        for (ShardState shard : catalog.shards()) {
            stamped += hasPassed(shard.stamps().transferredMillis(), 60_000) ? 0 : 1;
        }
        int remembered = 0;
        for (CatalogView.Spreading past : catalog.spreading()) {
            boolean recent = past.endedMillis() != now && !hasPassed(past.endedMillis(), 60_000);
            remembered += recent && past.operation() instanceof Operation.TransferLeader ? 1 : 0;
        }
        return Math.max(stamped, remembered);
    }

    /**
     * Adds an operation to the plan. If the {@link AutomationSwitches} setting does not let the operation start
     * automatically, the plan only lists the operation as "not done". The caller must have checked that the limits in
     * {@link #budgets} allow the operation.
     */
    void add(Rule rule, Operation operation, String reason) {
        boolean allowed = switch (settings.automation()) {
            case OFF -> rule == Rule.HAND_OVER || (rule == Rule.REPLICATION && addsOnDisposableNode(operation));
            case REPAIRS -> rule.isRepair();
            case ALL -> true;
        };
        if (allowed) {
            steps.add(new Plan.Step(rule, operation, reason));
        } else {
            String switched = "automation is " + settings.automation()
                    + ", so this operation does not start automatically. If the setting allowed it,"
                    + " the planner would " + operation.description() + ", because " + reason;
            recordNotDone(
                    rule, operation instanceof Operation.OfShard of ? "shard " + of.shard() : "the cluster", switched);
        }
        expect(operation);
    }

    /** Detects the second half of a crash repair, in which a shard regains the replica that it has lost. */
    private boolean addsOnDisposableNode(Operation operation) {
        return operation instanceof Operation.AddLearner
                || (operation instanceof Operation.AddReplica add && nodes.isDisposable(nodes.indexOf(add.node())));
    }

    /** Records that an action was considered but not taken. */
    void recordNotDone(Rule rule, String subject, Obstacle obstacle) {
        // The plan lists a limited number of distinct reasons. Reasons about a lack of memory differ only in their
        // numbers, so count all of them as one reason. Otherwise, they could fill the list.
        String kind = rule + (obstacle.lacksMemory() ? "" : obstacle.reason());
        Plan.NotDone earlier = notDone.get(kind);
        if (earlier != null) {
            notDone.put(
                    kind,
                    new Plan.NotDone(
                            rule, earlier.subject(), earlier.reason(), earlier.lacksMemory(), earlier.count() + 1));
        } else if (notDone.size() < KINDS_OF_NOT_DONE) {
            notDone.put(kind, new Plan.NotDone(rule, subject, obstacle.reason(), obstacle.lacksMemory(), 1));
        }
    }

    void recordNotDone(Rule rule, String subject, String reason) {
        recordNotDone(rule, subject, new Obstacle(reason));
    }

    void recordNotDone(Rule rule, int shard, Obstacle obstacle) {
        recordNotDone(rule, "shard " + shards.state(shard).id(), obstacle);
    }

    /**
     * Returns whether the limits in {@link #budgets} allow another operation that copies no data, such as a leadership
     * transfer. If not, records the reason in the plan.
     */
    boolean roomFor(Rule rule, int shard) {
        String refusal = budgets.refusesOperation();
        if (refusal != null) {
            recordNotDone(rule, shard, new Obstacle(refusal));
        }
        return refusal == null;
    }

    /** Returns whether the budgets allow another leadership transfer for balancing. */
    boolean mayTransfer() {
        return transfersLeft > 0 && budgets.refusesOperation() == null;
    }

    /**
     * Returns whether balancing must postpone replica moves because too many nodes are temporarily unreachable.
     * Unreachable nodes distort the mean load and the mean number of replicas.
     */
    boolean awaitsNodes() {
        return nodes.awaited * ABSENT_PART > nodes.activeCount;
    }

    /**
     * Returns whether optional replica moves must wait because disposable nodes are being replaced. A move would use up
     * the budget that a hand-over needs, or would take a replica away from the nodes that may have to stay.
     */
    boolean awaitsHandOvers() {
        return nodes.anyDeparting || !newcomers.isEmpty();
    }

    Plan toPlan() {
        Collection<Plan.NotDone> left = notDone.values();
        double most = 0;
        for (int n = 0; n < nodes.size; n++) {
            most = Math.max(most, nodes.active[n] ? nodes.load[n] : 0);
        }
        String summary = nodes.activeCount + " of " + nodes.size + " nodes active, " + shards.size + " shards, "
                + running.size() + " operations running, "
                + (loaded
                        ? "the most loaded node is expected at " + Descriptions.share(most / meanLoad)
                                + " times the mean"
                        : "no significant load");
        return new Plan(steps, List.copyOf(left), summary);
    }

    /** Returns whether no operation is running and none has been planned so far. */
    boolean isQuiet() {
        return running.isEmpty() && steps.isEmpty();
    }

    /**
     * Returns whether the node can take the additional load {@code cost} without exceeding the mean load of all nodes.
     * The planner applies this limit when it evens out the numbers of slots or replicas in a cluster with enough CPU
     * capacity. The limit avoids moves that would have to be undone later: if traffic grows and CPU becomes scarce, the
     * planner takes load off the nodes above the mean.
     */
    boolean bears(int node, double cost) {
        return nodes.load[node] + cost <= meanLoad;
    }

    /**
     * Returns whether both nodes' total loads stay close to the mean if a leadership moves from {@code from} to
     * {@code to}.
     *
     * <p>This check keeps a leadership from moving back and forth. A node's total load is its work as a leader plus its
     * work as a replica. A transfer that evens out only the leader work can make the total loads uneven, and the
     * planner would then immediately reverse the transfer.
     *
     * <p>This method rejects every leadership transfer from or to a node that has run out of CPU capacity, because a
     * transfer lowers such a node's throughput. Whether that cost is worth paying is decided by {@link SpreadRule},
     * which handles overloaded nodes.
     */
    boolean keepsTotalLoadBalanced(double leadCost, int from, int to) {
        PlanSettings.Balance balance = settings.balance();
        if (shortage.isSaturated(from) || shortage.isSaturated(to)) {
            return false;
        }
        double most = balance.stop() + (balance.start() - balance.stop()) / 3;
        return !loaded
                || (nodes.load[to] + leadCost <= Math.max(most * meanLoad, nodes.load[from] * (1 - 1e-9))
                        && nodes.load[from] - leadCost >= Math.min(meanLoad / most, nodes.load[to])
                        && nodes.leadLoad[to] + leadCost < nodes.leadLoad[from]);
    }

    // Queries about shards that the rules share.

    /**
     * Returns whether a planner rule may plan an operation on the shard. A shard is unavailable while another operation
     * on it is running or planned. A shard is also unavailable during the waiting period that follows a failed
     * operation.
     */
    boolean isFree(int shard) {
        return isFree(shard, settings.cooldowns().failureMillis());
    }

    /** Like {@link #isFree(int)}, with the given waiting period after a failed operation. */
    boolean isFree(int shard, long failureMillis) {
        return !shards.busy[shard] && hasPassed(shards.state(shard).stamps().failedMillis(), failureMillis);
    }

    /**
     * Like {@link #isFree(int)}, for restoring a shard's replicas. Among disposable nodes, most operations fail because
     * a node has just gone, so the waiting period is short. The usual period applies if a node has refused a replica.
     */
    boolean isFreeForRepair(int shard) {
        return (nodes.anyDisposable && !nodes.anyDoubtful) ? isFree(shard, HandOverRule.RETRY_MILLIS) : isFree(shard);
    }

    /**
     * Returns whether at least {@code millis} have passed since {@code stampMillis}. See {@link ShardStamps#hasPassed}
     * for timestamps in the future.
     */
    boolean hasPassed(long stampMillis, long millis) {
        return ShardStamps.hasPassed(stampMillis, now, millis);
    }

    /**
     * Returns whether the cooldown after the shard's last move or transfer has ended, so that balancing may move the
     * shard again.
     */
    boolean hasCooled(int shard) {
        return hasCooled(shard, settings.cooldowns().moveMillis());
    }

    /**
     * Returns whether the waiting period after the shard's last move has ended, so that the shard may move again to
     * spread load. Unlike {@link #hasCooled(int)}, this method uses a shorter waiting period for small shards.
     */
    boolean hasCooledForLoad(int shard) {
        return isSmall(shard) ? hasCooled(shard, settings.cooldowns().smallMoveMillis()) : hasCooled(shard);
    }

    /** Returns whether the shard is so small that moving one of its replicas is cheap. */
    boolean isSmall(int shard) {
        return shards.state(shard).sizeBytes() <= SMALL_BYTES;
    }

    private boolean hasCooled(int shard, long millis) {
        ShardStamps stamps = shards.state(shard).stamps();
        return hasPassed(stamps.movedMillis(), millis) && hasPassed(stamps.transferredMillis(), millis);
    }

    /**
     * Returns whether the shard has a leader and all its replicas are reachable voters or standby learners. Such a
     * shard can tolerate the temporary absence of a replica.
     */
    boolean isHealthy(int shard) {
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            int node = shards.node(shard, i);
            if (!(shards.replica(shard, i).voter() || votes.standsBy(node)) || !nodes.isUp(node)) {
                return false;
            }
        }
        return shards.leader[shard] != NodeTable.UNKNOWN;
    }

    /** Returns whether replica {@code i} can take the leadership, and would keep it. */
    boolean couldLead(int shard, int i) {
        return isReadyVoter(shard, i) && !nodes.isSlow(shards.node(shard, i));
    }

    /** Returns whether replica {@code i} is a voter that has caught up and is on an active node. */
    boolean isReadyVoter(int shard, int i) {
        int node = shards.node(shard, i);
        ReplicaState replica = shards.replica(shard, i);
        return node != NodeTable.UNKNOWN && nodes.active[node] && replica.voter() && replica.caughtUp();
    }

    int voters(int shard) {
        int count = 0;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            count += shards.replica(shard, i).voter() ? 1 : 0;
        }
        return count;
    }

    /** Returns the number of reachable voters. */
    int healthyVoters(int shard) {
        int count = 0;
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            count += shards.replica(shard, i).voter() && nodes.isUp(shards.node(shard, i)) ? 1 : 0;
        }
        return count;
    }

    boolean hasQuorum(int shard) {
        return healthyVoters(shard) >= majority(voters(shard));
    }

    /**
     * Returns whether a majority of the remaining voters is reachable after one voter is removed. The argument
     * {@code healthy} says whether the removed voter is reachable.
     */
    boolean keepsQuorum(int shard, boolean healthy) {
        return healthyVoters(shard) - (healthy ? 1 : 0) >= majority(voters(shard) - 1);
    }

    static int majority(int voters) {
        return voters / 2 + 1;
    }

    // The following methods update this pass's model of the cluster as if an operation had already completed.

    private void expect(Operation operation) {
        if (!(operation instanceof Operation.OfShard of)) {
            budgets.takeOperation();
            return;
        }
        int shard = shards.indexOf(of.shard());
        if (shard < 0) {
            budgets.takeOperation();
            return;
        }
        shards.busy[shard] = true;
        if (operation instanceof Operation.AddReplica add) {
            int node = nodes.indexOf(add.node());
            if (votes.standsBy(node) && shards.isOn(shard, node)) {
                budgets.takeOperation(); // The promotion copies no data.
            } else {
                fetch(shard, node);
            }
        } else if (operation instanceof Operation.AddLearner add) {
            fetch(shard, nodes.indexOf(add.node()));
        } else if (operation instanceof Operation.MoveReplica move) {
            int from = nodes.indexOf(move.from());
            int to = nodes.indexOf(move.to());
            fetch(shard, to);
            if (shards.leader[shard] == from) {
                lead(shard, from, to);
            }
            drop(shard, from);
        } else if (operation instanceof Operation.ReplaceDeadReplica replace) {
            fetch(shard, nodes.indexOf(replace.to()));
            drop(shard, nodes.indexOf(replace.dead()));
        } else {
            budgets.takeOperation();
            if (operation instanceof Operation.RemoveReplica remove) {
                drop(shard, nodes.indexOf(remove.node()));
            } else if (operation instanceof Operation.TransferLeader transfer) {
                transfersLeft--;
                if (shards.leader[shard] == nodes.indexOf(transfer.from())) {
                    lead(shard, shards.leader[shard], nodes.indexOf(transfer.to()));
                }
            } else if (operation instanceof Operation.SplitShard split) {
                expectChild(shard, split.childSlots(), split.childLeader());
            } else if (operation instanceof Operation.MergeShards merge) {
                int right = shards.indexOf(merge.right());
                if (right >= 0) {
                    shards.busy[right] = true;
                    memory.takeMerge(shard, right);
                }
            }
        }
    }

    private void fetch(int shard, int to) {
        long size = shards.state(shard).sizeBytes();
        budgets.takeMove(shards.leader[shard], to, size);
        if (to != NodeTable.UNKNOWN && !shards.isOn(shard, to)) {
            nodes.replicas[to]++;
            memory.takeReplica(shard, to);
            nodes.carry(to, shards.replicaCost[shard], shards.steadiness[shard]);
            if (nodes.freeBytes[to] != Long.MAX_VALUE) {
                nodes.freeBytes[to] -= size;
            }
        }
    }

    private void drop(int shard, int from) {
        if (from != NodeTable.UNKNOWN && shards.isOn(shard, from)) {
            nodes.replicas[from]--;
            nodes.carry(from, -shards.replicaCost[shard], shards.steadiness[shard]);
        }
    }

    private void lead(int shard, int from, int to) {
        lead(shards.leadCost[shard], shards.steadiness[shard], from, to);
        if (from != NodeTable.UNKNOWN) {
            nodes.leaders[from]--;
            nodes.slotsLed[from] -= shards.state(shard).slotCount();
        }
        if (to != NodeTable.UNKNOWN) {
            nodes.leaders[to]++;
            nodes.slotsLed[to] += shards.state(shard).slotCount();
        }
    }

    private void lead(double cost, double steadiness, int from, int to) {
        if (from != NodeTable.UNKNOWN) {
            nodes.lead(from, -cost, steadiness);
        }
        if (to != NodeTable.UNKNOWN) {
            nodes.lead(to, cost, steadiness);
        }
    }

    private void expectChild(int shard, List<SlotRange> slots, @Nullable String childLeader) {
        int to = childLeader == null ? shards.leader[shard] : nodes.indexOf(childLeader);
        SlotLoads loads = shards.load(shard).slots();
        double part = 0;
        if (loads.total() > 0) {
            for (SlotRange range : slots) {
                for (int slot = range.first(); slot <= range.last(); slot++) {
                    part += loads.of(slot);
                }
            }
            part /= loads.total();
        }
        lead(shards.leadCost[shard] * part, shards.steadiness[shard], shards.leader[shard], to);
        int count = slots.stream().mapToInt(SlotRange::size).sum();
        if (shards.leader[shard] != NodeTable.UNKNOWN) {
            nodes.slotsLed[shards.leader[shard]] -= count;
        }
        if (to != NodeTable.UNKNOWN) {
            nodes.leaders[to]++;
            nodes.slotsLed[to] += count;
        }
        for (int i = 0; i < shards.replicaCount(shard); i++) {
            if (shards.node(shard, i) != NodeTable.UNKNOWN) {
                nodes.replicas[shards.node(shard, i)]++;
            }
        }
    }
}
