package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogSettings;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.Planner;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntBinaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Executes the operations that the {@link Planner} proposes and that operators request. The driver runs on the node
 * that leads the catalog's group.
 *
 * <p>The driver works in iterations (see {@link #runIteration}). Each iteration executes the next step of every running
 * operation, records the results, runs the planner, and starts new operations.
 *
 * <p>Before the driver executes a step of an operation, it stores all data for the step in the catalog (the cluster's
 * replicated metadata). A driver on another node can therefore continue any operation.
 *
 * <p>Two drivers may be running at the same time, but they cannot overwrite each other's changes to the catalog (the
 * cluster's metadata). If both base a change on the same catalog revision, only one change succeeds. The driver whose
 * change failed reloads the catalog and continues from the stored state.
 *
 * <p>This class is not thread-safe, so one thread must run all iterations and requests. The methods block while they
 * wait for the catalog or for {@link Actions}.
 */
public final class PlacementDriver {

    /**
     * How many times more often than usual the planner runs just after an operation has spread load to other nodes, and
     * while disposable nodes are being replaced. The higher frequency lasts for one normal planning interval.
     */
    private static final int EAGER_PLANS = 5;

    private final CatalogStore store;
    private final Observations observations;
    private final Actions actions;
    private final EventSink events;
    private final Supplier<CatalogState> initial;
    private final DriverSettings settings;
    private final StepRunner stepRunner;
    private final MemoryWarnings warnings;

    private CatalogState state = CatalogState.EMPTY;
    private DriverPeriod period = new DriverPeriod(CatalogState.EMPTY, 0);
    private long ownRevision = -1;
    private long plannedMillis = Long.MIN_VALUE / 2;

    /** The last time at which there was a reason to plan more often than usual. */
    private long eagerMillis = Long.MIN_VALUE / 2;

    private volatile boolean stopIsFinal;

    private long orphanSearchMillis = Long.MIN_VALUE / 2;

    /**
     * Creates a driver that has not loaded the catalog yet.
     *
     * @param initial supplies the first revision for a cluster that has no catalog yet
     * @param executor runs the steps of different operations concurrently; a direct executor runs the steps
     *     sequentially
     */
    public PlacementDriver(
            Environment environment,
            CatalogStore store,
            Observations observations,
            Actions actions,
            EventSink events,
            Supplier<CatalogState> initial,
            DriverSettings settings,
            Executor executor) {
        this.store = store;
        this.observations = observations;
        this.actions = actions;
        this.events = events;
        this.initial = initial;
        this.settings = settings;
        this.stepRunner = new StepRunner(environment, executor);
        this.warnings = new MemoryWarnings(events);
    }

    /**
     * Makes the state in which all members are draining final: no new node may join, and no member may stay. The
     * members can then save their data without missing a write. Any thread may call this method.
     */
    public void refuseJoinsWhileAllDrain() {
        stopIsFinal = true;
    }

    /**
     * Discards the driver's in-memory state: its cached copy of the catalog (the cluster's metadata) and its notes
     * about running operations. Call this method when this node gains or loses the leadership of the catalog's Raft
     * group.
     */
    public void forget() {
        state = CatalogState.EMPTY;
        stepRunner.forget();
    }

    /**
     * Raises the cluster version in the catalog once all members support a later version. Call this method
     * periodically.
     *
     * @param now the current time, in milliseconds since 1970
     * @param permitted maps the active version and the version that all nodes support to the version to activate
     * @throws CatalogException if the catalog could not be read or changed
     */
    public void raiseVersion(long now, IntBinaryOperator permitted) throws CatalogException {
        int known = state.settings().version();
        // Reading the catalog in every pass would keep its group awake during the whole delay.
        if (known >= ClusterVersion.CURRENT
                || state.settings().upgradeHeld()
                || (known > ClusterVersion.FIRST && nextVersion(permitted) <= known)) {
            return;
        }
        load(now);
        CatalogSettings settings = state.settings();
        int next = nextVersion(permitted);
        if (next > settings.version() && !settings.upgradeHeld()) {
            commit(state.edit().put(settings.withVersion(next)).toDelta(now));
            // A change from version 1 is not reported, because that change normally sets the initial version of a new
            // cluster and is not an upgrade.
            if (settings.version() > ClusterVersion.FIRST) {
                events.decided(ClusterVersion.describe(next) + " is active");
            }
        }
    }

    private int nextVersion(IntBinaryOperator permitted) {
        return permitted.applyAsInt(
                state.settings().version(), observations.versionOf(state.nodes().keySet()));
    }

    /** Returns whether operations are running or are likely to start soon, so that iterations should be frequent. */
    public boolean isBusy(long now) {
        return now - eagerMillis <= settings.planMillis() || !state.running().isEmpty();
    }

    /** Returns whether {@link #runIteration} has work to do at this moment. */
    public boolean isDue(long now) {
        return state.revision() == 0
                || !state.running().isEmpty()
                || isPlanningDue(now)
                || state.nodes().values().stream().anyMatch(node -> node.lifecycle() == NodeState.Lifecycle.JOINING);
    }

    /**
     * Runs one iteration of the driver. Call this method a few times per second.
     *
     * @param clock supplies the current time, in milliseconds since 1970
     * @throws CatalogException if the catalog could not be read or changed; the next iteration reloads the catalog
     */
    public void runIteration(LongSupplier clock) throws CatalogException {
        load(clock.getAsLong());
        housekeep(clock.getAsLong());
        advance(clock);
        long now = clock.getAsLong();
        if (isPlanningDue(now)) {
            plannedMillis = now;
            if (begin(now)) {
                advance(clock);
            }
        }
    }

    /**
     * Returns whether it is time to run the planner. The planner runs more often just after an operation has spread
     * load to other nodes, because spreading load takes several operations in a row.
     */
    private boolean isPlanningDue(long now) {
        boolean continues = now - eagerMillis <= settings.planMillis();
        return now - plannedMillis >= settings.planMillis() / (continues ? EAGER_PLANS : 1);
    }

    /**
     * Executes a request, or starts the operation that executes it.
     *
     * @return the id of the operation that the request started or refers to, or 0 if the request involves no operation
     * @throws RefusedException if the request cannot be executed; the message gives the reason
     * @throws CatalogException if the catalog could not be read or changed; if the exception's kind is {@code UNKNOWN},
     *     the change may have been applied
     */
    public long request(PlacementRequest request, long now) throws RefusedException, CatalogException {
        return request(request, now, () -> true);
    }

    /**
     * Like {@link #request(PlacementRequest, long)}, but starts a drain only if this node still leads after reading the
     * catalog. A stopping leader that is cut off asks to drain the members that it misses, and its read can end after
     * they have continued without that leader.
     */
    public long request(PlacementRequest request, long now, BooleanSupplier leads)
            throws RefusedException, CatalogException {
        load(now);
        if (request instanceof PlacementRequest.Drain && !leads.getAsBoolean()) {
            throw new CatalogException(CatalogException.Kind.CONFLICT, "the catalog's leader has changed");
        }
        DriverContext context = newContext(now);
        CatalogEdit edit = state.edit();
        RequestHandler requests = new RequestHandler(context, edit, stopIsFinal);
        Changes changes = new Changes();
        long id = 0;
        switch (request) {
            case PlacementRequest.Join join -> requests.join(join);
            case PlacementRequest.Drain drain -> {
                requests.drain(drain);
                if (context.isDisposable(drain.node())) {
                    planAtOnce(now);
                }
            }
            case PlacementRequest.Stay stay -> requests.stay(stay);
            case PlacementRequest.SetReplicationFactor set -> requests.set(set);
            case PlacementRequest.SetAutomation set -> requests.set(set);
            case PlacementRequest.HoldUpgrade hold -> requests.set(hold);
            case PlacementRequest.Abandon abandon -> {
                id = abandon.operation();
                stepRunner.abandon(id, context, edit, changes);
            }
            default -> {
                id = requests.known(request);
                if (id == 0) {
                    Operation operation = requests.operation(request);
                    new OperationChecks(context).admitRequested(operation, observations);
                    id = begin(operation, "requested by an operator", CatalogOperation.OPERATOR, edit, changes, now);
                }
            }
        }
        changes.decided.addAll(requests.decisions());
        commit(edit, changes, now);
        return id;
    }

    /**
     * Returns the operations that the driver would start at this moment, without starting them.
     *
     * @throws CatalogException if the catalog could not be read
     */
    public DryRun plan(long now) throws CatalogException {
        load(now);
        DriverContext context = newContext(now);
        Views views = new Views(context, observations.sizes());
        OperationChecks checks = new OperationChecks(context);
        Plan self = admitted(planForSelf(views, now), checks);
        return new DryRun(admitted(Planner.plan(views.shards(), observations.loads(), now), checks), self);
    }

    private static Plan planForSelf(Views views, long now) {
        Plan plan = Planner.plan(views.self(), Loads.NONE, now);
        List<Plan.Step> steps = new ArrayList<>(plan.operations());
        // This plan covers only the Raft group for the cluster's metadata, so the planner was not shown the shards. A
        // draining node may look empty to the planner although it still holds replicas of shards. So drop every step
        // that would remove a node from the cluster.
        steps.removeIf(step -> step.operation() instanceof Operation.ReleaseNode);
        return new Plan(steps, plan.notDone(), plan.summary());
    }

    /**
     * Returns a copy of the plan without the operations that the driver would refuse to start. The copy lists those
     * operations in {@link Plan#notDone} instead. A plan can contain such operations because the driver checks more of
     * the cluster's state than the planner sees.
     */
    private static Plan admitted(Plan plan, OperationChecks checks) {
        List<Plan.Step> steps = new ArrayList<>();
        List<Plan.NotDone> notDone = new ArrayList<>(plan.notDone());
        for (Plan.Step step : plan.operations()) {
            try {
                checks.admit(step.operation());
                steps.add(step);
            } catch (RefusedException e) {
                notDone.add(new Plan.NotDone(
                        step.rule(), step.operation().description(), String.valueOf(e.getMessage()), false, 1));
            }
        }
        return new Plan(steps, notDone, plan.summary());
    }

    /** Returns the driver's copy of the catalog, or {@link CatalogState#EMPTY} if the catalog is not loaded. */
    public CatalogState state() {
        return state;
    }

    /**
     * Returns whether the operation finished recently. The result is true in two cases:
     *
     * <ul>
     *   <li>The operation finished under this placement driver, however long ago.
     *   <li>The operation finished under an earlier driver, less than ten minutes ago. The earlier driver's timestamps
     *       are first translated to this driver's clock, so it does not matter if the earlier clock was wrong.
     * </ul>
     */
    public boolean hasJustEnded(PastOperation operation, long now) {
        return period.hasJustEnded(operation, now);
    }

    /** The events to report once the catalog change is durable. */
    static final class Changes {
        final List<CatalogOperation> begun = new ArrayList<>();
        final List<PastOperation> ended = new ArrayList<>();
        final List<String> decided = new ArrayList<>();
    }

    private DriverContext newContext(long now) {
        return new DriverContext(state, observations.members(), observations.nodes(), actions, settings, period, now);
    }

    private void load(long now) throws CatalogException {
        try {
            CatalogState known = state;
            state = store.load(known);
            if (state != known) {
                stepRunner.forget();
            }
        } catch (CatalogException e) {
            forget();
            throw e;
        }
        if (state.revision() != ownRevision) {
            // Another driver wrote this revision, so its timestamps come from a different clock.
            period = new DriverPeriod(state, now);
            ownRevision = state.revision();
        }
        if (state.revision() == 0) {
            commit(initial.get().since(CatalogState.EMPTY));
        }
    }

    /** Commits the edit unless it is empty, and then reports the events. */
    private void commit(CatalogEdit edit, Changes changes, long now) throws CatalogException {
        if (!edit.isEmpty()) {
            commit(edit.toDelta(now));
        }
        changes.begun.forEach(events::began);
        changes.ended.forEach(events::ended);
        changes.decided.forEach(events::decided);
    }

    private void commit(CatalogDelta delta) throws CatalogException {
        boolean committed = false;
        try {
            state = store.commit(state, delta);
            ownRevision = state.revision();
            committed = true;
        } finally {
            if (!committed) {
                forget();
            }
        }
    }

    /**
     * Advances the running placement operations in a loop. Each pass of the loop executes one step of every operation,
     * and then commits the results to the catalog (the cluster's metadata). A step's result counts only once it is
     * committed. The loop ends after the configured number of passes, or as soon as a pass leaves the catalog
     * unchanged.
     */
    private void advance(LongSupplier clock) throws CatalogException {
        for (int i = 0; i < settings.passes() && !state.running().isEmpty(); i++) {
            long now = clock.getAsLong();
            if (i > 0) {
                // Reload between passes, so that this driver notices quickly if another driver has taken over the
                // catalog.
                load(now);
            }
            Changes changes = new Changes();
            DriverContext context = newContext(now);
            CatalogEdit edit = stepRunner.pass(context, clock, changes);
            if (edit.isEmpty()) {
                return;
            }
            commit(edit, changes, clock.getAsLong());
            if (changes.ended.stream().anyMatch(past -> Rule.spreadsLoad(past.by()))) {
                eagerMillis = clock.getAsLong();
            }
            if (changes.ended.stream().anyMatch(past -> concernsDisposableNodes(past, context))) {
                planAtOnce(clock.getAsLong());
            }
        }
    }

    private static boolean concernsDisposableNodes(PastOperation past, DriverContext context) {
        return past.by().equals(Rule.HAND_OVER.name())
                || past.operation() instanceof Operation.AddLearner
                || (past.by().equals(Rule.REPLICATION.name())
                        && past.operation() instanceof Operation.AddReplica add
                        && context.isDisposable(add.node()));
    }

    /** Makes planning due now, and more frequent for one planning interval. */
    private void planAtOnce(long now) {
        plannedMillis = Long.MIN_VALUE / 2;
        eagerMillis = now;
    }

    private boolean begin(long now) throws CatalogException {
        DriverContext context = newContext(now);
        if (state.nodes().keySet().stream().anyMatch(context::isFading)) {
            eagerMillis = now;
        }
        Views views = new Views(context, observations.sizes());
        List<Plan.Step> steps = new ArrayList<>(planForSelf(views, now).operations());
        Plan plan = Planner.plan(views.shards(), observations.loads(), now);
        warnings.review(plan, now);
        steps.addAll(plan.operations());
        CatalogEdit edit = state.edit();
        Changes changes = new Changes();
        OperationChecks checks = new OperationChecks(context);
        for (Plan.Step step : steps) {
            try {
                checks.admit(step.operation());
                begin(step.operation(), step.reason(), step.rule().name(), edit, changes, now);
            } catch (RefusedException e) {
                // The planner sees only part of the state that the driver checks, so the driver may refuse a proposed
                // operation. If the operation is still needed, the planner proposes it again later.
                stepRunner.refused(step.operation(), e);
            }
        }
        commit(edit, changes, now);
        return !changes.begun.isEmpty();
    }

    private long begin(Operation operation, String reason, String by, CatalogEdit edit, Changes changes, long now) {
        CatalogOperation.At at = Steps.begin(operation, edit, now);
        CatalogOperation begun = new CatalogOperation(edit.takeOperation(), operation, reason, by, now, at);
        edit.put(begun);
        changes.begun.add(begun);
        stepRunner.isNew(begun, now);
        return begun.id();
    }

    /**
     * Updates the catalog from the observed state of the nodes, and cleans up Raft groups that exist on the nodes but
     * are not in the catalog.
     */
    private void housekeep(long now) throws CatalogException {
        DriverContext context = newContext(now);
        CatalogEdit edit = state.edit();
        Changes changes = new Changes();
        Map<String, NodeState> gone = new TreeMap<>();
        Views views = new Views(context, Map.of());
        for (NodeState node : views.nodes()) {
            CatalogNode known = state.nodes().get(node.name());
            ObservedNode seen = context.nodes().get(node.name());
            if (known != null && seen != null && seen.up()) {
                updateNode(known, seen, edit, changes, now);
                if (seen.isDisposable() && known.lifecycle() == NodeState.Lifecycle.JOINING) {
                    planAtOnce(now);
                }
            } else if (views.isLost(node)) {
                gone.put(node.name(), node);
            }
        }
        int staying = state.nodes().size() - gone.size();
        if (state.settings().automation() == AutomationSwitches.OFF) {
            gone.values().removeIf(node -> !node.isDisposable());
        }
        if (staying > 0) {
            gone.keySet().forEach(node -> removeLostNode(node, context, edit, changes));
        }
        if (now - orphanSearchMillis >= settings.orphanSearchMillis()) {
            orphanSearchMillis = now;
            HistoryExpiry.apply(context, edit);
            OrphanGroups.deleteMergedReplicas(context, edit);
            for (Map.Entry<Integer, ReplicaSet> orphan :
                    OrphanGroups.find(context).entrySet()) {
                String decided = OrphanGroups.settle(orphan.getKey(), orphan.getValue(), context);
                if (decided != null) {
                    changes.decided.add(decided);
                    break;
                }
            }
        }
        commit(edit, changes, now);
    }

    private void updateNode(CatalogNode known, ObservedNode seen, CatalogEdit edit, Changes changes, long now) {
        CatalogNode next = seen.isDisposable() ? period.restampNewcomer(known, now) : known;
        if (known.lifecycle() == NodeState.Lifecycle.JOINING) {
            next = next.with(NodeState.Lifecycle.ACTIVE, now);
            changes.decided.add("node " + known.name() + " has joined");
        }
        if (!seen.zone().equals(known.zone())) {
            next = next.withZone(seen.zone());
            changes.decided.add("node " + known.name() + " is in zone '" + seen.zone() + "'");
        }
        ObservedNode.Address moved = seen.moved();
        if (moved != null && (!moved.host().equals(known.host()) || moved.port() != known.port())) {
            next = next.at(moved.host(), moved.port());
            changes.decided.add(
                    "node " + known.name() + " has moved to " + next.toMember().address());
        }
        if (!next.equals(known)) {
            edit.put(next);
        }
    }

    /** Removes a lost node from the cluster once the node has no replicas and no operation involves it. */
    private void removeLostNode(String node, DriverContext context, CatalogEdit edit, Changes changes) {
        boolean concerned = state.running().values().stream()
                .anyMatch(operation -> operation.operation().concerns(node));
        if (!concerned && context.whyNotEmpty(node) == null) {
            context.remove(node, edit);
            changes.decided.add(
                    "node " + node + " was removed from the cluster because it is lost and has no replicas left");
        }
    }
}
