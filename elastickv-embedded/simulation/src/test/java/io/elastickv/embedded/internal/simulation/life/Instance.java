package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.SimulatedBuilder;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import io.elastickv.embedded.internal.simulation.process.SimulatedProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One process of the simulated application, which starts a node through the public builder. */
final class Instance extends SimulatedProcess {
    final Life life;
    final int machine;

    /** Null until the builder has returned. */
    @Nullable
    ElastickvNode node;

    SimulatedDatabase.Fault databaseFault = SimulatedDatabase.Fault.NONE;

    /** The time at which the last faulty call to the meeting place ends. */
    long impairedUntilNanos = Long.MIN_VALUE / 2;

    boolean stopping;

    /** Why the last readiness probe has failed, or null. */
    @Nullable
    String unreadiness = "the node has not started";

    /** Why the node did not start or has stopped serving, or null. */
    @Nullable
    String failure;

    /** Whether the node has told the application that it may need an operator. */
    boolean reportsOutage;

    /** Whether the node serves a second cluster in one of the ways that the manual describes. */
    boolean excused;

    /** The files as they were when the process ended. */
    @Nullable
    Path leftFiles;

    private long stoppedClockNanos;

    Instance(Life life, int machine, Path files) {
        super(
                life.network,
                "m" + machine,
                files,
                life.between(-life.maxClockErrorMillis, life.maxClockErrorMillis + 1),
                life.random.split());
        this.life = life;
        this.machine = machine;
    }

    static String endpointOf(int machine) {
        return addressOf(machine) + ":" + Elastickv.DEFAULT_PORT;
    }

    String address() {
        return addressOf(machine);
    }

    private static String addressOf(int machine) {
        return "10.0." + machine / 200 + "." + (1 + machine % 200);
    }

    void start(SimulatedDatabase database, boolean storageless) {
        life.trace(this + " starts");
        Elastickv builder = SimulatedBuilder.in(this)
                .address(address(), Elastickv.DEFAULT_PORT)
                .meetingPlace(database.new Connection(this))
                .shards(life.shards)
                .backups(life.backupInterval, 2);
        if (life.usesVolumes) {
            life.founding.configure(builder, machine);
        } else {
            builder.disposable();
        }
        if (storageless && !life.instances.isEmpty() && life.hasOperator) {
            builder.seeds(life.instances.stream()
                    .map(other -> endpointOf(other.machine))
                    .toList());
        }
        if (life.acceptsLoss && !life.usesVolumes) {
            builder.acceptLossAutomatically();
        }
        if (life.generatesSecret) {
            builder.generateSharedSecret();
        }
        if (life.leaseReads) {
            builder.leaseReads();
        }
        if (life.namesMachines) {
            builder.name(hostName());
        }
        if (storageless) {
            builder.storageless();
        } else if (life.fixesDirectories) {
            builder.dataDirectory(temporaryDirectory().resolve("data"));
        }
        soon(() -> {
            try {
                node = builder.start();
                node.cluster().subscribe(this::onEvent);
            } catch (IllegalStateException e) {
                life.trace(this + " does not start: " + e);
                failure = e.getMessage();
            }
        });
    }

    private void onEvent(ClusterEvent event) {
        if (event instanceof ClusterEvent.NodeFailed failed) {
            failure = failed.reason();
        } else if (event instanceof ClusterEvent.MajorityLost || event instanceof ClusterEvent.MajorityRestored) {
            reportsOutage = event instanceof ClusterEvent.MajorityLost;
        }
    }

    /** Runs the platform's readiness probe. */
    void probe() {
        if (node != null && !isPaused()) {
            soon(() -> {
                try {
                    node.awaitReady(Duration.ofNanos(1));
                    unreadiness = null;
                } catch (UnavailableException e) {
                    unreadiness = e.getMessage();
                }
            });
        }
    }

    /** Asks the application to end, and kills the process after the platform's grace period. */
    void stop() {
        if (stopping) {
            return;
        }
        life.trace(this + " stops");
        stopping = true;
        soon(() -> {
            if (node != null) {
                node.close();
            }
            end();
        });
        life.threads.time.after(30 * SECOND, this::end);
    }

    /** Ends the process at once. */
    void end() {
        if (isDead()) {
            return;
        }
        life.trace(this + " ends");
        leftFiles = MemoryFiles.create(temporaryDirectory());
        life.instances.remove(this);
        kill(life.chance(2));
        if (node instanceof EmbeddedNode running && running.storage() != null) {
            NodeInspection.unlock(running);
        }
    }

    @Override
    public void setPaused(boolean pauses) {
        if (pauses != isPaused()) {
            life.trace(this + (pauses ? " pauses" : " continues"));
            if (life.bug == Life.Bug.CLOCK_STOPS_IN_A_PAUSE) {
                stoppedClockNanos += pauses ? -life.now() : life.now();
            }
            super.setPaused(pauses);
        }
    }

    @Override
    public long nanoTime() {
        return super.nanoTime() - stoppedClockNanos;
    }

    @Override
    public String toString() {
        return hostName();
    }
}
