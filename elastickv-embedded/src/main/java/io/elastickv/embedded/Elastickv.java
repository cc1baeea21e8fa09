package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.plan.PlanSettings;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Builds and starts a node in this process. A node needs a name and a data directory; one without seeds is a whole
 * cluster. With seeds, the addresses of all initial members, it forms a cluster with them on the first start, and
 * returns to it on every later one.
 *
 * <pre>{@code
 * try (ElastickvNode node = Elastickv.builder().name("n1").dataDirectory(Path.of("data")).start()) {
 *     node.store().put(Bytes.utf8("hello"), Bytes.utf8("world"));
 * }
 * }</pre>
 *
 * <p>Not thread-safe; each method returns the builder itself.
 */
public final class Elastickv {

    /** The port of a node that was given none. */
    public static final int DEFAULT_PORT = 7801;

    private @Nullable String name;
    private final NetworkSettings network = new NetworkSettings();
    private String zone = "";
    private @Nullable Path dataDirectory;
    private boolean storageless;
    private int shards = NodeConfig.DEFAULT_SHARDS;
    private int replicationFactor = NodeConfig.DEFAULT_REPLICATION_FACTOR;
    private Durability durability = Durability.FSYNC;
    private @Nullable StorageEngine storage;
    private @Nullable Long memoryLimit;
    private Duration requestTimeout = Duration.ofSeconds(5);
    private Duration electionTimeout = Duration.ofSeconds(1);
    private boolean leaseReads;
    private int eventLoops = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    private int maxPendingOperations = 65_536;
    private @Nullable Long maxPendingBytes;
    private @Nullable Executor callbackExecutor;
    private boolean acceptMemoryLoss;
    private long segmentBytes = NodeLogOptions.DEFAULT_SEGMENT_BYTES;
    private CheckpointPolicy checkpoints = CheckpointPolicy.DEFAULT;
    private long snapshotBytesPerSecond = NodeConfig.DEFAULT_SNAPSHOT_BYTES_PER_SECOND;
    private Duration replaceAfter = Duration.ofMillis(PlanSettings.DEFAULT.graceMillis());
    private LoadSpreading spreading = LoadSpreading.WHEN_SATURATED;
    private NodeConfig.Driving driving = NodeConfig.Driving.DEFAULT;
    private NodeConfig.@Nullable Scaling scaling;
    private int maxClusterVersion = ClusterVersion.CURRENT;
    private LongSupplier wallMillis = System::currentTimeMillis;

    private Elastickv() {}

    /** A builder with the defaults. */
    public static Elastickv builder() {
        return new Elastickv();
    }

    /** The node's name, unique in the cluster and the same at every start: letters, digits, {@code . _ -}, up to 64. */
    public Elastickv name(String nodeName) {
        this.name = nodeName;
        return this;
    }

    /**
     * The host and port at which other nodes reach this one. They may differ from start to start: a node is known by
     * its data directory. Default: 127.0.0.1, with a {@link #discovery} the IP address of this machine's host name; and
     * {@value #DEFAULT_PORT}.
     */
    public Elastickv address(String host, int port) {
        network.host = PeerAddress.hostOf(Objects.requireNonNull(host, "host"));
        network.port = port;
        return this;
    }

    /** The port of {@link #address}, with its default host. */
    public Elastickv port(int port) {
        network.port = port;
        return this;
    }

    /**
     * Where the node listens, if that is not its {@link #address}: behind NAT or a published port, or on
     * {@code 0.0.0.0}.
     */
    public Elastickv bindAddress(String host, int port) {
        network.bindAddress = new PeerAddress(host.equals("*") ? "0.0.0.0" : PeerAddress.hostOf(host), port);
        return this;
    }

    /**
     * The addresses of all initial members, {@code host:port} each, the node's own among them; also several in one
     * text, with commas between them. Default: none.
     */
    public Elastickv seeds(String... addresses) {
        return seeds(Arrays.asList(addresses));
    }

    /** As {@link #seeds(String...)}. */
    public Elastickv seeds(Collection<String> addresses) {
        network.seeds = AddressList.parse("seeds", addresses);
        return this;
    }

    /**
     * Joins the cluster that the nodes at these addresses, {@code host:port} each, are in, instead of forming one: any
     * live member will do, so name several. The node stores data there and is given replicas. On later starts it
     * returns to its cluster by what its data directory says. The cluster's number of shards and of replicas stand, not
     * this node's.
     */
    public Elastickv join(String... addresses) {
        return join(Arrays.asList(addresses));
    }

    /** As {@link #join(String...)}. */
    public Elastickv join(Collection<String> addresses) {
        network.join = AddressList.parse("join", addresses);
        return this;
    }

    /**
     * A {@link #discovery} by all A or AAAA records of these names, {@code name:port} each, such as a headless service
     * of Kubernetes.
     */
    public Elastickv dns(String... names) {
        List<String> checked = List.of(names);
        if (AddressList.parse("dns", checked).isEmpty()) {
            throw new IllegalArgumentException("dns = []: expected name:port");
        }
        return discovery(() -> checked);
    }

    /**
     * Finds the other nodes wherever they are now, even if all have moved at once. A node with an empty directory and
     * without {@link #seeds} joins the cluster that it finds; under the name of a member that is gone, it takes that
     * one's place. For the first start see {@link #founder}.
     */
    public Elastickv discovery(Discovery source) {
        network.discovery = Objects.requireNonNull(source, "discovery");
        return this;
    }

    /**
     * The one node that founds a cluster if its {@link #discovery} finds none, such as the first pod of a StatefulSet;
     * the same name on all nodes. It serves alone, and the shards get their replicas as others join. Default: nobody,
     * so that no cluster is founded by mistake.
     */
    public Elastickv founder(String nodeName) {
        network.founder = nodeName.strip();
        return this;
    }

    /**
     * Encrypts all traffic between nodes, and admits only those with a trusted certificate. Give it a {@link Tls},
     * which says what is checked, or contexts of your own. Default: plain text, open to whoever reaches the port.
     */
    public Elastickv tls(Supplier<SSLContext> contexts) {
        network.tls = Tls.of(contexts);
        return this;
    }

    /** {@link #tls} without certificates: see {@link Tls#sharedSecret}. */
    public Elastickv sharedSecret(String secret) {
        return tls(Tls.sharedSecret(secret));
    }

    /**
     * Keeps the cluster from activating a later version, as {@link io.elastickv.api.ClusterAdmin#holdUpgrade} does.
     * With 1 the first release, which knows no such hold, can return. Default: what this library understands.
     */
    public Elastickv maxClusterVersion(int version) {
        this.maxClusterVersion = version;
        return this;
    }

    /**
     * What fails together with this node, such as a rack or a data centre: letters, digits, {@code . _ -}, up to 64.
     * The replicas of a shard are put into different zones where there are enough. Default: none, which is a zone of
     * its own.
     */
    public Elastickv zone(String name) {
        this.zone = Objects.requireNonNull(name, "zone");
        return this;
    }

    /** Where the node keeps its data; made if it is missing. There is no default: temporary data is chosen by name. */
    public Elastickv dataDirectory(Path directory) {
        this.dataDirectory = directory;
        return this;
    }

    /**
     * The node keeps no data: it only brings operations to the members, some of which {@link #seeds} or {@link #join}
     * name.
     */
    public Elastickv storageless() {
        this.storageless = true;
        return this;
    }

    /** How many shards the cluster has at first, 1 to 16384; the same on all initial members. Default: 8. */
    public Elastickv shards(int count) {
        this.shards = count;
        return this;
    }

    /**
     * On how many members each shard is, if there are as many; the same on all initial members. Default: 3. Later it is
     * changed by {@link io.elastickv.api.ClusterAdmin#setReplicationFactor}.
     */
    public Elastickv replicationFactor(int count) {
        this.replicationFactor = count;
        return this;
    }

    /** What an acknowledgement waits for. Default: {@link Durability#FSYNC}. */
    public Elastickv durability(Durability choice) {
        this.durability = Objects.requireNonNull(choice, "durability");
        return this;
    }

    /**
     * Where values are kept in memory. Default: {@link StorageEngine#OFF_HEAP} where the JVM allows it, otherwise
     * {@link StorageEngine#HEAP} with a warning.
     */
    public Elastickv storage(StorageEngine choice) {
        this.storage = Objects.requireNonNull(choice, "storage");
        return this;
    }

    /**
     * How many bytes the whole process may use. Before its data outgrows that, or the heap if the values are kept
     * there, writes to the node's shards are refused with {@link io.elastickv.api.OverloadedException}. Default: the
     * limit of its container, or the machine's memory.
     */
    public Elastickv memoryLimit(long bytes) {
        this.memoryLimit = bytes;
        return this;
    }

    /** How long an operation may last; {@code withTimeout} changes it per call. Default: 5 s. */
    public Elastickv requestTimeout(Duration timeout) {
        this.requestTimeout = Objects.requireNonNull(timeout, "requestTimeout");
        return this;
    }

    /**
     * After how long without hearing from its leader a shard elects another, at the earliest; a process that ends is
     * noticed sooner. Default: 1 s. Below the longest pause of a JVM it causes needless elections.
     */
    public Elastickv electionTimeout(Duration timeout) {
        this.electionTimeout = Objects.requireNonNull(timeout, "electionTimeout");
        return this;
    }

    /**
     * Lets leaders answer linearizable reads at once, instead of asking a majority first whether they still lead. By
     * default nothing is assumed of clocks, and each read waits for such a round of messages, together with the others
     * that came meanwhile.
     *
     * <p><b>It assumes that the monotonic clocks of all nodes run equally fast, but for a tenth.</b> Hardware keeps to
     * that by far, and neither a wrong time of day nor a pause of a process matters. But where a virtual machine is
     * stopped together with its clock and goes on later, as when it is suspended, moved or restored from a snapshot,
     * its node may for a moment answer reads with values that others have replaced meanwhile. Writes are safe in any
     * case.
     *
     * <p>To be set on all nodes: one without it promises its leaders nothing, and where a majority does not promise,
     * they ask as before. A lease lasts three tenths of an {@link #electionTimeout}, at most 0.3 s. Nobody else is
     * elected before it is over, so after a crash the next leader comes up to half a second later; and for 0.3 s after
     * its start a node elects nobody.
     */
    public Elastickv leaseReads() {
        this.leaseReads = true;
        return this;
    }

    /** How many event loops, threads that own the shards' replicas. Default: half as many as processors. */
    public Elastickv eventLoops(int count) {
        this.eventLoops = count;
        return this;
    }

    /**
     * How many operations may be under way. More futures are refused with {@link io.elastickv.api.OverloadedException};
     * blocking calls wait for room until their timeout. Default: 65,536.
     */
    public Elastickv maxPendingOperations(int count) {
        this.maxPendingOperations = count;
        return this;
    }

    /**
     * How many bytes the pending operations may hold before more are refused. Default: an eighth of the heap that 64
     * MiB leave free, 256 MiB at most. More than a quarter of it does not fit beside what becomes of the operations:
     * then it is a quarter, and a warning says so.
     */
    public Elastickv maxPendingBytes(long bytes) {
        this.maxPendingBytes = bytes;
        return this;
    }

    /**
     * Completes futures and calls listeners. What it refuses, or would run on the thread that hands it over, runs on
     * daemon threads of the node; they run all by default.
     */
    public Elastickv callbackExecutor(Executor executor) {
        this.callbackExecutor = Objects.requireNonNull(executor, "callbackExecutor");
        return this;
    }

    /**
     * Goes on although acknowledged writes may be lost. With {@link Durability#MEMORY} a node whose machine lost its
     * memory takes no part in elections before it has got back from its leader what it may have acknowledged. If all
     * machines of a cluster lost power at the same time there is no such leader: then start all of its nodes with this,
     * once. What they had not written to their disks is lost, and the replicas agree on what is left.
     */
    public Elastickv acceptMemoryLoss() {
        this.acceptMemoryLoss = true;
        return this;
    }

    /**
     * When a shard's replica is written to a checkpoint, so that a restart need not replay what came before and the log
     * can let it go: when its log has grown by {@code minimumBytes} and by the size of its last checkpoint, or when it
     * keeps the node's whole log, larger than {@code logLimitBytes}, from letting go. Defaults: 16 MiB and 512 MiB.
     * Smaller ones make restarts faster and cost more writing.
     */
    public Elastickv checkpoints(long minimumBytes, long logLimitBytes) {
        this.checkpoints = new CheckpointPolicy(
                minimumBytes,
                CheckpointPolicy.DEFAULT.stateRatio(),
                logLimitBytes,
                CheckpointPolicy.DEFAULT.retained());
        return this;
    }

    /**
     * After how long of silence the replicas of a node are made anew on others; until then it is expected to come back,
     * and nothing moves. The same on all nodes. Default: 5 minutes, longer than a restart.
     */
    public Elastickv replaceDeadNodesAfter(Duration silence) {
        this.replaceAfter = Objects.requireNonNull(silence, "silence");
        return this;
    }

    /**
     * When load is spread over the nodes. The same on all nodes, as the one that leads the catalog decides for all.
     * Default: {@link LoadSpreading#WHEN_SATURATED}.
     */
    public Elastickv spreadLoad(LoadSpreading when) {
        this.spreading = Objects.requireNonNull(when, "spreadLoad");
        return this;
    }

    /**
     * Lets the cluster say when it needs more or fewer nodes, and the application start and stop them. Given to several
     * nodes, or all, one at a time uses it: the one that leads the catalog. Default: nodes come and go as they are
     * started and drained.
     */
    public Elastickv scaling(ScalingPolicy policy, NodeProvisioner provisioner) {
        this.scaling = new NodeConfig.Scaling(
                Objects.requireNonNull(policy, "policy"), Objects.requireNonNull(provisioner, "provisioner"));
        return this;
    }

    /**
     * Answers {@code jmx=RAFT} of JGroups' probe on this TCP port of the loopback interface, with what JMX shows of
     * each replica. Default: 0, no such port.
     */
    public Elastickv probePort(int loopbackPort) {
        network.probePort = loopbackPort;
        return this;
    }

    /** For tests that place replicas themselves: the node never does anything to the placement by itself. */
    Elastickv withoutPlacementDriver() {
        return driving(NodeConfig.Driving.OFF);
    }

    /** For tests that look over the driver's shoulder, or have it give up sooner. */
    Elastickv driving(NodeConfig.Driving how) {
        this.driving = how;
        return this;
    }

    /** For tests: the size of the log's files in bytes. */
    Elastickv segmentBytes(long bytes) {
        this.segmentBytes = bytes;
        return this;
    }

    /** For tests: how many bytes per second of its checkpoints the node reads for others. */
    Elastickv snapshotBytesPerSecond(long bytes) {
        this.snapshotBytesPerSecond = bytes;
        return this;
    }

    /** For tests: what may pass between nodes, and what time it is. */
    Elastickv faults(LinkFilter filter, LongSupplier clockMillis) {
        network.linkFilter = filter;
        this.wallMillis = clockMillis;
        return this;
    }

    /**
     * Starts the node. Returns as soon as its network is up and what it has stored is read, a second or so for each
     * gigabyte: operations wait for the cluster to form, each until its timeout; {@link ElastickvNode#awaitReady} waits
     * for it explicitly.
     *
     * @throws IllegalArgumentException if a field has a value that it cannot have, or two contradict each other; the
     *     message names them
     * @throws IllegalStateException if the port is in use, the directory cannot be used, its data cannot be read, or
     *     the JVM lacks the flags of {@link StorageEngine#OFF_HEAP} although that was chosen; the message says what to
     *     do
     */
    public ElastickvNode start() {
        return EmbeddedNode.start(check());
    }

    private NodeConfig check() {
        String nodeName = SettingChecks.name(name);

        if (storageless && dataDirectory != null) {
            throw new IllegalArgumentException("storageless = true and dataDirectory = " + dataDirectory
                    + ": a storage-less node has no data directory; leave one of the two out");
        }
        if (!storageless && dataDirectory == null) {
            throw new IllegalArgumentException(
                    "dataDirectory is not set: say where the node keeps its data, or choose storageless()");
        }
        Path directory = dataDirectory == null ? null : HomeDirectory.resolve(dataDirectory);
        SettingChecks.zone(zone);
        SettingChecks.range("maxClusterVersion", maxClusterVersion, ClusterVersion.FIRST, Short.MAX_VALUE);
        SettingChecks.range("shards", shards, 1, KeySlot.COUNT);
        SettingChecks.range("replicationFactor", replicationFactor, 1, 7);
        SettingChecks.range("eventLoops", eventLoops, 1, 256);
        SettingChecks.range("maxPendingOperations", maxPendingOperations, 1, 10_000_000);
        if (memoryLimit != null && memoryLimit < 64L << 20) {
            throw new IllegalArgumentException(
                    "memoryLimit = " + memoryLimit + ": is in bytes, and must be at least 64 MiB");
        }
        if (maxPendingBytes != null && maxPendingBytes < 1) {
            throw new IllegalArgumentException("maxPendingBytes = " + maxPendingBytes + ": must be positive");
        }
        SettingChecks.between("requestTimeout", requestTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        SettingChecks.between("replaceDeadNodesAfter", replaceAfter, Duration.ofSeconds(1), Duration.ofDays(30));
        SettingChecks.between("electionTimeout", electionTimeout, Duration.ofMillis(100), Duration.ofMinutes(1));
        return new NodeConfig(
                nodeName,
                network.check(directory),
                new NodeConfig.Storage(
                        directory,
                        durability,
                        engine(nodeName),
                        memoryLimit,
                        acceptMemoryLoss,
                        segmentBytes,
                        checkpoints,
                        snapshotBytesPerSecond),
                new NodeConfig.Consensus(
                        electionTimeout, leaseReads, eventLoops, Math.min(maxClusterVersion, ClusterVersion.CURRENT)),
                new NodeConfig.Calls(
                        requestTimeout,
                        maxPendingOperations,
                        MemoryLimits.pendingBytes(nodeName, maxPendingBytes),
                        callbackExecutor),
                new NodeConfig.Placement(
                        zone, shards, replicationFactor, replaceAfter.toMillis(), spreading, driving, scaling),
                wallMillis);
    }

    private StorageEngine engine(String nodeName) {
        if (storage != null) {
            return storage;
        }
        return storageless ? StorageEngine.HEAP : DefaultStorage.choose(nodeName);
    }
}
