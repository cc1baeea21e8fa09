package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.Bytes;
import io.elastickv.api.PlanInfo;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.membership.CatalogMirror;
import io.elastickv.embedded.internal.lifecycle.membership.InitialVersion;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.driver.DryRun;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.ObservedNode;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver;
import io.elastickv.embedded.internal.placement.driver.PlacementRequest;
import io.elastickv.embedded.internal.placement.driver.RefusedException;
import io.elastickv.embedded.internal.placement.driver.ScalingRunner;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the placement driver, which splits, merges and moves shards. The driver runs only while this node leads the
 * catalog (the Raft group for cluster metadata). This class also handles administrative requests, on the same dedicated
 * thread as the driver. Thread-safe.
 */
final class DriverHost implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DriverHost.class);
    private static final long PASS_MILLIS = 200;

    /**
     * The pause between two runs of the placement driver's loop while operations are in progress. The pause is short,
     * because moving one replica has to wait for the next run about five times.
     */
    private static final long BUSY_PASS_MILLIS = 50;

    /** How often a paused driver checks whether the cluster is still idle. */
    private static final long PAUSED_PASS_MILLIS = 1_000;

    /** The pause between attempts to commit the version of a new cluster, for which the founders are waiting. */
    private static final long FOUNDING_PASS_MILLIS = 10;

    private static final long SCALING_MILLIS = 1_000;
    private static final long LATE_NANOS = 3_000_000_000L;

    private final String self;
    private final Environment environment;
    private final boolean drives;
    private final Map<Integer, ShardHost> hosts;
    private final Router router;
    private final PlacementDriver driver;
    private final CatalogMirror mirror;
    private final CatalogUpgrade upgrade;
    private final Reports reports;
    private final Runnable notifyPeers;
    private final SteadyClock clock;
    private final ScheduledExecutorService thread;
    private final @Nullable ScalingRunner scaling;
    private final Observations observations;
    private final PlanningPause pause = new PlanningPause();
    private boolean leading;
    private boolean paused;
    private long scaledMillis;

    /**
     * Creates the host. The driver does not run before {@link #start} is called.
     *
     * @param clock supplies the time in milliseconds since the epoch
     * @param observations the driver's view of the cluster
     * @param scaling decides when to add or drain nodes, or null if autoscaling is not configured
     * @param notifyPeers notifies the other nodes of a new catalog revision
     */
    DriverHost(
            NodeContext context,
            SteadyClock clock,
            PlacementDriver driver,
            Observations observations,
            @Nullable ScalingRunner scaling,
            CatalogMirror mirror,
            CatalogUpgrade upgrade,
            Reports reports,
            Runnable notifyPeers) {
        this.environment = context.config().environment();
        NodeConfig config = context.config();
        this.self = config.name();
        this.drives = config.placement().driving().on();
        this.clock = clock;
        this.hosts = context.hosts();
        this.router = context.router();
        this.driver = driver;
        this.observations = observations;
        this.scaling = scaling;
        this.mirror = mirror;
        this.upgrade = upgrade;
        this.reports = reports;
        this.thread = context.threads().placement();
        this.notifyPeers = notifyPeers;
        context.channel().rpc().register(RpcMethods.ADMIN, (from, payload, responder) -> {
            CompletableFuture<Void> _ = answer(AdminProtocol.Request.decode(payload))
                    .thenAccept(answer -> responder.reply(AdminProtocol.encode(answer)));
        });
    }

    /** Starts the periodic planning passes. Call it only once. */
    void start() {
        scheduleAfter(PASS_MILLIS, this::runAndReschedule);
    }

    /** Runs frequent passes that only raise the cluster version, for as long as the given version is pending. */
    void activate(InitialVersion version) {
        scheduleAfter(FOUNDING_PASS_MILLIS, () -> {
            if (version.isPending()) {
                runPass(false);
                activate(version);
            }
        });
    }

    private void scheduleAfter(long millis, Runnable task) {
        try {
            var _ = thread.schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("node {}: the placement driver stops because the node is closing", self, e);
        }
    }

    private void runAndReschedule() {
        try {
            runPass(drives);
        } finally {
            scheduleAfter(nextPassMillis(), this::runAndReschedule);
        }
    }

    private long nextPassMillis() {
        if (!drives || !leading) {
            return PASS_MILLIS;
        }
        // During an upgrade, a call may be waiting for the next pass to raise the version.
        boolean rests = paused && !upgrade.isPending();
        return driver.isBusy(clock.getAsLong()) ? BUSY_PASS_MILLIS : rests ? PAUSED_PASS_MILLIS : PASS_MILLIS;
    }

    /** Returns the planner's input, or null unless the cluster is healthy and has no load. */
    private PlanningPause.@Nullable Situation idleSituation() {
        CatalogState state = driver.state();
        ShardHost catalog = hosts.get(Catalog.GROUP);
        if (catalog == null
                || scaling != null
                || state.revision() == 0
                || !state.running().isEmpty()
                || !reports.areIdle()) {
            return null;
        }
        List<Long> upSinceMillis = new ArrayList<>();
        Map<String, ObservedNode> nodes = observations.nodes();
        for (CatalogNode node : state.nodes().values()) {
            ObservedNode seen = nodes.get(node.name());
            if (node.lifecycle() != NodeState.Lifecycle.ACTIVE || seen == null || !seen.up() || seen.freeBytes() == 0) {
                return null;
            }
            upSinceMillis.add(seen.sinceMillis());
        }
        return new PlanningPause.Situation(
                catalog.group().status().appliedIndex(), upSinceMillis, observations.members());
    }

    private boolean leads() {
        ShardHost host = hosts.get(Catalog.GROUP);
        boolean leads = host != null && host.isLeader();
        if (leads != leading) {
            leading = leads;
            driver.forget();
            reports.forget();
            if (scaling != null) {
                scaling.forget();
            }
            if (leads) {
                LOG.debug("node {} leads the catalog and now runs the placement driver", self);
            }
        }
        return leads;
    }

    /** The route names a new leader even if the local replica hears nothing from that leader. */
    private boolean isKnownAsLeader() {
        ShardRoute route = router.route(Catalog.GROUP);
        return route != null && self.equals(route.leader());
    }

    private void runPass(boolean plans) {
        try {
            upgrade.poll();
            if (!leads()) {
                return;
            }
            driver.raiseVersion(clock.getAsLong(), upgrade.delay::permitted);
            publish();
            boolean due = plans && driver.isDue(clock.getAsLong());
            paused = due && pause.skips(idleSituation(), clock.getAsLong());
            if (due && !paused) {
                driver.runIteration(clock);
                publish();
                scale();
            }
        } catch (CatalogException e) {
            LOG.debug("node {}: a planning pass of the placement driver did not finish: {}", self, e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "node {}: a planning pass failed; the placement driver reloads the catalog and tries again",
                    self,
                    e);
            driver.forget();
        }
    }

    /** Returns whether the driver can move to another node without disturbing the scaling. Thread-safe. */
    boolean mayMove() {
        return scaling == null || !scaling.isWaiting();
    }

    /** Requests new nodes or drains existing nodes if the scaling policy calls for it. */
    private void scale() throws CatalogException {
        long now = clock.getAsLong();
        if (scaling == null || now - scaledMillis < SCALING_MILLIS) {
            return;
        }
        scaledMillis = now;
        scaling.evaluate(
                driver.state(),
                past -> driver.hasJustEnded(past, now),
                observations.nodes(),
                reports.opsPerSecond(),
                node -> driver.request(new PlacementRequest.Drain(node), now),
                now);
        publish();
    }

    /**
     * Publishes the placement driver's copy of the catalog (the cluster's metadata) to this node and its peers. The
     * copy contains only committed changes. Whenever the driver cannot tell whether a change was committed, the driver
     * discards its copy.
     */
    private void publish() {
        CatalogState state = driver.state();
        if (state.revision() > 0 && mirror.adopt(state)) {
            notifyPeers.run();
        }
    }

    /** Handles a request asynchronously on the driver's thread. */
    CompletableFuture<Answer> answer(AdminProtocol.Request request) {
        CompletableFuture<Answer> future = new CompletableFuture<>();
        long lateNanos = environment.nanoTime() + LATE_NANOS;
        try {
            thread.execute(() -> {
                if (environment.nanoTime() - lateNanos > 0) {
                    future.complete(Answer.later("the placement driver is busy"));
                    return;
                }
                future.complete(carryOut(request));
            });
        } catch (RejectedExecutionException e) {
            future.complete(Answer.noLeader("the node is closing"));
        }
        return future;
    }

    private Answer carryOut(AdminProtocol.Request request) {
        try {
            if (!leads()) {
                return Answer.noLeader("");
            }
            return switch (request.kind()) {
                case LOADS -> new Answer(State.DONE, "", Bytes.copyOf(reports.encode()));
                case PLAN -> new Answer(State.DONE, "", Bytes.copyOf(PlanMessages.encode(plan())));
                default -> decide(request);
            };
        } catch (RefusedException e) {
            return new Answer(e.isTemporary() ? State.LATER : State.REFUSED, String.valueOf(e.getMessage()));
        } catch (IllegalArgumentException e) {
            return Answer.refused(String.valueOf(e.getMessage()));
        } catch (CatalogException e) {
            return Answer.later(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("node {}: {} failed", self, request, e);
            driver.forget();
            return Answer.later(String.valueOf(e));
        }
    }

    private Answer decide(AdminProtocol.Request request) throws RefusedException, CatalogException {
        PlacementRequest decoded = decode(request);
        long operation = driver.request(decoded, clock.getAsLong(), this::isKnownAsLeader);
        if (decoded instanceof PlacementRequest.HoldUpgrade hold && !hold.held()) {
            upgrade.delay.need(ClusterVersion.CURRENT);
            driver.raiseVersion(clock.getAsLong(), upgrade.delay::permitted);
        }
        if (paused) {
            scheduleAfter(0, () -> runPass(drives));
        }
        publish();
        byte[] body = switch (request.kind()) {
            case JOIN -> driver.state().since(CatalogState.EMPTY).encode();
            case DRAIN, HOLD_UPGRADE ->
                ByteWriter.encode(out -> out.putLong(driver.state().revision()));
            default -> new byte[0];
        };
        return new Answer(State.DONE, Long.toString(operation), Bytes.copyOf(body));
    }

    private static PlacementRequest decode(AdminProtocol.Request request) {
        List<String> given = request.arguments();
        return switch (request.kind()) {
            case JOIN -> {
                PeerAddress address = PeerAddress.parse(given.get(2));
                // Nodes of release 0.0.1 do not send their version.
                int version = given.size() > 4 ? number(given.get(4)) : ClusterVersion.FIRST;
                yield new PlacementRequest.Join(
                        given.get(0),
                        address.host(),
                        address.port(),
                        given.get(1),
                        given.get(3),
                        version,
                        given.size() > 5 && Boolean.parseBoolean(given.get(5)));
            }
            case DRAIN -> new PlacementRequest.Drain(given.get(0));
            case HOLD_UPGRADE -> new PlacementRequest.HoldUpgrade(Boolean.parseBoolean(given.get(0)));
            case STAY -> new PlacementRequest.Stay(given.get(0));
            case REPLICATION -> new PlacementRequest.SetReplicationFactor(number(given.get(0)));
            case AUTOMATION -> new PlacementRequest.SetAutomation(AutomationSwitches.valueOf(given.get(0)));
            case SPLIT -> new PlacementRequest.Split(number(given.get(0)), number(given.get(1)));
            case MERGE -> new PlacementRequest.Merge(number(given.get(0)), number(given.get(1)));
            case MOVE -> new PlacementRequest.Move(number(given.get(0)), given.get(1), given.get(2));
            case TRANSFER -> new PlacementRequest.Transfer(number(given.get(0)), given.get(1));
            case PLAN, LOADS -> throw new IllegalArgumentException(request.kind() + " is a read-only request");
        };
    }

    private static int number(String text) {
        return Integer.parseInt(text);
    }

    private PlanInfo plan() throws CatalogException {
        DryRun run = driver.plan(clock.getAsLong());
        List<Plan.Step> steps = new ArrayList<>(run.catalog().operations());
        steps.addAll(run.shards().operations());
        // Report the actions that the planner considered but skipped. For shards, report all of them. For the Raft
        // group that stores the cluster's metadata (the catalog), report only skipped repairs. These explain why the
        // catalog lacks a replica, or why a node cannot leave the cluster yet.
        Stream<Plan.NotDone> notDone = Stream.concat(
                run.catalog().notDone().stream().filter(not -> not.rule().isRepair()), run.shards().notDone().stream());
        return new PlanInfo(
                steps.stream().map(OperationInfos::of).toList(),
                notDone.map(not -> new PlanInfo.NotDone(
                                not.rule().name(),
                                not.subject().equals("shard " + Catalog.GROUP) ? "the catalog" : not.subject(),
                                not.reason(),
                                not.count()))
                        .toList(),
                run.shards().summary(),
                io.elastickv.api.Automation.valueOf(
                        driver.state().settings().automation().name()));
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (!Uninterruptibly.awaitEnd(thread, 2)) {
            LOG.warn("node {}: the placement driver did not stop within 2 seconds; the node continues closing", self);
        }
    }
}
