package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.MapPolicy;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.memory.StorageChoice;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.driver.DriverSettings;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings from the builder with which a node starts.
 *
 * @param name the name of the node
 * @param attributes the attributes that the node publishes from its start
 * @param mapPolicies the policies that the node stores when it starts, by the names of their maps
 * @param mapPolicyLookup returns the policy of a map that the application opens
 * @param wallMillis the wall clock, in milliseconds since 1970
 */
public record NodeConfig(
        String name,
        Map<String, String> attributes,
        Map<String, MapPolicy> mapPolicies,
        Function<String, Optional<MapPolicy>> mapPolicyLookup,
        Network network,
        Storage storage,
        Consensus consensus,
        Calls calls,
        Placement placement,
        Deployment deployment,
        NodeEnvironment environment,
        LongSupplier wallMillis) {

    /**
     * The network settings of the node.
     *
     * @param address the address at which other nodes reach this node
     * @param bindAddress the address on which this node listens
     * @param tls the TLS settings, or null for unencrypted connections
     * @param probePort the port on which the node answers JGroups' diagnostic probe, or 0 to disable the probe
     * @param linkFilter lets tests drop traffic between nodes
     */
    public record Network(
            PeerAddress address,
            PeerAddress bindAddress,
            Contacts contacts,
            @Nullable TlsPolicy tls,
            int probePort,
            LinkFilter linkFilter) {

        /** Returns a warning if other machines can connect without authentication. May look up the host's name. */
        public Optional<String> openPortWarning() {
            if ((tls != null && !tls.allowsPlainText()) || listensOnLoopback()) {
                return Optional.empty();
            }
            return Optional.of("the node listens on " + bindAddress.host() + " without authentication, so anyone who"
                    + " reaches its port can read and change all data, including objects that the application"
                    + " deserializes. "
                    + (tls != null
                            ? "Remove allowPlainText once all nodes use TLS"
                            : "Give all nodes sharedSecret, tls or, with a meeting place, generateSharedSecret"
                                    + " (elastickv.generate-shared-secret=true in Spring Boot). For a running cluster,"
                                    + " follow the steps in the manual's page on encryption"));
        }

        private boolean listensOnLoopback() {
            try {
                return Stream.of(InetAddress.getAllByName(bindAddress.host())).allMatch(InetAddress::isLoopbackAddress);
            } catch (UnknownHostException e) {
                return false;
            }
        }
    }

    /**
     * The settings with which the node finds its cluster.
     *
     * @param seeds the addresses of the initial members, or of nodes through which to find the cluster; empty for a
     *     single-node cluster
     * @param join the addresses of members of an existing cluster, if this node is not an initial member
     * @param discovery returns the current addresses of the nodes; may block
     * @param founder the node that creates a new cluster if discovery finds no existing cluster
     */
    public record Contacts(
            List<PeerAddress> seeds,
            List<PeerAddress> join,
            @Nullable Callable<List<PeerAddress>> discovery,
            @Nullable String founder) {
        /** Returns the seed addresses followed by the join addresses. */
        public List<PeerAddress> listed() {
            return Stream.concat(seeds.stream(), join.stream()).toList();
        }
    }

    /**
     * The storage settings of the node.
     *
     * @param dataDirectory the data directory, or null if the node is storage-less
     * @param durability how durable a write must be before it is acknowledged
     * @param engine the engine that keeps values in memory
     * @param choice why the node uses that engine
     * @param onDisk whether the shards' entries are on disk instead
     * @param memoryLimit the number of bytes that the process may use, or null to use the system's limit
     * @param acceptMemoryLoss whether the node continues even if acknowledged writes may have been lost. Writes that
     *     were only in memory are lost when the machine crashes
     * @param segmentBytes the size of each log segment file
     * @param checkpoints determines when checkpoints are written
     * @param snapshotBytesPerSecond the maximum rate at which the node reads its checkpoints for other nodes
     * @param watchHistoryMaxAge how long the node's shards keep a change in their watch history
     */
    public record Storage(
            @Nullable Path dataDirectory,
            SyncMode durability,
            StorageKind engine,
            StorageChoice choice,
            boolean onDisk,
            @Nullable Long memoryLimit,
            boolean acceptMemoryLoss,
            long segmentBytes,
            CheckpointPolicy checkpoints,
            long snapshotBytesPerSecond,
            Duration watchHistoryMaxAge) {

        /**
         * Returns these settings with the default sizes of the log fitted to the disk storage's reserve of free space.
         */
        public Storage fittedToDisk() {
            if (!onDisk || dataDirectory == null) {
                return this;
            }
            DiskSpace disk = DiskSpace.of(dataDirectory);
            CheckpointPolicy policy = checkpoints.equals(CheckpointPolicy.DEFAULT)
                    ? new CheckpointPolicy(
                            disk.scale(checkpoints.minimumBytes()),
                            checkpoints.stateRatio(),
                            disk.scale(checkpoints.logLimitBytes()),
                            checkpoints.retained())
                    : checkpoints;
            return new Storage(
                    dataDirectory,
                    durability,
                    engine,
                    choice,
                    onDisk,
                    memoryLimit,
                    acceptMemoryLoss,
                    segmentBytes == NodeLogOptions.DEFAULT_SEGMENT_BYTES ? disk.scale(segmentBytes) : segmentBytes,
                    policy,
                    snapshotBytesPerSecond,
                    watchHistoryMaxAge);
        }
    }

    /**
     * The settings of the node's Raft groups.
     *
     * @param electionTimeout how long a follower waits for its leader before it starts an election
     * @param leaseReads whether this node's replicas hold and grant read leases
     * @param eventLoops the number of event loops
     * @param maxVersion the highest cluster version that this node allows the cluster to activate
     */
    public record Consensus(Duration electionTimeout, boolean leaseReads, int eventLoops, int maxVersion) {}

    /**
     * The settings for the application's operations.
     *
     * @param requestTimeout the maximum duration of an operation
     * @param maxOperations the maximum number of in-flight operations from this node's callers
     * @param maxOperationBytes the maximum number of bytes that the in-flight operations may hold
     * @param callbackExecutor completes futures and calls listeners; null to use the node's own threads
     * @param failFast whether the calls of the store and the maps fail at once during a known outage
     */
    public record Calls(
            Duration requestTimeout,
            int maxOperations,
            long maxOperationBytes,
            @Nullable Executor callbackExecutor,
            boolean failFast) {

        public Calls(
                Duration requestTimeout,
                int maxOperations,
                long maxOperationBytes,
                @Nullable Executor callbackExecutor) {
            this(requestTimeout, maxOperations, maxOperationBytes, callbackExecutor, false);
        }
    }

    /**
     * The settings for placing replicas on nodes.
     *
     * @param zone the failure domain of this node, or empty if none is configured
     * @param machine the machine that runs this node
     * @param shards the initial number of shards of a cluster that this node forms
     * @param replicationFactor the number of replicas of each shard
     * @param graceMillis how long a node may be unreachable before its replicas are replaced, in milliseconds
     * @param spreadsWhenUneven whether load is spread even if no node is saturated
     * @param driving the settings of the placement driver, which splits, merges and moves shards. This node runs the
     *     driver while it leads the catalog (the Raft group for cluster metadata)
     * @param scaling the autoscaling settings, or null if autoscaling is off
     */
    public record Placement(
            String zone,
            String machine,
            int shards,
            int replicationFactor,
            long graceMillis,
            boolean spreadsWhenUneven,
            Driving driving,
            @Nullable Scaling scaling) {
        public Location location() {
            return new Location(zone, machine);
        }
    }

    /**
     * The settings for disposable instances and for the meeting place (ADR 0081).
     *
     * @param disposable whether the node's name and data directory end with its process
     * @param meetingPlace where the nodes find each other and keep their log, or null
     * @param retention how long every moment can be restored, or null to derive that time from the two settings before
     * @param acceptsLoss whether the cluster continues after a loss of data without an operator
     * @param handOverTimeout how long closing the node may wait for the hand-over
     * @param closesOnShutdown whether a shutdown hook closes the node
     * @param generatedSecret supplies the secret from the meeting place, or is null if the node uses no such secret. A
     *     string would appear in {@code toString}.
     */
    public record Deployment(
            boolean disposable,
            @Nullable MeetingStore meetingPlace,
            Duration backupInterval,
            int retainedBackups,
            @Nullable Duration retention,
            WaitMode waitMode,
            boolean acceptsLoss,
            Duration handOverTimeout,
            boolean closesOnShutdown,
            @Nullable Supplier<String> generatedSecret) {

        /** The settings of a node that keeps its data directory and has no meeting place. */
        public static final Deployment DEFAULT = new Deployment(
                false,
                null,
                Duration.ofMinutes(15),
                4,
                null,
                WaitMode.NEVER,
                false,
                Duration.ofSeconds(25),
                false,
                null);
    }

    /** The default number of shards of a new cluster. */
    public static final int DEFAULT_SHARDS = 8;

    /** The default number of replicas of each shard. */
    public static final int DEFAULT_REPLICATION_FACTOR = 3;

    /**
     * The default rate limit for sending snapshots, 96 MiB per second. That is about a tenth of the throughput of a
     * 10-gigabit network. It is also about a tenth of the throughput of a disk or its cache.
     */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = 96L << 20;

    /** The policy that decides when to add or remove nodes, and the provisioner that starts and stops them. */
    public record Scaling(ScalingPolicy policy, NodeProvisioner provisioner) {}

    /**
     * The settings of the placement driver, which splits, merges and moves shards. Only tests use values other than
     * {@link #DEFAULT}.
     *
     * @param on whether the placement driver runs; the node answers placement requests in either case
     * @param settings the base settings; {@link #driverSettings} replaces some of them with values from the node's
     *     configuration
     * @param store wraps the store through which the placement driver accesses the catalog
     */
    public record Driving(boolean on, DriverSettings settings, UnaryOperator<CatalogStore> store) {

        /** The settings of every production node. */
        public static final Driving DEFAULT = new Driving(true, DriverSettings.DEFAULT, UnaryOperator.identity());

        /** The settings of a node that never splits, merges or moves shards on its own initiative. */
        public static final Driving OFF = new Driving(false, DriverSettings.DEFAULT, UnaryOperator.identity());
    }

    /**
     * Returns the settings of the placement driver, which splits, merges and moves shards. The settings come from
     * {@link Driving}, except for two values that come from this node's configuration:
     *
     * <ul>
     *   <li>how long a node may be unreachable before its replicas are replaced;
     *   <li>when load is spread over the nodes.
     * </ul>
     */
    public DriverSettings driverSettings() {
        // The short period of a disposable node must not apply to the members that are not converted yet.
        long usualMillis = deployment.disposable
                ? Math.max(placement.graceMillis, PlanSettings.DEFAULT.graceMillis())
                : placement.graceMillis;
        PlanSettings planning = placement.driving.settings().planning().withGraceMillis(usualMillis);
        return placement
                .driving
                .settings()
                .with(
                        placement.spreadsWhenUneven
                                ? planning.with(planning.balance().whateverIsInUse())
                                : planning);
    }

    /** Returns how long this node may be unreachable before it is replaced, or 0 if the node is not disposable. */
    public long disposableGraceMillis() {
        return deployment.disposable ? placement.graceMillis : 0;
    }

    /** Returns whether the node finds or founds its cluster through the meeting place. */
    public boolean meets() {
        return deployment.disposable && deployment.meetingPlace != null;
    }

    /** Returns whether the node stores no data. */
    public boolean storageless() {
        return storage.dataDirectory == null;
    }

    /** Returns the engine that keeps values in memory. */
    public StorageKind engine() {
        return storage.engine;
    }

    /** Returns whether the shards' entries are on disk. {@link #engine} then applies only to the catalog. */
    public boolean storesOnDisk() {
        return storage.onDisk;
    }
}
