package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the decisions of {@link Scaling} on the node that leads the catalog. The runner requests new nodes from the
 * application, drains surplus nodes, and notifies the application when a drained node can be shut down.
 *
 * <p>Only the placement driver's thread uses this class. The application's callbacks run on a separate executor.
 */
public final class ScalingRunner {

    private static final Logger LOG = LoggerFactory.getLogger(ScalingRunner.class);

    /** Starts the drain of a node. */
    public interface Drains {

        /** Requests the drain, as described in {@link PlacementDriver#request}. */
        void drain(String node) throws RefusedException, CatalogException;
    }

    private final ScalingPolicy policy;
    private final NodeProvisioner provisioner;
    private final Executor callbacks;
    private final long graceMillis;
    private final Set<Long> notified = ConcurrentHashMap.newKeySet();
    private Scaling.Memory memory = Scaling.Memory.NONE;
    private volatile boolean waiting;
    private String reason = "";
    private CompletableFuture<@Nullable Void> last = CompletableFuture.completedFuture(null);

    /**
     * Creates a runner without any history of decisions.
     *
     * @param callbacks the executor on which the application is called
     * @param graceMillis the time after which an unreachable node is considered lost
     */
    public ScalingRunner(ScalingPolicy policy, NodeProvisioner provisioner, Executor callbacks, long graceMillis) {
        this.policy = policy;
        this.provisioner = provisioner;
        this.callbacks = callbacks;
        this.graceMillis = graceMillis;
    }

    /** Discards the history of decisions. Call this method when the node becomes the leader of the catalog. */
    public void forget() {
        memory = Scaling.Memory.NONE;
        waiting = false;
    }

    /**
     * Returns whether the runner is waiting for a time to pass, such as the cooldown after a request for nodes. Another
     * leader of the catalog would not know that time. May be called on any thread.
     */
    public boolean isWaiting() {
        return waiting;
    }

    /** Returns the reason for the latest action, or the reason why no action was taken. */
    public String reason() {
        return reason;
    }

    /**
     * Evaluates the policy and executes the decision. Call this method about once per second.
     *
     * @param lately tests whether an operation finished recently. This method notifies the application when a node has
     *     been removed from the cluster, but only if the removal is recent. Older removals were already reported by an
     *     earlier leader of the Raft group that stores the cluster's metadata.
     * @param opsPerSecond the load by node name, for the nodes that have reported it recently
     * @throws CatalogException if a node could not be marked as draining; a later call tries again
     */
    public void evaluate(
            CatalogState catalog,
            Predicate<PastOperation> lately,
            Map<String, ObservedNode> seen,
            Map<String, Double> opsPerSecond,
            Drains drains,
            long now)
            throws CatalogException {
        notifyReleases(catalog, lately);
        AutomationSwitches automation = catalog.settings().automation();
        if (automation == AutomationSwitches.OFF) {
            // Remember when nodes were last requested, and when a node last joined or left. If automatic scaling is
            // switched on again while requested nodes are still starting, these times prevent a second request for the
            // same nodes.
            memory = new Scaling.Memory(
                    Scaling.Memory.NOT, Scaling.Memory.NOT, memory.changedMillis(), memory.askedMillis());
            reason = "automation is OFF";
            return;
        }
        List<Scaling.Node> nodes = new ArrayList<>();
        for (CatalogNode node : catalog.nodes().values()) {
            ObservedNode observations = seen.get(node.name());
            if (observations != null
                    && !observations.up()
                    && now - observations.sinceMillis() >= observations.graceMillis(graceMillis)) {
                continue; // Do not count a lost node. It stays a member only until its replicas can be replaced.
            }
            Double ops = opsPerSecond.get(node.name());
            nodes.add(new Scaling.Node(
                    node.name(),
                    node.zone(),
                    node.lifecycle(),
                    observations != null && observations.up() && ops != null,
                    node.joinedMillis(),
                    ops == null ? 0 : ops));
        }
        Scaling.Decision decision = Scaling.evaluate(
                policy,
                nodes,
                catalog.settings().replicationFactor(),
                automation == AutomationSwitches.ALL,
                memory,
                now);
        memory = decision.memory();
        waiting = memory.isWaiting(policy, now);
        reason = decision.reason();
        if (decision.add() > 0) {
            LOG.info("requesting {} more nodes from the application: {}", decision.add(), reason);
            String why = reason;
            call("addNodes", () -> provisioner.addNodes(decision.add(), why), () -> {});
        }
        for (String node : decision.remove()) {
            try {
                LOG.info("draining node {} to scale the cluster in: {}", node, reason);
                drains.drain(node);
            } catch (RefusedException e) {
                reason = String.valueOf(e.getMessage());
                LOG.info("the drain of node {} was refused: {}", node, reason);
            }
        }
    }

    /**
     * Tells the application which drained nodes have been removed from the cluster. This method runs on the leader of
     * the Raft group that stores the cluster's metadata. The metadata records each removal. If a leader stops before it
     * has told the application, the next leader can therefore send the notification.
     */
    private void notifyReleases(CatalogState catalog, Predicate<PastOperation> lately) {
        for (PastOperation past : catalog.past()) {
            if (past.operation() instanceof Operation.ReleaseNode release
                    && past.outcome() == PastOperation.Outcome.DONE
                    && lately.test(past)
                    && !catalog.nodes().containsKey(release.node())
                    && notified.add(past.id())) {
                call("nodeReleased", () -> provisioner.nodeReleased(release.node()), () -> notified.remove(past.id()));
            }
        }
    }

    private void call(String what, Runnable callback, Runnable failed) {
        // Chaining runs the callbacks sequentially on any executor. The next callback runs even if this callback fails
        // or the executor rejects it.
        last = last.thenRunAsync(callback, callbacks).handle((done, failure) -> {
            if (failure != null) {
                LOG.error("the application's NodeProvisioner.{} callback failed; check the provisioner", what, failure);
                failed.run();
            }
            return null;
        });
    }
}
