package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.placement.GroupCatalogStore;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.EventSink;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver;
import io.elastickv.embedded.internal.placement.driver.PlacementRequest;
import io.elastickv.embedded.internal.placement.driver.RefusedException;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import java.util.Set;
import java.util.concurrent.ExecutorService;

/** Observes the placement driver of a {@link RealNode}, plants bugs in its parts, and hands it requests. */
final class DriverProbe implements EventSink {
    private static final long MAX_CLOCK_ERROR_MILLIS = 10 * 3_600_000L;

    /** The driver's thread, which the node creates when it starts. */
    ExecutorService thread;

    private final RealNode host;
    private final Simulation simulation;
    private final SteadyClock clock;
    private PlacementDriver driver;
    private RecordingObservations sight;
    private EventSink log;

    DriverProbe(RealNode host) {
        this.host = host;
        this.simulation = host.process.simulation;
        // A machine's clock is often wrong by hours when a process starts, and is corrected later.
        long errorMillis = host.random().nextInt(3) > 0
                ? 0
                : host.random().nextLong(-MAX_CLOCK_ERROR_MILLIS, MAX_CLOCK_ERROR_MILLIS);
        clock = new SteadyClock(() -> host.wallMillis() + errorMillis, host::nanoTime);
    }

    /** Returns the replacement for a part of the driver. Returns any other part unchanged. */
    Object adapt(Object part) {
        if (part instanceof SteadyClock) {
            return clock;
        } else if (part instanceof Actions actions) {
            return simulation.mutation.actions(
                    simulation.platform == null ? actions : simulation.platform.guard(actions));
        } else if (part instanceof GroupCatalogStore.Group group) {
            return mutated(group);
        } else if (part instanceof Observations observations) {
            sight = new RecordingObservations(observations) {
                @Override
                public int versionOf(Set<String> nodes) {
                    int supported = super.versionOf(nodes);
                    return simulation.services == null
                            ? supported
                            : Math.min(supported, simulation.services.versionOfCatalog());
                }
            };
            return simulation.mutation.observations(host, sight);
        } else if (part instanceof EventSink sink) {
            log = sink;
            return this;
        } else if (part instanceof PlacementDriver created) {
            driver = created;
        } else if (part instanceof UpgradeDelay delay && simulation.services != null) {
            // The run chooses the moment of the upgrade through versionOf.
            delay.need(ClusterVersion.CURRENT);
        }
        return part;
    }

    private GroupCatalogStore.Group mutated(GroupCatalogStore.Group real) {
        return new GroupCatalogStore.Group() {
            @Override
            public void write(Command command, long deadlineNanos, Completion<CommandResult> completion) {
                real.write(simulation.mutation.ofDriver(command), deadlineNanos, completion);
            }

            @Override
            public void read(Query query, long deadlineNanos, Completion<QueryResult> completion) {
                real.read(query, deadlineNanos, completion);
            }
        };
    }

    /** Returns whether the node considers itself the catalog's leader. */
    boolean drives() {
        return !thread.isShutdown() && NodeInspection.leadsCatalog(host.node);
    }

    /** Queues a request on the driver's thread. The node's own protocol cannot express every request. */
    void ask(PlacementRequest request) {
        thread.execute(() -> {
            simulation.requests++;
            try {
                driver.request(request, clock.getAsLong());
                simulation.catalogIs(driver.state());
            } catch (RefusedException | CatalogException e) {
                simulation.note(simulation.requests);
            }
        });
    }

    @Override
    public void began(CatalogOperation operation) {
        log.began(operation);
        simulation.note(operation.id());
        if (simulation.platform != null) {
            simulation.platform.checks.began(operation, driver.state(), sight);
        }
        if (simulation.services != null) {
            simulation.services.burst();
        }
    }

    @Override
    public void ended(PastOperation operation) {
        log.ended(operation);
        simulation.count(operation);
    }

    @Override
    public void decided(String what) {
        log.decided(what);
        simulation.note(what.hashCode());
    }
}
