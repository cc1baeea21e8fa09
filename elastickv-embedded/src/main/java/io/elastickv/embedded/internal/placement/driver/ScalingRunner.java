package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.Automation;
import io.elastickv.embedded.internal.placement.plan.Operation;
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
 * Carries out what {@link Scaling} decides, on the node that leads the catalog: asks the application for nodes, drains
 * those that are too many, and tells the application when they may go. Used by the driver's thread; the application is
 * called elsewhere.
 */
public final class ScalingRunner {

    private static final Logger LOG = LoggerFactory.getLogger(ScalingRunner.class);

    /** Drains a node. */
    public interface Drains {

        /** See {@link PlacementDriver#request}. */
        void drain(String node) throws RefusedException, CatalogException;
    }

    private final ScalingPolicy policy;
    private final NodeProvisioner provisioner;
    private final Executor callbacks;
    private final long graceMillis;
    private final Set<Long> told = ConcurrentHashMap.newKeySet();
    private Scaling.Memory memory = Scaling.Memory.NONE;
    private String reason = "";
    private CompletableFuture<@Nullable Void> last = CompletableFuture.completedFuture(null);

    /**
     * Decides nothing yet.
     *
     * @param callbacks where the application is called
     * @param graceMillis after how long of silence a node is not expected back
     */
    public ScalingRunner(ScalingPolicy policy, NodeProvisioner provisioner, Executor callbacks, long graceMillis) {
        this.policy = policy;
        this.provisioner = provisioner;
        this.callbacks = callbacks;
        this.graceMillis = graceMillis;
    }

    /** Forgets what was the case: for a node that begins to lead the catalog. */
    public void forget() {
        memory = Scaling.Memory.NONE;
    }

    /** Why nothing is done, or what was done and why. */
    public String reason() {
        return reason;
    }

    /**
     * Looks and acts; to be called about once a second.
     *
     * @param lately tells which operations have just ended; releases before were told by whoever led the catalog then
     * @param opsPerSecond of the nodes that told it a moment ago, by name
     * @throws CatalogException if a node could not be marked as draining; it is tried again
     */
    public void look(
            CatalogState catalog,
            Predicate<PastOperation> lately,
            Map<String, ObservedNode> seen,
            Map<String, Double> opsPerSecond,
            Drains drains,
            long now)
            throws CatalogException {
        tellReleases(catalog, lately);
        Automation automation = catalog.settings().automation();
        if (automation == Automation.OFF) {
            // What was asked for may still be on its way when it is switched on again.
            memory = new Scaling.Memory(
                    Scaling.Memory.NOT, Scaling.Memory.NOT, memory.changedMillis(), memory.askedMillis());
            reason = "automation is OFF";
            return;
        }
        List<Scaling.Node> nodes = new ArrayList<>();
        for (CatalogNode node : catalog.nodes().values()) {
            ObservedNode observations = seen.get(node.name());
            if (observations != null && !observations.up() && now - observations.sinceMillis() >= graceMillis) {
                continue; // still a member as long as nobody can take its replicas, which is what others are needed for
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
                policy, nodes, catalog.settings().replicationFactor(), automation == Automation.ALL, memory, now);
        memory = decision.memory();
        reason = decision.reason();
        if (decision.add() > 0) {
            LOG.info("the application is asked for {} more nodes: {}", decision.add(), reason);
            String why = reason;
            call("addNodes", () -> provisioner.addNodes(decision.add(), why), () -> {});
        }
        for (String node : decision.remove()) {
            try {
                LOG.info("node {} is drained: {}", node, reason);
                drains.drain(node);
            } catch (RefusedException e) {
                reason = String.valueOf(e.getMessage());
                LOG.info("node {} is not drained: {}", node, reason);
            }
        }
    }

    /** From the catalog, so that a release that its driver did not live to tell of is told by the next one. */
    private void tellReleases(CatalogState catalog, Predicate<PastOperation> lately) {
        for (PastOperation past : catalog.past()) {
            if (past.operation() instanceof Operation.ReleaseNode release
                    && past.outcome() == PastOperation.Outcome.DONE
                    && lately.test(past)
                    && !catalog.nodes().containsKey(release.node())
                    && told.add(past.id())) {
                call("nodeReleased", () -> provisioner.nodeReleased(release.node()), () -> told.remove(past.id()));
            }
        }
    }

    private void call(String what, Runnable callback, Runnable failed) {
        // One after the other, whatever the executor does; the next one also if this one fails, or is not taken.
        last = last.thenRunAsync(callback, callbacks).handle((done, failure) -> {
            if (failure != null) {
                LOG.error("the application's {} failed", what, failure);
                failed.run();
            }
            return null;
        });
    }
}
