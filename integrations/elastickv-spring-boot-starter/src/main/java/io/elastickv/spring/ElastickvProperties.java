package io.elastickv.spring;

import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The node's settings. For settings that have no property, use an {@link ElastickvCustomizer}.
 *
 * <p>An unknown property makes the startup fail, because ignoring a typo could be harmful. For example, a node with a
 * misspelled {@code seeds} property would form a separate cluster.
 *
 * @param enabled Whether to start a node.
 * @param disposable Whether the instances have no lasting name or volume, as in a Kubernetes Deployment. Needs a
 *     meeting place or dns.
 * @param meetingPlace Where the nodes find each other and keep a copy of the data: jdbc for the application's
 *     DataSource, s3://bucket/prefix, or the path of a shared directory.
 * @param meetingPlaceUrl JDBC URL that meeting-place=jdbc uses instead of the application's DataSource, for example to
 *     bypass PgBouncer. Unless the URL names a user, the user and the password of spring.datasource apply.
 * @param clusterName Name that distinguishes the clusters that meet in one database. Default: default.
 * @param backup Settings of the older states in the meeting place.
 * @param waitForMeetingPlace When a write is acknowledged only after it is stored in the meeting place. With always,
 *     which is recommended, even the loss of all instances loses nothing. Default: never.
 * @param acceptLossAutomatically Whether disposable nodes continue from the best remaining copy after the loss of a
 *     majority, without an operator. Acknowledged writes may then be lost.
 * @param handOverTimeout Maximum time for which a stopping disposable node hands over its data. Default: 25s.
 * @param awaitCluster Maximum time for which the startup of the application waits until the node serves requests.
 *     Default: 2m for a disposable node, and 0s for other nodes.
 * @param generateSharedSecret Whether the nodes encrypt their traffic with a secret that they generate and keep in the
 *     meeting place.
 * @param name Name of the node. Must be unique in the cluster and the same at every start. Required, except for a
 *     disposable node and the development node.
 * @param dataDirectory Where the node keeps its data. Required, except for a disposable node, a storage-less node and
 *     the development node.
 * @param storageless Whether the node stores no data and only routes requests.
 * @param host Host at which other nodes reach this node. Default: 127.0.0.1, or the machine's own address if dns or a
 *     meeting place is set.
 * @param port Port at which other nodes reach this node. 0 selects a free port. Default: 7801, or 0 for a storage-less
 *     node and the development node.
 * @param seeds Addresses (host:port) of all initial members. If none of the properties seeds, join and dns is set, the
 *     node forms a single-node cluster.
 * @param join Addresses (host:port) of members of an existing cluster to join. An alternative to seeds.
 * @param bindHost Host on which the node listens, if different from the host at which other nodes reach it.
 * @param bindPort Port on which the node listens, if different from the port at which other nodes reach it.
 * @param dns DNS name and port (name:port) that resolve to the addresses of all nodes, such as a headless Service.
 * @param founder Name of the node that creates a new cluster if dns finds no existing cluster.
 * @param sharedSecret Secret that encrypts the traffic between nodes. Only nodes with the same secret can join.
 * @param tls Certificates that encrypt the traffic between nodes. An alternative to shared-secret.
 * @param jgroupsRaft Settings of the jgroups-raft engine, which replaces the default engine.
 * @param memoryLimit Amount of memory that the process may use. Default: the limit of its container.
 * @param attributes Attributes that the node has in the list of members, such as its role.
 * @param zone Failure domain of the node, such as a rack or an availability zone.
 * @param machine Name of the machine that runs the node. Nodes on one machine fail together. Default: the kernel's boot
 *     ID, or else the node's host.
 * @param shards Initial number of shards of a new cluster. Default: 8.
 * @param replicationFactor Number of replicas of each shard in a new cluster. Default: 3.
 * @param durability How durable a write must be before it is acknowledged. Default: fsync.
 * @param storage Where values are kept; disk needs elastickv-rocksdb. Default: off-heap, with about the capacity of the
 *     heap, if the memory has room for that.
 * @param requestTimeout Maximum duration of an operation. Default: 5s.
 * @param failFast Whether calls of the store and the maps fail at once while their shard is known to be unavailable.
 *     Caches and sessions always do.
 * @param electionTimeout Time without a message from the leader after which an election starts. Default: 1s.
 * @param leaseReads Whether replicas answer reads under a lease, without a message. Assumes that clock rates differ by
 *     at most 10 %.
 * @param replaceDeadNodesAfter Time after which the replicas of an unreachable node are rebuilt on other nodes.
 *     Default: 5m, or 5s for disposable nodes.
 * @param watchHistoryMaxAge How long the changes of watched keys are kept. Default: 1h.
 * @param observeCalls Whether each operation on the store, a map, a cache or a session is recorded as a Micrometer
 *     observation.
 * @param development Whether a single development node starts if no node is configured. Default: true, except on a
 *     cloud platform such as Kubernetes.
 * @param maps Policies of maps, by the name of the map.
 * @param defaultMapPolicy Policy of the application's maps that have no policy of their own.
 * @param cache Settings of the Spring caches.
 * @param session Settings of the HTTP sessions.
 * @param redis Settings of the Redis port.
 * @param jcache Settings of the JCache provider.
 * @param shedlock Settings of the ShedLock provider.
 * @param lockRegistry Settings of the Spring Integration lock registry.
 */
@ConfigurationProperties(prefix = "elastickv", ignoreUnknownFields = false)
record ElastickvProperties(
        @DefaultValue("true") boolean enabled,
        boolean disposable,
        @Nullable String meetingPlace,
        @Nullable String meetingPlaceUrl,
        @Nullable String clusterName,
        @Nullable Backup backup,
        @Nullable MeetingPlaceWait waitForMeetingPlace,
        boolean acceptLossAutomatically,
        @Nullable Duration handOverTimeout,
        @Nullable Duration awaitCluster,
        boolean generateSharedSecret,
        @Nullable String name,
        @Nullable String dataDirectory,
        boolean storageless,
        @Nullable String host,
        @Nullable Integer port,
        @Nullable List<String> seeds,
        @Nullable List<String> join,
        @Nullable String bindHost,
        @Nullable Integer bindPort,
        @Nullable String dns,
        @Nullable String founder,
        @Nullable String sharedSecret,
        @Nullable Certificates tls,
        @DefaultValue @NestedConfigurationProperty JGroupsRaftProperties jgroupsRaft,
        @Nullable DataSize memoryLimit,
        @DefaultValue Map<String, String> attributes,
        @Nullable String zone,
        @Nullable String machine,
        @Nullable Integer shards,
        @Nullable Integer replicationFactor,
        @Nullable Durability durability,
        @Nullable StorageEngine storage,
        @Nullable Duration requestTimeout,
        boolean failFast,
        @Nullable Duration electionTimeout,
        boolean leaseReads,
        @Nullable Duration replaceDeadNodesAfter,
        @Nullable Duration watchHistoryMaxAge,
        boolean observeCalls,
        @Nullable Boolean development,
        @DefaultValue Map<String, MapProperties> maps,
        @NestedConfigurationProperty @Nullable MapProperties defaultMapPolicy,
        @DefaultValue @NestedConfigurationProperty CacheProperties cache,
        @DefaultValue @NestedConfigurationProperty SessionProperties session,
        @DefaultValue @NestedConfigurationProperty RedisProperties redis,
        @DefaultValue @NestedConfigurationProperty JCacheProperties jcache,
        @DefaultValue ShedLock shedlock,
        @DefaultValue Locks lockRegistry) {

    /**
     * The settings of the older states that the meeting place keeps.
     *
     * @param interval Time between two older states.
     * @param retained Number of states that are kept, including the newest.
     * @param retention Time for which any moment can be restored. Default: at most the span of the older states.
     */
    record Backup(
            @DefaultValue("15m") Duration interval,
            @DefaultValue("4") int retained,
            @Nullable Duration retention) {}

    /**
     * The settings of the ShedLock provider.
     *
     * @param enabled Whether to provide a LockProvider bean.
     * @param mapName Name of the map that stores the locks.
     */
    record ShedLock(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("shedlock") String mapName) {}

    /**
     * The settings of the lock registry.
     *
     * @param enabled Whether to provide a LockRegistry bean.
     * @param name Name of the registry. Registries with the same name share their locks.
     */
    record Locks(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("locks") String name) {}

    /**
     * The PEM files for TLS. The node reloads the files when they change.
     *
     * @param certificate File with the node's certificate and any intermediate certificates.
     * @param privateKey File with the node's private key.
     * @param authorities File with the trusted certificates.
     * @param requireName DNS name that the certificates of other nodes must contain. If set, the certificates need not
     *     name the nodes' hosts.
     */
    record Certificates(
            @Nullable String certificate,
            @Nullable String privateKey,
            @Nullable String authorities,
            @Nullable String requireName) {
        Tls toTls() {
            if (certificate == null || privateKey == null || authorities == null) {
                throw new IllegalArgumentException("tls needs certificate, private-key and authorities");
            }
            Tls files = Tls.pem(Path.of(certificate), Path.of(privateKey), Path.of(authorities));
            return requireName == null ? files : files.requireName(requireName);
        }
    }

    private Elastickv network() {
        int actualPort = port != null ? port : storageless ? 0 : Elastickv.DEFAULT_PORT;
        Elastickv builder = Elastickv.builder();
        if (host != null) {
            builder.address(host, actualPort);
        } else if (port != null || !disposable) {
            // Otherwise, the disposable node chooses its port.
            builder.port(actualPort);
        }
        if (bindHost != null || bindPort != null) {
            builder.bindAddress(bindHost != null ? bindHost : "0.0.0.0", bindPort != null ? bindPort : actualPort);
        }
        if (sharedSecret != null && tls != null) {
            throw new IllegalArgumentException("shared-secret and tls are both set; remove one of them");
        }
        if (generateSharedSecret) {
            builder.generateSharedSecret();
        }
        Optional.ofNullable(dns).ifPresent(builder::dns);
        Optional.ofNullable(founder).ifPresent(builder::founder);
        Optional.ofNullable(sharedSecret).ifPresent(builder::sharedSecret);
        Optional.ofNullable(tls).map(Certificates::toTls).ifPresent(builder::tls);
        return builder;
    }

    Elastickv toBuilder() {
        Elastickv builder = network();
        if (storageless) {
            builder.storageless();
        }
        if (disposable) {
            builder.disposable();
        }
        if (acceptLossAutomatically) {
            builder.acceptLossAutomatically();
        }
        Optional.ofNullable(waitForMeetingPlace).ifPresent(builder::waitForMeetingPlace);
        Optional.ofNullable(handOverTimeout).ifPresent(builder::handOverTimeout);
        Optional.ofNullable(backup).ifPresent(chosen -> builder.backups(chosen.interval(), chosen.retained()));
        Optional.ofNullable(backup).map(Backup::retention).ifPresent(builder::retention);
        // The property is a String because Spring would resolve a Path as a resource location.
        Optional.ofNullable(dataDirectory)
                .filter(text -> !text.isBlank())
                .map(Path::of)
                .ifPresent(builder::dataDirectory);
        Optional.ofNullable(name).ifPresent(builder::name);
        Optional.ofNullable(seeds).ifPresent(builder::seeds);
        Optional.ofNullable(join).ifPresent(builder::join);
        jgroupsRaft.applyTo(builder);
        return tune(builder);
    }

    /** Applies the settings that do not determine the node's directory, address or cluster. */
    Elastickv tune(Elastickv builder) {
        Optional.ofNullable(memoryLimit).map(DataSize::toBytes).ifPresent(builder::memoryLimit);
        attributes.forEach(builder::attribute);
        Optional.ofNullable(zone).ifPresent(builder::zone);
        Optional.ofNullable(machine).ifPresent(builder::machine);
        Optional.ofNullable(shards).ifPresent(builder::shards);
        Optional.ofNullable(replicationFactor).ifPresent(builder::replicationFactor);
        Optional.ofNullable(durability).ifPresent(builder::durability);
        Optional.ofNullable(storage).ifPresent(builder::storage);
        Optional.ofNullable(requestTimeout).ifPresent(builder::requestTimeout);
        Optional.ofNullable(electionTimeout).ifPresent(builder::electionTimeout);
        if (failFast) {
            builder.failFast();
        }
        if (leaseReads) {
            builder.leaseReads();
        }
        Optional.ofNullable(replaceDeadNodesAfter).ifPresent(builder::replaceDeadNodesAfter);
        Optional.ofNullable(watchHistoryMaxAge).ifPresent(builder::watchHistoryMaxAge);
        return builder;
    }

    /**
     * Returns an object that identifies the node that these properties describe. Two sets of properties for the same
     * node return equal objects.
     */
    Object identity() {
        return Arrays.asList(
                name, dataDirectory, host, port, bindHost, bindPort, seeds, join, dns, sharedSecret, tls, jgroupsRaft);
    }

    /** Returns a description that omits the secret. */
    @Override
    public String toString() {
        return "ElastickvProperties[name=" + name + "]";
    }
}
