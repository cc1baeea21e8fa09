package io.elastickv.embedded.internal.node.placement;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.placement.AdminProtocol.Kind;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogSettings;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.load.LoadInfos;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.placement.plan.NodeState;
import io.elastickv.embedded.internal.routing.Timeouts;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The placement as applications see and change it: what is known is read from this node's copy of the catalog, what is
 * asked for goes to the node that leads the catalog. Thread-safe; methods with a timeout block.
 */
public final class PlacementView {

    private static final int MAX_REPLICAS = 7;
    /** For how long a call that is over already may look for the reason. */
    private static final Duration EXPLANATION = Duration.ofSeconds(1);

    private final AdminClient admin;
    private final Supplier<CatalogState> catalog;
    private final LongSupplier wallMillis;

    PlacementView(AdminClient admin, Supplier<CatalogState> catalog, LongSupplier wallMillis) {
        this.admin = admin;
        this.catalog = catalog;
        this.wallMillis = wallMillis;
    }

    private interface Found<T> {
        @Nullable
        T look(CatalogState state);
    }

    private static long deadline(Duration timeout) {
        return System.nanoTime() + Timeouts.nanos(timeout);
    }

    private Answer ask(Kind kind, long deadlineNanos, Object... arguments) {
        return admin.ask(kind, List.of(arguments).stream().map(String::valueOf).toList(), deadlineNanos);
    }

    /** Waits until this node's copy of the catalog shows what {@code found} looks for. */
    private <T> T await(long deadlineNanos, Found<T> found, Supplier<String> missing) {
        while (true) {
            T seen = found.look(catalog.get());
            if (seen != null) {
                return seen;
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new UnavailableException("not complete in time: " + missing.get());
            }
            try {
                TimeUnit.MILLISECONDS.sleep(5);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new UnavailableException("the waiting thread was interrupted: " + missing.get());
            }
        }
    }

    private void awaitOperation(long id, long deadlineNanos) {
        PastOperation ended = await(
                deadlineNanos,
                state -> state.past().stream()
                        .filter(past -> past.id() == id)
                        .findFirst()
                        .orElse(null),
                () -> operations().stream()
                        .filter(operation -> operation.id() == id)
                        .map(operation -> "operation " + id + ", " + operation.what() + ", is at " + operation.note())
                        .findFirst()
                        .orElse("operation " + id + " is not known here yet"));
        if (ended.outcome() != PastOperation.Outcome.DONE) {
            throw new UnavailableException("operation " + id + ", "
                    + ended.operation().description() + ", is " + ended.outcome() + ": " + ended.why());
        }
    }

    private static long number(Answer answer) {
        return Long.parseLong(answer.text());
    }

    private LoadTable book(Duration timeout) {
        return LoadTable.decode(ask(Kind.LOADS, deadline(timeout)).body().toByteArray(), wallMillis.getAsLong());
    }

    public ClusterLoads loads(Duration timeout) {
        LoadTable book = book(timeout);
        long now = wallMillis.getAsLong();
        return LoadInfos.of(book, catalog.get(), now, Instant.ofEpochMilli(now));
    }

    public double[] slotLoads(Duration timeout) {
        return book(timeout).slotLoads(wallMillis.getAsLong());
    }

    /** With what the catalog says of them: zone and lifecycle. */
    public List<NodeInfo> describe(List<NodeInfo> nodes) {
        CatalogState state = catalog.get();
        return nodes.stream().map(node -> describe(node, state)).toList();
    }

    static NodeInfo describe(NodeInfo node, CatalogState state) {
        CatalogNode known = state.nodes().get(node.name());
        // Who the members are is heard of a moment before all else that the same revision says.
        boolean isNews = known == null && node.member() && state.revision() > 0;
        if (known == null && !isNews) {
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
        long deadlineNanos = deadline(timeout);
        ask(Kind.AUTOMATION, deadlineNanos, automation.name());
        await(deadlineNanos, state -> automation() == automation ? true : null, () -> "it is set, but not known here");
    }

    public UpgradeStatus upgradeStatus(Peers peers, int ownVersion, Duration timeout) {
        // A node that has just started takes the cluster for one of the first version.
        CatalogSettings settings = await(
                deadline(timeout),
                state -> state.revision() > 0
                                && peers.unheard(state.revision()).stream().noneMatch(peers::isUp)
                        ? state.settings()
                        : null,
                () -> "the catalog is not known here");
        return new UpgradeStatus(settings.version(), settings.upgradeHeld(), peers.versions(ownVersion));
    }

    public void holdUpgrade(boolean held, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        ask(Kind.HOLD_UPGRADE, deadlineNanos, held);
        await(
                deadlineNanos,
                state -> state.settings().upgradeHeld() == held ? true : null,
                () -> "it is set, but not known here");
    }

    public int replicationFactor() {
        CatalogState state = catalog.get();
        return state.revision() == 0 ? 0 : state.settings().replicationFactor();
    }

    public void setReplicationFactor(int replicas, Duration timeout) {
        if (replicas < 1 || replicas > MAX_REPLICAS) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "replicas = " + replicas + ": must be within 1-" + MAX_REPLICAS);
        }
        long deadlineNanos = deadline(timeout);
        ask(Kind.REPLICATION, deadlineNanos, replicas);
        await(
                deadlineNanos,
                state -> state.settings().replicationFactor() == replicas ? true : null,
                () -> "it is set, but not known here");
    }

    public void drain(String node, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        // What is known here may be older than the node.
        long revision = ByteBuffer.wrap(
                        ask(Kind.DRAIN, deadlineNanos, node).body().toByteArray())
                .getLong();
        await(
                deadlineNanos,
                state -> (state.revision() >= revision && !state.nodes().containsKey(node)) ? true : null,
                () -> "node " + node + " still drains, and will go on to; running: "
                        + catalog.get().running().values().stream()
                                .map(running -> running.operation().description())
                                .toList()
                        + whatWaits());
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
                () -> "node " + node + " stays, but that is not known here");
    }

    /** What the driver would do and does not; empty if it does not say so soon. */
    private String whatWaits() {
        try {
            return plan(EXPLANATION).notDone().stream()
                    .map(not -> "; " + not.subject() + ": " + not.reason())
                    .collect(Collectors.joining());
        } catch (ElastickvException e) {
            return "";
        }
    }

    public int split(int shard, int firstSlot, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        awaitOperation(number(ask(Kind.SPLIT, deadlineNanos, shard, firstSlot)), deadlineNanos);
        return catalog.get().shards().values().stream()
                .filter(one -> one.slots().contains(firstSlot))
                .map(CatalogShard::id)
                .findFirst()
                .orElseThrow();
    }

    public void merge(int left, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        CatalogState known = catalog.get();
        CatalogShard shard = known.shards().get(left);
        // Asked again, as the answer may be lost, it must mean the same one.
        int right = shard == null
                ? CatalogOperation.NO_SHARD
                : known.shards().values().stream()
                        .filter(one -> one.slots().first() == shard.slots().last() + 1)
                        .mapToInt(CatalogShard::id)
                        .findFirst()
                        .orElse(CatalogOperation.NO_SHARD);
        awaitOperation(number(ask(Kind.MERGE, deadlineNanos, left, right)), deadlineNanos);
    }

    public void move(int shard, String from, String to, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        awaitOperation(number(ask(Kind.MOVE, deadlineNanos, shard, from, to)), deadlineNanos);
    }

    public void transfer(int shard, String to, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        awaitOperation(number(ask(Kind.TRANSFER, deadlineNanos, shard, to)), deadlineNanos);
    }
}
