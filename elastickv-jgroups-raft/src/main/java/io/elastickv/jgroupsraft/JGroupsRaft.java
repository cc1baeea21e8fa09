package io.elastickv.jgroupsraft;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.ReplicationEngine;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.jgroupsraft.internal.channel.LibraryVersions;
import io.elastickv.jgroupsraft.internal.node.EngineSettings;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import java.util.Arrays;
import java.util.Collection;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jgroups.JChannel;

/**
 * A replication engine that is based on the jgroups-raft library. The engine runs subclasses of jgroups-raft's
 * {@code RAFT} and {@code ELECTION} protocols, which correct safety defects of the originals. A node that runs the
 * unmodified protocols cannot join the cluster. Pass an instance to {@link Elastickv#replication}:
 *
 * <pre>{@code
 * ElastickvNode node = Elastickv.builder()
 *         .name("a")
 *         .port(7801)
 *         .seeds("127.0.0.1:7801", "127.0.0.1:7802", "127.0.0.1:7803")
 *         .dataDirectory(Path.of("data/a"))
 *         .replication(JGroupsRaft.members("a", "b", "c"))
 *         .start();
 * node.awaitReady(Duration.ofSeconds(30)); // Returns once b and c have started too.
 * }</pre>
 *
 * <p>The cluster has one Raft group, which appears as shard 0, and every member stores all data. Choose this engine if
 * the application already runs JGroups or uses the tools of jgroups-raft. Choose the built-in default engine if the
 * data or the load must be spread over several nodes.
 *
 * <h2>Members</h2>
 *
 * <p>The <em>founding members</em> are the nodes with which the cluster first forms. Every node must be configured with
 * the same list of founding members, even after members have been added or removed. The cluster forms when all founding
 * members are in contact for the first time. From then on, a majority of the current members is enough.
 *
 * <p>A node that is not a member receives the data and serves requests, but does not vote. On the default JGroups
 * stack, start such a node with {@link Elastickv#join(String...) join} instead of seeds. The node votes once it has
 * been added as a member. This example adds the member "d" and removes the member "a":
 *
 * <pre>{@code
 * node.admin().addReplica(0, "d", Duration.ofMinutes(5));
 * node.admin().removeReplica(0, "a", Duration.ofSeconds(30));
 * }</pre>
 *
 * <p>A {@linkplain Elastickv#storageless() storage-less} node stores no data and only forwards requests. Such a node
 * learns the members from the cluster. You may therefore pass any names to {@link #members} on that node, except the
 * node's own name.
 *
 * <p>The methods of {@link ClusterAdmin} that split, merge or balance shards are not available with this engine.
 *
 * <h2>Network</h2>
 *
 * <p>By default, the node runs a JGroups TCP stack on the address that is set on the builder, and finds the other nodes
 * through the builder's seeds. {@link Elastickv#tls} and {@link Elastickv#sharedSecret} secure this default stack.
 *
 * <p>To use other JGroups protocols, pass a JGroups configuration to {@link #stack}, or a channel to {@link #channel}.
 * Your own stack must provide its own encryption. With your own stack, the node refuses to start if TLS or a shared
 * secret is set on the builder.
 *
 * <p>{@link Elastickv#start()} throws an {@link IllegalArgumentException} if the builder has a setting that this engine
 * cannot honor, such as {@link Elastickv#scaling}.
 *
 * <p>Instances are immutable and thread-safe. One instance can be used to start any number of nodes, unless the
 * instance was given an existing {@linkplain #channel JGroups channel}.
 */
public final class JGroupsRaft extends ReplicationEngine {

    private final EngineSettings settings;

    private JGroupsRaft(EngineSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns an engine for the cluster that has the given founding members.
     *
     * @param names the {@linkplain Elastickv#name names} of the founding members in any order; jgroups-raft uses these
     *     names as raft IDs
     * @return an engine that uses the default stack
     * @throws IllegalArgumentException if no name is given, a name is repeated, or a name is not a valid node name
     * @throws IllegalStateException if the class path has a version of JGroups or jgroups-raft that is not supported
     */
    public static JGroupsRaft members(String... names) {
        return members(Arrays.asList(Objects.requireNonNull(names, "members")));
    }

    /**
     * Returns an engine for the cluster that has the given founding members.
     *
     * @param names the {@linkplain Elastickv#name names} of the founding members in any order; jgroups-raft uses these
     *     names as raft IDs
     * @return an engine that uses the default stack
     * @throws IllegalArgumentException if no name is given, a name is repeated, or a name is not a valid node name
     * @throws IllegalStateException if the class path has a version of JGroups or jgroups-raft that is not supported
     */
    public static JGroupsRaft members(Collection<String> names) {
        LibraryVersions.check();
        return new JGroupsRaft(EngineSettings.of(names));
    }

    /**
     * Returns an engine that builds its channel from a JGroups XML configuration. The configuration contains the
     * transport, discovery, failure detection and group membership. The engine adds the protocols of jgroups-raft.
     *
     * <p>If the configuration has a TCP transport, the engine changes two of the transport's settings. The engine
     * enables {@code tcp_nodelay}. If the transport uses JGroups' per-destination bundler, the engine also gives the
     * bundler one sender thread for each member.
     *
     * @param xmlResourceOrFile the path of a file or, if there is no such file, the name of a class path resource
     * @return a new engine with the other settings of this engine
     * @throws IllegalArgumentException if the name is blank, or if this engine already has a {@link #channel}
     */
    public JGroupsRaft stack(String xmlResourceOrFile) {
        return new JGroupsRaft(settings.withStack(Objects.requireNonNull(xmlResourceOrFile, "stack")));
    }

    /**
     * Returns an engine that runs on the application's existing JGroups channel. The protocols of jgroups-raft run in a
     * fork stack, which is a private branch of the channel that JGroups' {@code FORK} protocol provides.
     *
     * <p>If the channel is already connected, it must have {@code FORK} at the top of its stack. If the channel is not
     * connected yet, the engine adds {@code FORK} and connects the channel to the {@link #clusterName}.
     *
     * <p>The node never disconnects or closes the channel. Close the node before the channel. After the node has been
     * closed, a new node can start on the same channel.
     *
     * @param channel the application's channel
     * @return a new engine with the other settings of this engine
     * @throws IllegalArgumentException if this engine already has a {@link #stack}
     */
    public JGroupsRaft channel(JChannel channel) {
        return new JGroupsRaft(settings.withChannel(Objects.requireNonNull(channel, "channel")));
    }

    /**
     * Returns an engine that connects its channel to the JGroups cluster with the given name. All nodes must use the
     * same name. The default is {@code "elastickv"}.
     *
     * <p>If the engine runs on the application's own {@link #channel}, the name is also the ID of the store's fork
     * stack (its private branch of the channel). Several stores can therefore share one channel if they have different
     * names.
     *
     * @param name the name of the JGroups cluster
     * @return a new engine with the other settings of this engine
     * @throws IllegalArgumentException if the name is blank or has more than 255 characters
     */
    public JGroupsRaft clusterName(String name) {
        return new JGroupsRaft(settings.withClusterName(Objects.requireNonNull(name, "clusterName")));
    }

    /**
     * Sets the clock that times the wait of a founding member before it forms a new cluster. During this wait, the
     * member listens for the nodes of an existing cluster. For tests only.
     */
    JGroupsRaft foundingClock(LongSupplier nanos) {
        return new JGroupsRaft(settings.withFoundingClock(nanos));
    }

    /**
     * Starts a node on jgroups-raft.
     *
     * @hidden
     */
    @Override
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden.
    protected ElastickvNode start(NodeConfig config) {
        return JGroupsRaftNode.start(config, settings);
    }

    @Override
    public String toString() {
        return "JGroupsRaft[members=" + settings.members() + ", clusterName=" + settings.clusterName() + "]";
    }
}
