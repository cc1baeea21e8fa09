package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.driver.DriverSettings;
import io.elastickv.embedded.internal.placement.plan.PlanSettings;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node is started with: the builder's fields, checked.
 *
 * @param name the node's name
 * @param wallMillis the wall clock
 */
public record NodeConfig(
        String name,
        Network network,
        Storage storage,
        Consensus consensus,
        Calls calls,
        Placement placement,
        LongSupplier wallMillis) {

    /**
     * How the node reaches others and is reached.
     *
     * @param address where other nodes reach it
     * @param bindAddress where it listens
     * @param tls null for plain text
     * @param probePort where JGroups' probe is answered; 0 for nowhere
     * @param linkFilter what may pass the network: for tests
     */
    public record Network(
            PeerAddress address,
            PeerAddress bindAddress,
            Contacts contacts,
            @Nullable TlsPolicy tls,
            int probePort,
            LinkFilter linkFilter) {}

    /**
     * How the node finds its cluster.
     *
     * @param seeds the initial members, or where to find the cluster; empty for a cluster of one
     * @param join addresses of members of the cluster that the node joins, if it is no initial member
     * @param discovery gives the addresses of the nodes as of now; may block
     * @param founder the node that founds a cluster if the discovery finds none
     */
    public record Contacts(
            List<PeerAddress> seeds,
            List<PeerAddress> join,
            @Nullable Callable<List<PeerAddress>> discovery,
            @Nullable String founder) {
        /** The seeds and those to join. */
        public List<PeerAddress> listed() {
            return Stream.concat(seeds.stream(), join.stream()).toList();
        }
    }

    /**
     * How it keeps its data.
     *
     * @param dataDirectory where it keeps its data; null if it is storage-less
     * @param durability what an acknowledgement waits for
     * @param engine where values are kept in memory
     * @param memoryLimit how many bytes the process may use; null for what the system allows
     * @param acceptMemoryLoss whether to go on although acknowledged writes may be lost with the machine's memory
     * @param segmentBytes the size of the log's files
     * @param checkpoints when checkpoints are made
     * @param snapshotBytesPerSecond how much it reads of its checkpoints for other nodes
     * @param watchHistoryMaxAge how long the node's shards keep a change in their watch history
     */
    public record Storage(
            @Nullable Path dataDirectory,
            Durability durability,
            StorageEngine engine,
            @Nullable Long memoryLimit,
            boolean acceptMemoryLoss,
            long segmentBytes,
            CheckpointPolicy checkpoints,
            long snapshotBytesPerSecond,
            Duration watchHistoryMaxAge) {}

    /**
     * How its Raft groups run.
     *
     * @param electionTimeout after how long without a leader an election starts
     * @param leaseReads whether leaders read under leases
     * @param eventLoops how many event loops
     * @param maxVersion the latest cluster version that the node lets be activated
     */
    public record Consensus(Duration electionTimeout, boolean leaseReads, int eventLoops, int maxVersion) {}

    /**
     * How the application's calls are served.
     *
     * @param requestTimeout how long an operation may last
     * @param maxOperations how many operations of this node's callers may be under way
     * @param maxOperationBytes how many bytes they may hold
     * @param callbackExecutor completes futures and calls listeners; null for one of the node's own
     */
    public record Calls(
            Duration requestTimeout,
            int maxOperations,
            long maxOperationBytes,
            @Nullable Executor callbackExecutor) {}

    /**
     * Where replicas go, and who decides that.
     *
     * @param zone what fails together with it; empty if nothing is said about that
     * @param shards how many shards a cluster formed by this node has
     * @param replicationFactor how many replicas each shard has
     * @param graceMillis after how long of silence a node's replicas are replaced, in milliseconds
     * @param spreading when load is spread over the nodes
     * @param driving how the node drives the placement when it leads the catalog
     * @param scaling who adds and removes nodes, and when; null if nobody does
     */
    public record Placement(
            String zone,
            int shards,
            int replicationFactor,
            long graceMillis,
            LoadSpreading spreading,
            Driving driving,
            @Nullable Scaling scaling) {}

    /** How many shards a cluster is formed with if nothing is said about that. */
    public static final int DEFAULT_SHARDS = 8;

    /** How many replicas each shard has if nothing is said about that. */
    public static final int DEFAULT_REPLICATION_FACTOR = 3;

    /** 96 MiB: a tenth of a gigabit network, a tenth of what a disk or its cache gives. */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = 96L << 20;

    /** When nodes are added and removed, and by whom. */
    public record Scaling(ScalingPolicy policy, NodeProvisioner provisioner) {}

    /**
     * How the placement is driven; only tests change it.
     *
     * @param on whether it is driven at all; requests are answered in any case
     * @param settings what the driver goes by, but for what the node's own settings say ({@link #driverSettings})
     * @param store stands between the driver and the catalog's group
     */
    public record Driving(boolean on, DriverSettings settings, UnaryOperator<CatalogStore> store) {

        /** As in every node of an application. */
        public static final Driving DEFAULT = new Driving(true, DriverSettings.DEFAULT, UnaryOperator.identity());

        /** Of a node that never does anything to the placement by itself. */
        public static final Driving OFF = new Driving(false, DriverSettings.DEFAULT, UnaryOperator.identity());
    }

    /** What the driver goes by: as {@link Driving} says, with the node's grace period and rule for spreading load. */
    public DriverSettings driverSettings() {
        PlanSettings planning = placement.driving.settings().planning().withGraceMillis(placement.graceMillis);
        return placement
                .driving
                .settings()
                .with(
                        switch (placement.spreading) {
                            case WHEN_SATURATED -> planning;
                            case WHEN_UNEVEN -> planning.with(planning.balance().whateverIsInUse());
                        });
    }

    /** Whether the node keeps no data. */
    public boolean storageless() {
        return storage.dataDirectory == null;
    }

    /** The engine as the storage calls it. */
    public io.elastickv.embedded.internal.storage.engine.StorageEngine engine() {
        return io.elastickv.embedded.internal.storage.engine.StorageEngine.valueOf(storage.engine.name());
    }
}
