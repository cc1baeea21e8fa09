package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.NodeAttributes;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.map.MapPolicies;
import io.elastickv.embedded.internal.memory.StorageChoice;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and starts an Elastickv node in this process. A node needs a name and a data directory. Without further
 * settings, the node is a single-node cluster:
 *
 * <pre>{@code
 * try (ElastickvNode node = Elastickv.builder().name("n1").dataDirectory(Path.of("data")).start()) {
 *     node.store().put(Bytes.utf8("hello"), Bytes.utf8("world"));
 * }
 * }</pre>
 *
 * <p>To form a cluster of several nodes, give every node the same {@linkplain #seeds(String...) seeds}, which are the
 * addresses of all initial members. The nodes form the cluster on the first start, and rejoin the cluster on every
 * later start:
 *
 * <pre>{@code
 * ElastickvNode node = Elastickv.builder()
 *         .name("n1")
 *         .address("10.0.0.1", 7801)
 *         .seeds("10.0.0.1:7801", "10.0.0.2:7801", "10.0.0.3:7801")
 *         .dataDirectory(Path.of("data"))
 *         .start();
 * node.awaitReady(Duration.ofSeconds(30));
 * }</pre>
 *
 * <p>Instances without volumes, such as those of a Kubernetes Deployment, need these settings:
 *
 * <pre>{@code
 * ElastickvNode node = Elastickv.builder()
 *         .disposable()
 *         .meetingPlace(MeetingPlace.jdbc(dataSource))
 *         .generateSharedSecret()
 *         .waitForMeetingPlace(MeetingPlaceWait.ALWAYS)
 *         .retention(Duration.ofDays(1))
 *         .start();
 * }</pre>
 *
 * <p>Most settings are validated by {@link #start()}, not by the method that sets them. The builder is not thread-safe.
 */
public final class Elastickv {

    /** The port that a data node uses if no port is configured. */
    public static final int DEFAULT_PORT = 7801;

    private static final Logger LOG = LoggerFactory.getLogger(Elastickv.class);

    private @Nullable String name;
    private NetworkSettings network = new NetworkSettings();
    private DeploymentSettings deployment = new DeploymentSettings();
    private final Map<String, String> attributes = new TreeMap<>();
    private String zone = "";
    private String machine = "";
    private @Nullable Path dataDirectory;
    private boolean storageless;
    private int shards = NodeConfig.DEFAULT_SHARDS;
    private int replicationFactor = NodeConfig.DEFAULT_REPLICATION_FACTOR;
    private Durability durability = Durability.FSYNC;
    private @Nullable StorageEngine storage;
    private @Nullable Long memoryLimit;
    private Duration watchHistoryMaxAge = Duration.ofHours(1);
    private Duration requestTimeout = Duration.ofSeconds(5);
    private Duration electionTimeout = Duration.ofSeconds(1);
    private boolean leaseReads;
    private boolean failFast;
    private final Map<String, MapPolicy> mapPolicies = new TreeMap<>();
    private Function<String, Optional<MapPolicy>> mapPolicyLookup = map -> Optional.empty();
    private int eventLoops = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    private int maxPendingOperations = 65_536;
    private @Nullable Long maxPendingBytes;
    private @Nullable Executor callbackExecutor;
    private boolean acceptMemoryLoss;
    private long segmentBytes = NodeLogOptions.DEFAULT_SEGMENT_BYTES;
    private CheckpointPolicy checkpoints = CheckpointPolicy.DEFAULT;
    private long snapshotBytesPerSecond = NodeConfig.DEFAULT_SNAPSHOT_BYTES_PER_SECOND;
    private @Nullable Duration replaceAfter;
    private LoadSpreading spreading = LoadSpreading.WHEN_SATURATED;
    private NodeConfig.Driving driving = NodeConfig.Driving.DEFAULT;
    private NodeConfig.@Nullable Scaling scaling;
    private int maxClusterVersion = ClusterVersion.CURRENT;
    private LongSupplier wallMillis = System::currentTimeMillis;

    private @Nullable ReplicationEngine replication;

    private Elastickv() {}

    /**
     * Returns a new builder with the default settings.
     *
     * @return a new builder
     */
    public static Elastickv builder() {
        return new Elastickv();
    }

    /**
     * Sets the name of the node, which must be unique in the cluster. Unless the node is {@linkplain #disposable
     * disposable}, the name is required and must be the same at every start.
     *
     * @param nodeName 1 to 64 letters, digits, dots, underscores or hyphens, starting with a letter or a digit
     * @return this builder
     */
    public Elastickv name(String nodeName) {
        this.name = nodeName;
        return this;
    }

    /**
     * Sets the host and port at which other nodes reach this node. The address may change between starts, because a
     * node is identified by its data directory.
     *
     * <p>If you set a {@link #bindAddress} but do not call this method, other nodes are told to connect to the bind
     * address. A wildcard host such as {@code 0.0.0.0} cannot be used for connecting. The node therefore replaces a
     * wildcard with the IP address of this machine's host name.
     *
     * <p>If you set neither an address nor a {@link #bindAddress}, these defaults apply:
     *
     * <ul>
     *   <li>Without a {@link #discovery}, the host is 127.0.0.1.
     *   <li>With a discovery, the host is the IP address of this machine's host name.
     *   <li>A node that stores data uses port {@value #DEFAULT_PORT}.
     *   <li>A storage-less node takes any free port.
     * </ul>
     *
     * @param host a host name or an IP address, but not a wildcard address such as {@code 0.0.0.0}
     * @param port the TCP port, or 0 for any free port as described at {@link #port}
     * @return this builder
     */
    public Elastickv address(String host, int port) {
        network.host = PeerAddress.hostOf(Objects.requireNonNull(host, "host"));
        network.port = port;
        return this;
    }

    /**
     * Sets only the port of the node's {@link #address}.
     *
     * <p>With port 0, the node takes any free port at every start. {@link io.elastickv.api.ClusterView#localAddress}
     * returns the actual address.
     *
     * <p>A data node with port 0 cannot have {@linkplain #seeds(String...) seeds}, because the seeds must include the
     * node's own address. The node can run alone, {@linkplain #join(String...) join} a cluster, or use a
     * {@link #discovery}.
     *
     * <p>After a restart, a node with port 0 has a new address and must itself find a running member. If all nodes use
     * port 0 and restart together, no node knows the new addresses. The nodes can then find each other only through a
     * discovery.
     *
     * @param port the TCP port, or 0 for any free port
     * @return this builder
     */
    public Elastickv port(int port) {
        network.port = port;
        return this;
    }

    /**
     * Sets the local address on which the node listens. By default, the node listens on its {@link #address}. Use this
     * setting if the node is behind NAT or a published container port, or should listen on all interfaces.
     *
     * @param host a local host name or IP address, or {@code 0.0.0.0} or {@code *} for all interfaces
     * @param port the local TCP port
     * @return this builder
     * @throws IllegalArgumentException if the host is blank or the port is not between 0 and 65535
     */
    public Elastickv bindAddress(String host, int port) {
        network.bindAddress = new PeerAddress(host.equals("*") ? "0.0.0.0" : PeerAddress.hostOf(host), port);
        return this;
    }

    /**
     * Sets the addresses of all initial members of the cluster, including this node's own address. By default, there
     * are no seeds.
     *
     * @param addresses the addresses as {@code host:port}; one string may contain several addresses separated by commas
     * @return this builder
     * @throws IllegalArgumentException if an address is malformed, or the strings contain no address at all
     */
    public Elastickv seeds(String... addresses) {
        return seeds(Arrays.asList(addresses));
    }

    /**
     * Sets the addresses of all initial members of the cluster, like {@link #seeds(String...)}.
     *
     * @param addresses the addresses as {@code host:port}; one string may contain several addresses separated by commas
     * @return this builder
     * @throws IllegalArgumentException if an address is malformed, or the strings contain no address at all
     */
    public Elastickv seeds(Collection<String> addresses) {
        network.seeds = AddressList.parse("seeds", addresses);
        return this;
    }

    /**
     * Makes the node join an existing cluster instead of forming a new cluster. The node needs to reach only one of the
     * listed members. List several members in case some are down. A data node cannot have both this setting and
     * {@linkplain #seeds(String...) seeds}.
     *
     * <p>After the node has joined, the cluster assigns replicas to the node. On later starts, the node finds the
     * cluster from the information in the data directory. A joining node's settings for the number of shards and the
     * replication factor are ignored, because the cluster already has these values.
     *
     * @param addresses the addresses of members as {@code host:port}; one string may contain several addresses
     *     separated by commas
     * @return this builder
     * @throws IllegalArgumentException if an address is malformed, or the strings contain no address at all
     */
    public Elastickv join(String... addresses) {
        return join(Arrays.asList(addresses));
    }

    /**
     * Makes the node join an existing cluster, like {@link #join(String...)}.
     *
     * @param addresses the addresses of members as {@code host:port}; one string may contain several addresses
     *     separated by commas
     * @return this builder
     * @throws IllegalArgumentException if an address is malformed, or the strings contain no address at all
     */
    public Elastickv join(Collection<String> addresses) {
        network.join = AddressList.parse("join", addresses);
        return this;
    }

    /**
     * Sets a {@link #discovery} that finds the nodes through DNS. Every A or AAAA record of the given names counts as
     * one node. A typical name is that of a Kubernetes headless service.
     *
     * @param names the DNS names with the nodes' port, as {@code name:port}
     * @return this builder
     * @throws IllegalArgumentException if no name is given or a name is malformed
     */
    public Elastickv dns(String... names) {
        List<String> checked = List.of(names);
        List<PeerAddress> parsed = AddressList.parse("dns", checked);
        if (parsed.isEmpty()) {
            throw new IllegalArgumentException("dns = []: no DNS name was given; pass at least one name:port");
        }
        discovery(() -> checked);
        network.dns = parsed;
        return this;
    }

    /**
     * Sets the source from which the node learns the current addresses of the other nodes. With a discovery, the nodes
     * find each other even if all their addresses change at the same time.
     *
     * <p>If a node has an empty data directory and no {@linkplain #seeds(String...) seeds}, the node joins the cluster
     * that the discovery finds. If the new node has the same name as a member that is gone, the new node replaces that
     * member. To start a new cluster, also set a {@link #founder}.
     *
     * @param source provides the current addresses of the data nodes
     * @return this builder
     */
    public Elastickv discovery(Discovery source) {
        network.discovery = Objects.requireNonNull(source, "discovery");
        network.dns = List.of();
        return this;
    }

    /**
     * Names the founder, which is the only node that may create a new cluster. The founder does so only if its
     * {@link #discovery} finds no existing cluster. A typical founder is the first pod of a StatefulSet. Set the same
     * name on all nodes.
     *
     * <p>After creating a cluster, the founder serves requests alone at first. The shards gain more replicas as other
     * nodes join.
     *
     * <p>By default, no node is a founder, so that no cluster is created by mistake. Setting a founder requires a
     * {@link #discovery}, and cannot be combined with {@code seeds} or {@code join}.
     *
     * @param nodeName the {@link #name} of the founding node
     * @return this builder
     */
    public Elastickv founder(String nodeName) {
        network.founder = nodeName.strip();
        return this;
    }

    /**
     * Encrypts all traffic between nodes and admits only nodes that have a trusted certificate. By default, the traffic
     * is not encrypted and any program that can reach the port can connect.
     *
     * @param contexts a {@link Tls}, whose documentation describes how certificates are checked, or your own supplier
     *     of SSL contexts
     * @return this builder
     */
    public Elastickv tls(Supplier<SSLContext> contexts) {
        network.tls = Tls.of(contexts);
        return this;
    }

    /**
     * Enables {@link #tls} with a key that is derived from a secret, so that no certificates are needed. See
     * {@link Tls#sharedSecret} for how to choose the secret.
     *
     * @param secret a random string of at least 16 characters, the same on all nodes
     * @return this builder
     * @throws IllegalArgumentException if the secret is shorter than 16 characters
     */
    public Elastickv sharedSecret(String secret) {
        return tls(Tls.sharedSecret(secret));
    }

    /**
     * Sets an upper limit for the cluster version, the number that determines which features the nodes may use. The
     * default is the latest version that this library supports.
     *
     * <p>Limiting the cluster version keeps a rollback to an older release possible, as
     * {@link io.elastickv.api.ClusterAdmin#holdUpgrade} does. Release 0.0.1 does not support {@code holdUpgrade}. If
     * you may need to roll back to that release, set the limit to 1. A higher limit does not shorten the hour for which
     * an upgraded cluster keeps its version.
     *
     * @param version the latest cluster version that may be activated, at least 1
     * @return this builder
     */
    public Elastickv maxClusterVersion(int version) {
        this.maxClusterVersion = version;
        return this;
    }

    /**
     * Sets the node's zone. A zone is a group of nodes that can fail together, such as a rack or a data center. If
     * there are enough zones, the replicas of a shard are placed in different zones. Within a zone, and without zones,
     * the replicas are spread over the {@linkplain #machine machines}.
     *
     * @param name up to 64 letters, digits, dots, underscores or hyphens, starting with a letter or a digit; empty for
     *     no zone
     * @return this builder
     */
    public Elastickv zone(String name) {
        this.zone = Objects.requireNonNull(name, "zone");
        return this;
    }

    /**
     * Sets an attribute that the node already has when it joins the {@linkplain ElastickvNode#members() list of
     * members}, such as its role or its HTTP port.
     *
     * @param name the name of the attribute, at most 256 characters
     * @param value the value of the attribute, at most 256 characters
     * @return this builder
     * @throws IllegalArgumentException if the name or the value is too long, or there would be more than 64 attributes
     */
    public Elastickv attribute(String name, String value) {
        String problem = NodeAttributes.problem(attributes, name, value);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
        attributes.put(name, value);
        return this;
    }

    /**
     * Names the machine that runs this node. Nodes on one machine fail together, so the cluster spreads each shard's
     * voters over the machines, and {@link MeetingPlaceWait#WHEN_ALONE} counts machines. The default is the kernel's
     * boot ID, which all containers on a Linux machine share. On other systems, the default is the host of the node's
     * address. Containers with a mounted boot ID, as in LXC and systemd-nspawn, count as one machine. Name the machine
     * in such containers, and if each container has its own kernel.
     *
     * @param name up to 255 characters, such as the name of a Kubernetes node; empty for the default
     * @return this builder
     */
    public Elastickv machine(String name) {
        this.machine = Objects.requireNonNull(name, "machine");
        return this;
    }

    /**
     * Sets the directory in which the node stores data. A missing directory is created. Every node except a
     * {@link #storageless} node needs this setting. There is deliberately no default, so that data never goes to a
     * temporary directory by accident.
     *
     * <p>{@link #start} refuses a path with an unresolved placeholder, such as <code>${DATA_DIR}/kv</code>, unless a
     * directory of exactly that name exists.
     *
     * @param directory the data directory; a leading {@code ~} stands for the user's home directory
     * @return this builder
     */
    public Elastickv dataDirectory(Path directory) {
        this.dataDirectory = directory;
        return this;
    }

    /**
     * Makes this a storage-less node, which stores no data and only forwards operations to the cluster's members. The
     * node finds the cluster through {@link #seeds(String...) seeds}, {@link #join(String...) join} or a
     * {@link #discovery}. The list of addresses does not have to include all members.
     *
     * @return this builder
     */
    public Elastickv storageless() {
        this.storageless = true;
        return this;
    }

    /**
     * Declares that the node's name and data directory end with its process, as in a Kubernetes Deployment or an ECS
     * service. Give every instance the same settings.
     *
     * <p>A disposable node chooses a name, an address and a temporary directory, unless these are set. The address
     * belongs to the machine's network, so use {@link #sharedSecret} unless that network is private. The node takes its
     * replicas before it reports that it is ready, and hands them over when it is closed. A crashed node is replaced
     * after 5 seconds, unless {@link #replaceDeadNodesAfter} is set.
     *
     * <p>The node needs a {@linkplain #meetingPlace meeting place}. With only {@link #dns}, {@link #discovery} or
     * {@link #join}, the hand-over works too, but the data is lost when the last instance stops.
     *
     * @return this builder
     */
    public Elastickv disposable() {
        deployment.disposable = true;
        return this;
    }

    /**
     * Sets the place to which the cluster continuously copies its changes, normally within a second.
     * {@linkplain #disposable Disposable} nodes also use the place to find each other, to decide which of two nodes
     * continues alone, and to keep the data while no instance runs. A {@linkplain #storageless storage-less} node uses
     * the place to find the cluster.
     *
     * @param place the meeting place, which no other cluster may use
     * @return this builder
     */
    public Elastickv meetingPlace(MeetingPlace place) {
        deployment.meetingPlace = MeetingStores.of(Objects.requireNonNull(place, "meetingPlace"));
        return this;
    }

    /**
     * Sets which older states the {@linkplain #meetingPlace meeting place} keeps beside the newest state. By default, a
     * cluster that is being written keeps a state every 15 minutes, and 4 states in all. Older states also expire after
     * the {@link #retention}. Below cluster version 5, each state is a complete backup.
     *
     * @param interval the time between two older states, from 1 second to 30 days
     * @param retained the number of states to keep, including the newest, from 1 to 1,000
     * @return this builder
     */
    public Elastickv backups(Duration interval, int retained) {
        deployment.backupInterval = Objects.requireNonNull(interval, "interval");
        deployment.retainedBackups = retained;
        return this;
    }

    /**
     * Sets for how long {@link SavedStates} can export any past second. The meeting place needs room for all writes of
     * up to twice this time, and deleted values remain there for as long. The default is the time that the older states
     * of {@link #backups} span, normally 45 minutes, and heavy writes shorten the default to save space.
     *
     * @param retention the time, from 1 second to 35 days
     * @return this builder
     */
    public Elastickv retention(Duration retention) {
        deployment.retention = Objects.requireNonNull(retention, "retention");
        return this;
    }

    /**
     * Sets when a write is acknowledged only after it is stored in the {@linkplain #meetingPlace meeting place}. The
     * default is {@link MeetingPlaceWait#NEVER}, and {@link MeetingPlaceWait#ALWAYS} is recommended. Give all instances
     * the same value. Waiting requires {@link Durability#FSYNC}.
     *
     * <p>While writes wait, an outage of the meeting place makes writes fail at their timeout. On
     * {@linkplain #disposable disposable} nodes, reads fail too after 5 seconds, because another instance may then take
     * over.
     *
     * @param wait when writes wait
     * @return this builder
     */
    public Elastickv waitForMeetingPlace(MeetingPlaceWait wait) {
        deployment.waitMode =
                WaitMode.valueOf(Objects.requireNonNull(wait, "wait").name());
        return this;
    }

    /**
     * Lets a cluster of {@linkplain #disposable disposable} nodes continue from its best remaining copy after the loss
     * of a majority or of all instances. Acknowledged writes may then be lost, so use this setting only for data such
     * as caches and sessions. By default, the cluster stops until {@link io.elastickv.api.ClusterAdmin#acceptLoss} is
     * called.
     *
     * <p>With this setting, a node stops serving while it can reach neither the meeting place nor all other instances.
     *
     * @return this builder
     */
    public Elastickv acceptLossAutomatically() {
        deployment.acceptsLoss = true;
        return this;
    }

    /**
     * Sets how long closing a {@linkplain #disposable disposable} node may take to hand its data over. The default is
     * 25 seconds, which fits into the usual grace period of 30 seconds.
     *
     * @param timeout from 1 second to 1 hour
     * @return this builder
     */
    public Elastickv handOverTimeout(Duration timeout) {
        deployment.handOverTimeout = Objects.requireNonNull(timeout, "handOverTimeout");
        return this;
    }

    /**
     * Encrypts and authenticates the traffic between nodes like {@link #sharedSecret}, with a secret that the first
     * node generates and stores in the {@linkplain #meetingPlace meeting place}. {@link #start} then waits up to 30
     * seconds for the meeting place.
     *
     * @return this builder
     */
    public Elastickv generateSharedSecret() {
        deployment.generatesSecret = true;
        return this;
    }

    /**
     * Sets whether a shutdown hook closes the node when the JVM ends, for example on SIGTERM. The default is true for a
     * {@linkplain #disposable disposable} node, and false otherwise. Pass false if a framework closes the node, and
     * call {@link ElastickvNode#prepareToStop} when the stop begins.
     *
     * @param close whether to register the hook
     * @return this builder
     */
    public Elastickv closeOnShutdown(boolean close) {
        deployment.closesOnShutdown = close;
        return this;
    }

    /**
     * Sets the number of shards with which a new cluster starts. Use the same value on all initial members. The default
     * is 8.
     *
     * @param count the initial number of shards, from 1 to 16384
     * @return this builder
     */
    public Elastickv shards(int count) {
        this.shards = count;
        return this;
    }

    /**
     * Sets the number of replicas of each shard in a new cluster. The default is 3. Use the same value on all initial
     * members. If the cluster has fewer data nodes than this number, each shard has one replica on every data node.
     *
     * <p>To change the number of replicas in an existing cluster, call
     * {@link io.elastickv.api.ClusterAdmin#setReplicationFactor}.
     *
     * @param count the number of replicas per shard, from 1 to 7
     * @return this builder
     */
    public Elastickv replicationFactor(int count) {
        this.replicationFactor = count;
        return this;
    }

    /**
     * Sets how durable a write must be before the write is acknowledged. The default is {@link Durability#FSYNC}.
     *
     * @param choice the durability level
     * @return this builder
     */
    public Elastickv durability(Durability choice) {
        this.durability = Objects.requireNonNull(choice, "durability");
        return this;
    }

    /**
     * Sets where the node keeps values. The default is {@link StorageEngine#OFF_HEAP}, limited to a little more data
     * than the heap could hold. If the memory has no room for that data beside the heap, or the JVM cannot run that
     * engine, the default is {@link StorageEngine#HEAP}. If you choose {@code OFF_HEAP} yourself, the data may fill the
     * {@linkplain #memoryLimit memory limit}.
     *
     * @param choice the storage engine
     * @return this builder
     */
    public Elastickv storage(StorageEngine choice) {
        this.storage = Objects.requireNonNull(choice, "storage");
        return this;
    }

    /**
     * Sets how much memory the whole process may use. The default is the memory limit of the container. Without such a
     * limit, the default is the machine's memory.
     *
     * <p>When the stored data approaches the memory limit, writes to the node's shards are rejected with
     * {@link io.elastickv.api.OverloadedException}. If values are kept on the heap, writes are also rejected when the
     * data approaches the maximum heap size.
     *
     * <p>With {@link StorageEngine#DISK}, the caches and write buffers use a quarter of this limit, and writes are
     * rejected when the disk is nearly full.
     *
     * @param bytes the limit in bytes, at least 64 MiB
     * @return this builder
     */
    public Elastickv memoryLimit(long bytes) {
        this.memoryLimit = bytes;
        return this;
    }

    /**
     * Sets how long the cluster keeps the history of changes to watched keys. The default is 1 hour. A subscriber that
     * needs an older change receives {@link io.elastickv.api.Change.Kind#RESET}. The history contains overwritten and
     * deleted values, so this setting also limits how long such values stay in memory.
     *
     * <p>If the nodes of a shard have different settings for the history's age, the shortest age applies. The setting
     * has no effect on a storage-less node, or before cluster version 3 is active.
     *
     * @param age the maximum age, from 1 second to 365 days
     * @return this builder
     */
    public Elastickv watchHistoryMaxAge(Duration age) {
        this.watchHistoryMaxAge = Objects.requireNonNull(age, "watchHistoryMaxAge");
        return this;
    }

    /**
     * Sets the {@linkplain io.elastickv.api.DistributedMap#setPolicy policy} of a map. The node applies the policy from
     * its first write, and stores it in the cluster in the background. If the settings of nodes differ, the node that
     * started last wins.
     *
     * @param map the name of the map
     * @param policy the policy, or {@link MapPolicy#none()} to remove a stored policy
     * @return this builder
     * @throws IllegalArgumentException if the name does not have 1 to 256 characters
     */
    public Elastickv mapPolicy(String map, MapPolicy policy) {
        SettingChecks.range("the length of the map name", map.length(), 1, 256);
        mapPolicies.put(map, Objects.requireNonNull(policy, "policy"));
        return this;
    }

    /**
     * Sets the policy of every map that has no policy of its own. The cluster stores the default like a
     * {@link #mapPolicy}, so all nodes follow the node that started last with this setting. Nodes of release 0.4.0
     * ignore the default. A maximum size applies to each map separately, from the map's next write.
     *
     * <p>The default spares the maps of Elastickv's integrations, other
     * {@linkplain io.elastickv.api.DistributedMap#exemptFromDefaultPolicy exempt} maps, and all names that start with
     * {@code ekv.}, {@code spring.}, {@code jcache.} or {@code jcache|}.
     *
     * @param policy the policy, or {@link MapPolicy#none()} to remove a stored default
     * @return this builder
     */
    public Elastickv defaultMapPolicy(MapPolicy policy) {
        return mapPolicy(MapPolicies.DEFAULT, policy);
    }

    /**
     * Sets the policies of maps whose exact names are not known in advance. When the application opens a map on this
     * node, the node treats the function's first policy for that map like a {@link #mapPolicy}. A policy from that
     * method, or from a function that is added later, takes precedence. Opening a map throws an
     * {@link io.elastickv.api.InvalidRequestException} if the policies of all maps would exceed 64 KiB.
     *
     * @param lookup returns the policy for the name of a map, if any; must be fast and thread-safe
     * @return this builder
     */
    public Elastickv mapPolicies(Function<String, Optional<MapPolicy>> lookup) {
        Objects.requireNonNull(lookup, "lookup");
        Function<String, Optional<MapPolicy>> earlier = mapPolicyLookup;
        mapPolicyLookup = map -> lookup.apply(map).or(() -> earlier.apply(map));
        return this;
    }

    /**
     * Sets the default timeout of an operation. To use another timeout for some operations, call
     * {@link io.elastickv.api.KeyValueStore#withTimeout}. The default is 5 seconds.
     *
     * @param timeout the timeout, from 1 millisecond to 1 hour
     * @return this builder
     */
    public Elastickv requestTimeout(Duration timeout) {
        this.requestTimeout = Objects.requireNonNull(timeout, "requestTimeout");
        return this;
    }

    /**
     * Makes the calls of the store, the maps and the counters fail at once while their shard is known to be
     * unavailable, instead of waiting for their timeout. A shard counts as unavailable when it has not answered for
     * four seconds, or for four election timeouts if that is longer. Caches and sessions always behave in this way.
     *
     * @return this builder
     */
    public Elastickv failFast() {
        this.failFast = true;
        return this;
    }

    /**
     * Sets the minimum time that a shard's followers wait for a message from the leader before starting an election.
     * The default is 1 second. If the leader's process exits, the followers notice the exit without waiting for this
     * timeout. A timeout that is shorter than the longest JVM pause causes unnecessary elections.
     *
     * @param timeout the timeout, from 100 milliseconds to 1 minute
     * @return this builder
     */
    public Elastickv electionTimeout(Duration timeout) {
        this.electionTimeout = Objects.requireNonNull(timeout, "electionTimeout");
        return this;
    }

    /**
     * Lets every replica that is being read hold a lease, and answer linearizable reads without a message. A write then
     * completes only when every holder has received the write or has lost its lease.
     *
     * <p>Without this setting, linearizability does not depend on clocks. Each read then waits until a majority of
     * replicas has confirmed the leader, as in Raft's ReadIndex protocol. Concurrent reads share one confirmation.
     *
     * <p><b>Leases assume that at least one of a holder's two clocks, the monotonic clock or the wall clock, advances
     * at least 90 % as fast as the monotonic clocks of the other nodes.</b> A wrong time of day, a paused process or
     * one stopped clock does no harm. Reads can be stale for up to 225 ms if both clocks stop, as in a virtual machine
     * that resumes before its wall clock is corrected, or if another node's monotonic clock jumps ahead. Writes are
     * safe in every case.
     *
     * <p>Enable lease reads on all nodes, because a node without the setting neither holds nor grants leases. A node
     * without a replica, including a storageless node, holds leases on the keys that it reads often. A follower returns
     * its lease if the shard's writes far outnumber the follower's reads. A read without a lease uses ReadIndex.
     *
     * <p>A holder that crashes, pauses or is cut off delays writes once, by up to half a second. A restart takes 0.3
     * seconds longer, because the node waits for the end of the leases that it may have granted.
     *
     * <p>The jgroups-raft engine ignores this setting.
     *
     * @return this builder
     */
    public Elastickv leaseReads() {
        this.leaseReads = true;
        return this;
    }

    /**
     * Sets the number of event loops, which are the threads that run the node's replicas. The default is half the
     * number of processors, but at least 1.
     *
     * @param count the number of event loops, from 1 to 256
     * @return this builder
     */
    public Elastickv eventLoops(int count) {
        this.eventLoops = count;
        return this;
    }

    /**
     * Sets how many operations started on this node may be in flight at the same time. At the limit, asynchronous
     * operations fail with {@link io.elastickv.api.OverloadedException}, and blocking operations wait for free capacity
     * until their timeout. The default is 65,536.
     *
     * @param count the maximum number of operations, from 1 to 10,000,000
     * @return this builder
     */
    public Elastickv maxPendingOperations(int count) {
        this.maxPendingOperations = count;
        return this;
    }

    /**
     * Limits the total size of the keys and values in the operations that are in flight. At the limit, further
     * operations are rejected. The default is one eighth of the usable heap, but at most 256 MiB. The usable heap is
     * the maximum heap size minus 64 MiB.
     *
     * <p>If {@code bytes} exceeds one quarter of the usable heap, the node uses that quarter as the limit and logs a
     * warning. The reason is that processing an operation takes heap beyond the operation's keys and values.
     *
     * @param bytes the limit in bytes, which must be positive
     * @return this builder
     */
    public Elastickv maxPendingBytes(long bytes) {
        this.maxPendingBytes = bytes;
        return this;
    }

    /**
     * Sets the executor that completes futures and calls listeners. By default, the node uses its own daemon threads.
     *
     * <p>The node's own threads also take over a task in two cases: the executor rejects the task, or the executor
     * would run the task directly on the submitting thread.
     *
     * @param executor the executor for callbacks; shut it down only after closing the node
     * @return this builder
     */
    public Elastickv callbackExecutor(Executor executor) {
        this.callbackExecutor = Objects.requireNonNull(executor, "callbackExecutor");
        return this;
    }

    /**
     * Lets the node resume service even though acknowledged writes may have been lost.
     *
     * <p>With {@link Durability#MEMORY}, a node can lose acknowledged writes if the machine crashes or loses power.
     * After such a loss, the node stays out of elections until it has recovered the writes from the leader.
     *
     * <p>If all machines lose power at the same time, every node waits for a leader and no leader can be elected. In
     * that case, start all nodes once with {@code acceptMemoryLoss}. The writes that had not reached a disk are lost,
     * and the replicas agree on the remaining data.
     *
     * <p>The setting applies only to the recovery after this start. Once a replica has rejoined its shard, the replica
     * no longer discards data, and a later loss needs another start with this setting.
     *
     * @return this builder
     */
    public Elastickv acceptMemoryLoss() {
        this.acceptMemoryLoss = true;
        return this;
    }

    /**
     * Sets when a replica writes a checkpoint, which is a copy of its state on disk. A restart replays only the log
     * entries after the checkpoint, and the checkpoint allows older entries to be deleted. Smaller values make restarts
     * faster but cause more disk writes.
     *
     * <p>These settings make a replica write a checkpoint in two situations:
     *
     * <ul>
     *   <li>The replica's log has grown enough since the last checkpoint. The growth must be at least
     *       {@code minimumBytes}, and also at least the size of that checkpoint.
     *   <li>The node's log, which all its replicas share, exceeds {@code logLimitBytes}, and the oldest part cannot be
     *       deleted because this replica still needs that part.
     * </ul>
     *
     * @param minimumBytes the minimum growth of a replica's log between checkpoints, in bytes; the default is 16 MiB
     * @param logLimitBytes the size of the node's log, in bytes, above which even idle replicas write checkpoints; the
     *     default is 512 MiB
     * @return this builder
     * @throws IllegalArgumentException if either value is not positive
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
     * Sets how long a node must be unreachable before its replicas are rebuilt on other nodes. Until then, the cluster
     * expects the node to return and does not move its replicas. Use the same value on all nodes. The default is 5
     * minutes, which leaves enough time for a restart, or 5 seconds for a {@linkplain #disposable disposable} node.
     *
     * @param silence the time without contact, from 1 second to 30 days
     * @return this builder
     */
    public Elastickv replaceDeadNodesAfter(Duration silence) {
        this.replaceAfter = Objects.requireNonNull(silence, "silence");
        return this;
    }

    /**
     * Sets when the cluster redistributes load across the nodes. The default is {@link LoadSpreading#WHEN_SATURATED}.
     *
     * <p>Use the same load spreading setting on all nodes. The whole cluster follows the setting of one node, and that
     * node can change. The deciding node is the current leader of the catalog, the Raft group that stores the cluster's
     * metadata.
     *
     * @param when the condition under which load is redistributed
     * @return this builder
     */
    public Elastickv spreadLoad(LoadSpreading when) {
        this.spreading = Objects.requireNonNull(when, "spreadLoad");
        return this;
    }

    /**
     * Enables automatic scaling. The cluster decides when more or fewer nodes are needed, and calls the provisioner.
     * The provisioner is your code that starts and stops the nodes. Without this setting, the cluster's size changes
     * only when you start or drain nodes yourself.
     *
     * <p>You can enable scaling on several nodes or on all nodes, but only one node's policy and provisioner are used
     * at a time. That node is the current leader of the catalog, the Raft group that stores the cluster's metadata.
     *
     * @param policy the rules for when to add and remove nodes
     * @param provisioner the application's code that starts and stops nodes
     * @return this builder
     */
    public Elastickv scaling(ScalingPolicy policy, NodeProvisioner provisioner) {
        this.scaling = new NodeConfig.Scaling(
                Objects.requireNonNull(policy, "policy"), Objects.requireNonNull(provisioner, "provisioner"));
        return this;
    }

    /**
     * Opens a TCP port on the loopback interface for the JGroups probe tool. The node answers the query
     * {@code jmx=RAFT} with the JMX attributes of each replica. By default, no such port is opened. A storage-less node
     * cannot have a probe port.
     *
     * @param loopbackPort the TCP port, or 0 for none
     * @return this builder
     */
    public Elastickv probePort(int loopbackPort) {
        network.probePort = loopbackPort;
        return this;
    }

    /**
     * Makes the node replicate data with another engine instead of the built-in Raft implementation. All nodes of a
     * cluster must use the same engine. A data directory works only with the engine that created the directory. To
     * change the engine, export a backup and import the backup into a new cluster.
     *
     * @param engine the engine, such as {@code JGroupsRaft} from the module {@code elastickv-jgroups-raft}
     * @return this builder
     */
    public Elastickv replication(ReplicationEngine engine) {
        this.replication = Objects.requireNonNull(engine, "replication");
        return this;
    }

    /**
     * Returns whether this builder still lacks all settings that identify the node, the data or the cluster. A
     * framework can use the result to decide whether to apply defaults for development. The result is false if any of
     * these has been set:
     *
     * <ul>
     *   <li>The name.
     *   <li>The data directory or {@code storageless}.
     *   <li>The host or the bind address.
     *   <li>{@code seeds}, {@code join} or a discovery.
     * </ul>
     *
     * @return true if none of these settings has been made
     */
    public boolean isUnconfigured() {
        return name == null && dataDirectory == null && !storageless && !network.hasAddresses() && !deployment.isSet();
    }

    /**
     * Turns off the placement driver, the component that places replicas automatically. For tests that place the
     * replicas themselves.
     */
    Elastickv withoutPlacementDriver() {
        return driving(NodeConfig.Driving.OFF);
    }

    /**
     * Configures the placement driver, the component that places replicas automatically. For tests that observe the
     * driver or shorten its timeouts.
     */
    Elastickv driving(NodeConfig.Driving how) {
        this.driving = how;
        return this;
    }

    /** Sets the size of a log segment file in bytes. For tests only. */
    Elastickv segmentBytes(long bytes) {
        this.segmentBytes = bytes;
        return this;
    }

    /** Limits the rate, in bytes per second, at which the node reads snapshots for other nodes. For tests only. */
    Elastickv snapshotBytesPerSecond(long bytes) {
        this.snapshotBytesPerSecond = bytes;
        return this;
    }

    /**
     * Discards all settings that could connect the node to real data or to a real cluster, and routes the node's
     * traffic through a filter. The module {@code elastickv-junit} calls this method by reflection, so that the filter
     * stays out of the public API.
     */
    void confineToTest(LinkFilter filter) {
        network = new NetworkSettings();
        network.linkFilter = filter;
        deployment = new DeploymentSettings();
        dataDirectory = null;
        storageless = false;
        scaling = null;
    }

    /** Sets a filter for the traffic between nodes and replaces the wall clock. For tests only. */
    Elastickv faults(LinkFilter filter, LongSupplier clockMillis) {
        network.linkFilter = filter;
        this.wallMillis = clockMillis;
        return this;
    }

    /** Runs the node in a simulated environment. */
    Elastickv environment(NodeEnvironment simulated) {
        deployment.environment = simulated;
        this.wallMillis = simulated::wallMillis;
        return this;
    }

    /**
     * Validates the settings and starts the node. This method returns when the node's network is up and its stored data
     * is loaded, which takes roughly one second per gigabyte.
     *
     * <p>The cluster may not have formed yet when this method returns. Until the cluster has formed, each operation
     * waits up to its timeout. To wait explicitly, call {@link ElastickvNode#awaitReady}.
     *
     * @return the running node, which the caller must close
     * @throws IllegalArgumentException if a setting is invalid or two settings conflict; the message names the settings
     * @throws IllegalStateException in any of these cases: (1) the port is in use; (2) the data directory cannot be
     *     used; (3) the stored data cannot be read; (4) {@link StorageEngine#OFF_HEAP} was chosen, but the JVM cannot
     *     run it. The message explains how to fix the problem.
     */
    public ElastickvNode start() {
        deployment.check(network, replication != null, durability);
        if (deployment.disposable && !storageless) {
            return DisposableStart.start(
                    name,
                    dataDirectory,
                    network,
                    deployment,
                    chosen -> check(chosen.name(), chosen.dataDirectory(), chosen.network()));
        }
        boolean needsName = deployment.disposable && name == null;
        NodeConfig config =
                check(needsName ? DisposableStart.newName(deployment.environment) : name, dataDirectory, network);
        Path directory = config.storage().dataDirectory();
        if (directory != null) {
            DisposableHint.warning(config.name(), directory).ifPresent(LOG::warn);
        }
        // Data that has filled the heap may still be reachable, so the advice needs memory of its own.
        @SuppressWarnings("UnnecessaryAsync") // The holder keeps the array reachable until it is cleared.
        AtomicReference<byte @Nullable []> reserve = new AtomicReference<>(new byte[1_000_000]);
        try {
            return replication == null ? startBuiltIn(config) : replication.start(config);
        } catch (IllegalStateException | OutOfMemoryError e) {
            reserve.set(null);
            NodeStores.explainHeapShortage(e, config);
            throw e;
        }
    }

    /** Starts a node of the built-in engine. The warning follows the start, which may take several attempts. */
    static ElastickvNode startBuiltIn(NodeConfig config) {
        ElastickvNode node = EmbeddedNode.start(config);
        config.network().openPortWarning().ifPresent(warning -> LOG.warn("node {}: {}", config.name(), warning));
        return node;
    }

    private NodeConfig check(@Nullable String name, @Nullable Path dataDirectory, NetworkSettings network) {
        String nodeName = SettingChecks.name(name);
        Duration replaceAfter = Objects.requireNonNullElse(this.replaceAfter, deployment.defaultGrace());

        if (storageless && dataDirectory != null) {
            throw new IllegalArgumentException("storageless = true and dataDirectory = " + dataDirectory
                    + ": a storage-less node has no data directory; remove one of the two settings");
        }
        if (!storageless && dataDirectory == null) {
            throw new IllegalArgumentException(
                    "dataDirectory is not set: set the directory for the node's data, or call storageless()");
        }
        Path directory = dataDirectory == null ? null : DataPath.resolve(nodeName, dataDirectory);
        SettingChecks.zone(zone);
        SettingChecks.range("maxClusterVersion", maxClusterVersion, ClusterVersion.FIRST, Short.MAX_VALUE);
        SettingChecks.range("shards", shards, 1, KeySlot.COUNT);
        SettingChecks.range("replicationFactor", replicationFactor, 1, 7);
        SettingChecks.range("eventLoops", eventLoops, 1, 256);
        SettingChecks.range("maxPendingOperations", maxPendingOperations, 1, 10_000_000);
        if (memoryLimit != null && memoryLimit < 64L << 20) {
            throw new IllegalArgumentException(
                    "memoryLimit = " + memoryLimit + ": the limit is in bytes and must be at least 64 MiB");
        }
        if (maxPendingBytes != null && maxPendingBytes < 1) {
            throw new IllegalArgumentException("maxPendingBytes = " + maxPendingBytes + ": must be positive");
        }
        SettingChecks.between("requestTimeout", requestTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        SettingChecks.between("replaceDeadNodesAfter", replaceAfter, Duration.ofSeconds(1), Duration.ofDays(30));
        SettingChecks.between("watchHistoryMaxAge", watchHistoryMaxAge, Duration.ofSeconds(1), Duration.ofDays(365));
        SettingChecks.between("electionTimeout", electionTimeout, Duration.ofMillis(100), Duration.ofMinutes(1));
        String secret = deployment.generatedSecret();
        NodeConfig.Network checked =
                deployment.connect(network, storageless, secret).check(directory);
        DefaultStorage chosen = storage == null && !storageless ? DefaultStorage.choose(memoryLimit) : null;
        StorageEngine engine =
                chosen != null ? chosen.engine() : Objects.requireNonNullElse(storage, StorageEngine.HEAP);
        return new NodeConfig(
                nodeName,
                new TreeMap<>(attributes),
                new TreeMap<>(mapPolicies),
                mapPolicyLookup,
                checked,
                new NodeConfig.Storage(
                                directory,
                                SyncMode.valueOf(durability.name()),
                                engine == StorageEngine.OFF_HEAP ? StorageKind.OFF_HEAP : StorageKind.HEAP,
                                chosen != null ? chosen.choice() : StorageChoice.CONFIGURED,
                                engine == StorageEngine.DISK,
                                memoryLimit,
                                acceptMemoryLoss,
                                segmentBytes,
                                checkpoints,
                                snapshotBytesPerSecond,
                                watchHistoryMaxAge)
                        .fittedToDisk(),
                new NodeConfig.Consensus(
                        electionTimeout, leaseReads, eventLoops, Math.min(maxClusterVersion, ClusterVersion.CURRENT)),
                new NodeConfig.Calls(
                        requestTimeout,
                        maxPendingOperations,
                        MemoryLimits.pendingBytes(nodeName, maxPendingBytes),
                        callbackExecutor,
                        failFast),
                new NodeConfig.Placement(
                        zone,
                        SettingChecks.machine(
                                machine,
                                deployment.environment.bootId(),
                                checked.address().host()),
                        shards,
                        replicationFactor,
                        replaceAfter.toMillis(),
                        spreading == LoadSpreading.WHEN_UNEVEN,
                        driving,
                        scaling),
                deployment.config(storageless, secret),
                deployment.environment,
                wallMillis);
    }
}
