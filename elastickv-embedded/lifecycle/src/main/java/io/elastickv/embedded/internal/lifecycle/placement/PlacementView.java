package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Kind;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogSettings;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.load.LoadInfos;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Implements the part of the public API that concerns the placement of shards. Queries read this node's copy of the
 * catalog (the cluster's metadata). Changes, plans and load reports are requested from the leader of the catalog's Raft
 * group. Methods that take a timeout block. Thread-safe.
 */
public final class PlacementView {

    private static final int MAX_REPLICAS = 7;
    private static final String NOT_RECEIVED = "the setting was changed, but the change has not reached this node yet";
    /**
     * How long a call that has timed out may wait for details to add to its error message. The call asks the placement
     * driver (which moves and splits shards) for its current plan, because the plan can explain the delay.
     */
    private static final Duration EXPLANATION = Duration.ofSeconds(1);

    private final AdminClient admin;
    private final Environment environment;
    private final Supplier<CatalogState> catalog;
    private final LongSupplier wallMillis;

    PlacementView(Environment environment, AdminClient admin, Supplier<CatalogState> catalog, LongSupplier wallMillis) {
        this.environment = environment;
        this.admin = admin;
        this.catalog = catalog;
        this.wallMillis = wallMillis;
    }

    private interface Found<T> {
        @Nullable
        T look(CatalogState state);
    }

    private long deadline(Duration timeout) {
        return environment.nanoTime() + Timeouts.nanos(timeout);
    }

    private Answer ask(Kind kind, long deadlineNanos, Object... arguments) {
        return admin.ask(kind, List.of(arguments).stream().map(String::valueOf).toList(), deadlineNanos);
    }

    /** Waits until {@code found} returns a result for this node's copy of the catalog. */
    private <T> T await(long deadlineNanos, Found<T> found, Supplier<String> missing) {
        while (true) {
            T seen = found.look(catalog.get());
            if (seen != null) {
                return seen;
            }
            if (environment.nanoTime() - deadlineNanos >= 0) {
                throw new UnavailableException("the request did not complete in time: " + missing.get());
            }
            if (!environment.pause(5)) {
                throw new UnavailableException("the waiting thread was interrupted: " + missing.get());
            }
        }
    }

    private void runOperation(Kind kind, Duration timeout, Object... arguments) {
        long deadlineNanos = deadline(timeout);
        long id = Long.parseLong(ask(kind, deadlineNanos, arguments).text());
        PastOperation ended = await(
                deadlineNanos,
                state -> state.past().stream()
                        .filter(past -> past.id() == id)
                        .findFirst()
                        .orElse(null),
                () -> operations().stream()
                        .filter(operation -> operation.id() == id)
                        .map(operation ->
                                "operation " + id + ", " + operation.what() + ", is still in phase " + operation.note())
                        .findFirst()
                        .orElse("operation " + id + " has not reached this node's copy of the catalog yet"));
        if (ended.outcome() != PastOperation.Outcome.DONE) {
            throw new UnavailableException("operation " + id + ", "
                    + ended.operation().description() + ", ended as " + ended.outcome() + ": " + ended.why());
        }
    }

    private LoadTable loadTable(Duration timeout) {
        return LoadTable.decode(ask(Kind.LOADS, deadline(timeout)).body().toByteArray(), wallMillis.getAsLong());
    }

    public ClusterLoads loads(Duration timeout) {
        LoadTable table = loadTable(timeout);
        long now = wallMillis.getAsLong();
        return LoadInfos.of(table, catalog.get(), now, Instant.ofEpochMilli(now));
    }

    public double[] slotLoads(Duration timeout) {
        return loadTable(timeout).slotLoads(wallMillis.getAsLong());
    }

    /** Returns the given nodes with their zone and lifecycle filled in from the catalog. */
    public List<NodeInfo> describe(List<NodeInfo> nodes) {
        CatalogState state = catalog.get();
        return nodes.stream().map(node -> describe(node, state)).toList();
    }

    static NodeInfo describe(NodeInfo node, CatalogState state) {
        CatalogNode known = state.nodes().get(node.name());
        // A node that has just joined can already be a member but still be missing from this node's copy of the catalog
        // (the cluster's metadata). The reason is that this node updates its member list slightly before that copy.
        // Report such a node as JOINING.
        boolean isNewMember = known == null && node.member() && state.revision() > 0;
        if (known == null && !isNewMember) {
            return node;
        }
        return new NodeInfo(
                node.name(),
                node.address(),
                node.member(),
                node.state(),
                node.attributes(),
                known == null ? node.zone() : known.zone(),
                known == null
                        ? NodeInfo.Lifecycle.JOINING
                        : NodeInfo.Lifecycle.valueOf(known.lifecycle().name()));
    }

    public List<OperationInfo> operations() {
        return OperationInfos.of(catalog.get());
    }

    public PlanInfo plan(Duration timeout) {
        return PlanMessages.decode(ask(Kind.PLAN, deadline(timeout)).body().toByteArray());
    }

    public Automation automation() {
        return Automation.valueOf(catalog.get().settings().automation().name());
    }

    public void setAutomation(Automation automation, Duration timeout) {
        change(Kind.AUTOMATION, automation.name(), timeout, settings -> automation() == automation);
    }

    public UpgradeStatus upgradeStatus(Peers peers, int ownVersion, Duration timeout) {
        // Wait until this node has received the current catalog (the cluster's metadata). Before that, a node that has
        // just started assumes cluster version 1, even if a later version is active.
        CatalogSettings settings = await(
                deadline(timeout),
                state -> state.revision() > 0
                                && peers.withoutCurrentStatus(state.revision()).stream()
                                        .noneMatch(peers::isUp)
                        ? state.settings()
                        : null,
                () -> "this node has not received the current catalog yet");
        return new UpgradeStatus(settings.version(), settings.upgradeHeld(), peers.versions(ownVersion));
    }

    public void holdUpgrade(boolean held, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        byte[] body = ask(Kind.HOLD_UPGRADE, deadlineNanos, held).body().toByteArray();
        // The revision includes a version that the request has activated. Leaders up to 0.3.0 send no revision.
        long revision = body.length == 0 ? 0 : ByteBuffer.wrap(body).getLong();
        await(
                deadlineNanos,
                state -> (state.revision() >= revision && state.settings().upgradeHeld() == held) ? true : null,
                () -> NOT_RECEIVED);
    }

    public int replicationFactor() {
        CatalogState state = catalog.get();
        return state.revision() == 0 ? 0 : state.settings().replicationFactor();
    }

    public void setReplicationFactor(int replicas, Duration timeout) {
        if (replicas < 1 || replicas > MAX_REPLICAS) {
            throw ApiMapping.invalid("replicas = " + replicas + ": must be within 1-" + MAX_REPLICAS);
        }
        change(Kind.REPLICATION, replicas, timeout, settings -> settings.replicationFactor() == replicas);
    }

    /** Changes a setting, and waits until the change has reached this node's copy of the catalog. */
    private void change(Kind setting, Object value, Duration timeout, Predicate<CatalogSettings> hasArrived) {
        long deadlineNanos = deadline(timeout);
        ask(setting, deadlineNanos, value);
        await(deadlineNanos, state -> hasArrived.test(state.settings()) ? true : null, () -> NOT_RECEIVED);
    }

    public void drain(String node, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        // Start the drain, which moves all replicas off the node. Then wait until the node has disappeared from the
        // local copy of the catalog (the cluster's metadata). A copy from before the node joined also lacks the node,
        // and would end the wait too early. So the copy must be at least at the revision that started the drain.
        long revision = ByteBuffer.wrap(
                        ask(Kind.DRAIN, deadlineNanos, node).body().toByteArray())
                .getLong();
        await(
                deadlineNanos,
                state -> (state.revision() >= revision && !state.nodes().containsKey(node)) ? true : null,
                () -> "node " + node
                        + " is still draining, and the drain continues in the background. Running operations: "
                        + catalog.get().running().values().stream()
                                .map(running -> running.operation().description())
                                .toList()
                        + postponedSteps());
    }

    /** Makes one attempt to start or to cancel a drain, and does not wait for the effect. */
    public void requestDrain(String node, boolean drain) {
        admin.attempt(new AdminProtocol.Request(drain ? Kind.DRAIN : Kind.STAY, List.of(node)), deadline(EXPLANATION));
    }

    public void cancelDrain(String node, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        ask(Kind.STAY, deadlineNanos, node);
        await(
                deadlineNanos,
                state -> {
                    CatalogNode known = state.nodes().get(node);
                    return (known != null && known.lifecycle() != NodeState.Lifecycle.DRAINING) ? true : null;
                },
                () -> "the drain of node " + node + " was canceled, but the change has not reached this node yet");
    }

    /**
     * Describes the actions that the placement driver has considered but not taken, with the reasons. Returns an empty
     * string if the driver does not respond within one second.
     */
    private String postponedSteps() {
        try {
            return plan(EXPLANATION).notDone().stream()
                    .map(not -> "; " + not.subject() + ": " + not.reason())
                    .collect(Collectors.joining());
        } catch (ElastickvException e) {
            return "";
        }
    }

    public int split(int shard, int firstSlot, Duration timeout) {
        runOperation(Kind.SPLIT, timeout, shard, firstSlot);
        return catalog.get().shards().values().stream()
                .filter(one -> one.slots().contains(firstSlot))
                .map(CatalogShard::id)
                .findFirst()
                .orElseThrow();
    }

    public void merge(int left, Duration timeout) {
        CatalogState known = catalog.get();
        CatalogShard shard = known.shards().get(left);
        // Find the shard that owns the next higher slots, and name both shards in the merge request. If the response is
        // lost, the retry then refers to the same two shards instead of starting a second merge.
        int right = shard == null
                ? CatalogOperation.NO_SHARD
                : known.shards().values().stream()
                        .filter(one -> one.slots().first() == shard.slots().last() + 1)
                        .mapToInt(CatalogShard::id)
                        .findFirst()
                        .orElse(CatalogOperation.NO_SHARD);
        runOperation(Kind.MERGE, timeout, left, right);
    }

    public void move(int shard, String from, String to, Duration timeout) {
        runOperation(Kind.MOVE, timeout, shard, from, to);
    }

    public void transfer(int shard, String to, Duration timeout) {
        runOperation(Kind.TRANSFER, timeout, shard, to);
    }
}
