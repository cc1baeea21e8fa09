package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.driver.EventSink;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver;
import io.elastickv.embedded.internal.placement.driver.PlacementRequest;
import io.elastickv.embedded.internal.placement.driver.RefusedException;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Runs the placement driver, which plans splits, merges and moves of shards. As in a real node, the driver runs only
 * while this process is the Raft leader of the catalog (the stored cluster layout).
 */
final class Placement implements EventSink {

    /** Aborts the planning pass of a driver whose process has died. The driver must not catch this error. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;

        Killed() {
            super("killed", null, false, false);
        }
    }

    private static final long ROUND_NANOS = 250 * MILLI;
    private static final long BUSY_ROUND_NANOS = 50 * MILLI;

    private final ElasticHost host;
    private final SimProcess process;
    private final SplittableRandom random;
    private final RecordingObservations sight;
    private final PlacementDriver driver;
    private final ArrayDeque<PlacementRequest> requests = new ArrayDeque<>();
    private boolean inRound;
    private boolean ended;
    private boolean drives;

    Placement(ElasticHost host, SplittableRandom random) {
        this.host = host;
        this.process = host.process;
        this.random = random;
        Simulation simulation = process.simulation;
        sight = new RecordingObservations(host.stack.sight());
        driver = new PlacementDriver(
                Environment.SYSTEM,
                host.stack.store(),
                simulation.mutation.observations(host, sight),
                host.stack.actions(),
                this,
                () -> CatalogState.initial(simulation.layout()),
                simulation.scenario.driverSettings,
                Runnable::run);
    }

    void start() {
        boolean hurries = process.simulation.scenario.isDisposable() && driver.isBusy(host.wallMillis());
        long roundNanos = hurries ? BUSY_ROUND_NANOS : ROUND_NANOS;
        process.after(roundNanos / 2 + random.nextLong(roundNanos), () -> {
            boolean leads = host.stack.drives();
            if (leads != drives && !inRound) {
                drives = leads;
                driver.forget();
            }
            start();
            if (leads && !inRound) {
                inRound = true;
                try {
                    round();
                } catch (Killed e) {
                    process.simulation.note(0);
                } finally {
                    inRound = false;
                }
            }
        });
    }

    /** Queues a request for the next planning pass. The request is lost if this driver never runs another pass. */
    void ask(PlacementRequest request) {
        requests.add(request);
    }

    private void round() {
        try {
            driver.raiseVersion(host.wallMillis());
            driver.runIteration(host::wallMillis);
            publish();
            PlacementRequest request;
            while ((request = requests.poll()) != null) {
                process.simulation.requests++;
                try {
                    driver.request(request, host.wallMillis());
                } catch (RefusedException e) {
                    process.simulation.note(request.hashCode());
                }
                publish();
            }
        } catch (CatalogException e) {
            process.simulation.note(e.kind().name().hashCode());
        } catch (RuntimeException e) {
            process.simulation.oracle.violated("no failure of the driver", host.name() + ": " + e);
            process.simulation.trace = e;
        }
    }

    private void publish() {
        host.stack.adopt(driver.state());
        process.simulation.catalogIs(driver.state());
    }

    // ---- waiting

    /**
     * Runs the simulation until the future completes or times out.
     *
     * <p>This method may return well after the future has completed or timed out. While waiting, the method runs the
     * simulation's events on the calling thread, and cannot return in the middle of an event. One event can last long,
     * for example if another node plans shard splits and moves in it. To the caller, the delay looks as if its own
     * thread were slow.
     */
    <T> T get(CompletableFuture<T> future, long nanos)
            throws ExecutionException, InterruptedException, TimeoutException {
        boolean[] due = {false};
        process.after(1, process::wakeUp);
        process.after(nanos, () -> due[0] = true);
        while (!future.isDone() && !due[0] && !ended) {
            if (!process.simulation.runNextEvent()) {
                throw new Killed();
            }
        }
        if (ended) {
            throw new Killed();
        }
        if (!future.isDone()) {
            throw new TimeoutException();
        }
        return future.get();
    }

    /** Records that the process has ended. */
    void end() {
        ended = true;
    }

    // ---- EventSink

    @Override
    public void began(CatalogOperation operation) {
        process.simulation.note(operation.id());
        Platform platform = process.simulation.platform;
        if (platform != null) {
            platform.checks.began(operation, driver.state(), sight);
        }
        ServiceRun services = process.simulation.services;
        if (services != null) {
            services.burst();
        }
    }

    @Override
    public void ended(PastOperation operation) {
        process.simulation.count(operation);
    }

    @Override
    public void decided(String what) {
        process.simulation.note(what.hashCode());
    }
}
