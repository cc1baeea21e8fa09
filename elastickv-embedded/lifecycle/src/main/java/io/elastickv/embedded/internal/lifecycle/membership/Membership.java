package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.GoneShards;
import io.elastickv.embedded.internal.replicas.control.MemoryReservations;
import io.elastickv.embedded.internal.replicas.control.Reach;
import io.elastickv.embedded.internal.replicas.control.ReplicaChanges;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Made;
import io.elastickv.embedded.internal.replicas.control.Survivors;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.LocalReplicas;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.Rpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the members of the cluster and of each group, and creates or removes local replicas accordingly. Thread-safe.
 */
public final class Membership implements Greeting.Members {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /**
     * This node considers a member gone after receiving no status message from the member for this long. A running
     * member's status message always arrives within this time, even just after this node has started.
     */
    private static final long GONE_MILLIS = 5_000;

    /**
     * How long this node must have been open before its list of reachable members is reliable. Connecting to all
     * running members takes less time than this.
     */
    private static final long SETTLE_NANOS = 1_500_000_000L;

    private final OncePerInterval creationWarnings = new OncePerInterval(Duration.ofSeconds(10));
    private final String self;
    private final Environment environment;
    private final boolean disposable;
    private final @Nullable NodeDirectory directory;
    private final @Nullable LocalReplicas replicas;
    private final @Nullable MemoryReservations reservations;
    private final ShardMembers members;
    private final Identities identities;
    private final ReplicaChanges changes;
    private final GoneShards gone;
    private final Survivors survivors;
    private final Peers peers;
    private final Router router;
    private final NodeThreads threads;
    private final BooleanSupplier open;
    private final Runnable notifyPeers;
    private volatile @Nullable Long openSinceNanos;
    private volatile @Nullable InitialVersion initialVersion;

    /**
     * Creates an instance and registers its RPC handlers.
     *
     * @param open returns whether the node participates in the cluster
     * @param notifyPeers sends this node's status to the other nodes
     * @param refused receives the reason if the node may no longer participate
     */
    public Membership(
            NodeContext context,
            @Nullable LocalReplicas replicas,
            @Nullable MemoryReservations reservations,
            ShardMembers members,
            BooleanSupplier open,
            Runnable notifyPeers,
            Consumer<String> refused) {
        this.environment = context.config().environment();
        NodeConfig config = context.config();
        Map<Integer, ShardHost> shards = context.hosts();
        Rpc rpc = context.channel().rpc();
        this.self = config.name();
        this.directory = context.directory();
        this.replicas = replicas;
        this.reservations = reservations;
        this.members = members;
        this.peers = context.peers();
        this.router = context.router();
        this.threads = context.threads();
        this.open = open;
        this.notifyPeers = notifyPeers;
        this.identities = new Identities(
                environment,
                self,
                directory == null ? null : directory.nodeId(),
                directory == null ? layout -> {} : directory::saveLayout,
                config.wallMillis(),
                refused);
        this.disposable = config.deployment().disposable();
        this.changes = new ReplicaChanges(
                self,
                shards,
                identities,
                peers,
                rpc,
                reservations == null ? ReplicaChanges.Admission.UNLIMITED : reservations,
                config.consensus().electionTimeout().toNanos() / 2);
        this.gone = new GoneShards(self, shard -> replicas != null && replicas.isGoneForGood(shard), rpc);
        this.survivors = new Survivors(self, shards, members, replicas);
        rpc.register(
                RpcMethods.SURVIVING_REPLICAS,
                (from, payload, responder) ->
                        threads.control(() -> responder.reply(Survivors.encode(survivorReport()))));
        rpc.register(RpcMethods.CONTINUE_ALONE, (from, payload, responder) -> {
            Survivors.ContinueAlone request = Survivors.ContinueAlone.decode(payload);
            threads.control(() -> responder.reply(ReplicaProtocol.encode(survivors.continueAlone(request))));
        });
        rpc.register(RpcMethods.REMOVE_REPLICA, (from, payload, responder) -> {
            int shard = payload.getInt();
            threads.control(() -> responder.reply(ReplicaProtocol.encode(removeShard(shard))));
        });
        rpc.register(RpcMethods.CREATE_REPLICA, (from, payload, responder) -> {
            ReplicaProtocol.Make request = ReplicaProtocol.Make.decode(payload);
            threads.control(() -> responder.reply(make(request).encode()));
        });
    }

    public Identities identities() {
        return identities;
    }

    public ShardMembers members() {
        return members;
    }

    /** Returns the object that reserves memory for new replicas on this node, or null if the node stores no data. */
    public @Nullable MemoryReservations reservations() {
        return reservations;
    }

    Survivors survivors() {
        return survivors;
    }

    /**
     * Returns a report of the replicas that this node has and the nodes that it can reach. An operator needs the report
     * when a majority of a group's replicas seems to be lost.
     */
    Survivors.Report survivorReport() {
        return new Survivors.Report(survivors.left(), Reach.of(isSettled(), peers, identities));
    }

    /** Returns whether the node has opened its replicas, and has had time to connect to the running members. */
    public boolean isSettled() {
        Long since = openSinceNanos;
        return since != null && environment.nanoTime() - since >= SETTLE_NANOS;
    }

    public ReplicaChanges changes() {
        return changes;
    }

    @Override
    public @Nullable ClusterLayout layout() {
        return identities.layout();
    }

    /** Returns the cluster's ID, or an empty string if the cluster has not formed yet. */
    public String clusterId() {
        ClusterLayout formed = layout();
        return formed == null ? "" : formed.clusterIdText();
    }

    /**
     * Checks that the layout lists this node with its current data directory.
     *
     * @throws IllegalStateException if the layout lists another directory
     */
    public void checkIdentity(ClusterLayout formed) {
        if (directory != null && !directory.nodeId().equals(formed.nodeIdOf(self))) {
            throw new IllegalStateException("refused: " + Identities.replaced(formed, self, directory.nodeId()));
        }
    }

    @Override
    public void greet(Hello hello, Runnable then) {
        if (identities.layout() == null || directory == null || hello.storageless() || hello.layout() != null) {
            then.run();
            return;
        }
        // Handle the request on the control thread, because a disk write may be needed. If the sender has a new data
        // directory, the cluster's layout (its record of members and directories) changes. The changed layout must be
        // saved to disk before the response includes it.
        threads.control(() -> {
            String live = peers.liveDirectory(hello.name());
            boolean heardOfFormer = live != null && live.equals(identities.nodeIdOf(hello.name()));
            if (open.getAsBoolean() && identities.acceptReplacement(hello, heardOfFormer)) {
                notifyPeers.run();
            }
            then.run();
        });
    }

    /** Returns whether a member has been silent for so long that a node at another address may take its place. */
    public boolean isGone(String member) {
        return peers.silentMillis(member) >= GONE_MILLIS;
    }

    /**
     * Returns whether this node is cut off from its cluster, in which case all requests through this node fail. The
     * node is cut off if both of these conditions hold:
     *
     * <ul>
     *   <li>The node can reach none of the cluster's initial members.
     *   <li>No shard has a reachable majority of replicas.
     * </ul>
     *
     * <p>For example, suppose that this node's cluster was founded by mistake. The initial members have announced that
     * they abandon the cluster, and have left (see {@link Abandonment}). If this node missed the announcement, it stays
     * behind and is cut off from the other nodes.
     */
    public boolean isStranded() {
        ClusterLayout layout = layout();
        Predicate<String> away = node -> isGone(node) && !peers.isUp(node);
        return layout != null
                && layout.initialMembers().stream().map(Member::name).allMatch(away)
                && members.all().entrySet().stream()
                        .filter(group -> group.getKey() != Catalog.GROUP)
                        .map(group -> ShardMembers.nodes(group.getValue()))
                        .allMatch(voters -> 2 * voters.stream().filter(away).count() >= voters.size());
    }

    /**
     * Merges another node's list of directory replacements into this node's list. Each element records that a member
     * replaced its lost data directory with a new directory. The two lists may overlap.
     */
    void successions(List<DirectoryReplacement> successions) {
        threads.control(() -> {
            if (identities.mergeReplacements(successions)) {
                notifyPeers.run();
            }
        });
    }

    /**
     * Updates this node's list of cluster members from one revision of the catalog, which holds the cluster's metadata.
     * Must be called on the control thread.
     *
     * @return the resulting layout, or null if the cluster has not formed yet
     */
    public @Nullable ClusterLayout roster(ClusterLayout.Roster roster) {
        threads.assertOnControlThread();
        return identities.roster(roster);
    }

    /** Updates the local replica of a shard after the shard's configuration has changed. */
    void membersChanged(int shard) {
        if (replicas != null) {
            replicas.refresh(shard);
        }
    }

    /**
     * Handles a report that {@code node} has a replica of the shard but knows no leader. The same report may arrive
     * many times.
     */
    void leaderless(String node, int shard) {
        gone.leaderless(node, shard);
        changes.leaderless(node, shard);
    }

    /** Records a configuration that the local replica of {@code shard} knows to be committed. */
    public void committed(int shard, Configuration configuration) {
        if (members.learn(shard, configuration)) {
            LOG.debug(
                    "node {}: the members of {} are {}, learners {} (version {})",
                    self,
                    GroupName.of(shard),
                    configuration.voters(),
                    configuration.learners(),
                    configuration.version());
            threads.control(notifyPeers);
        }
        membersChanged(shard);
    }

    private Answer removeShard(int shard) {
        if (replicas == null || !open.getAsBoolean()) {
            return replicas == null
                    ? Answer.done("the node stores no data")
                    : Answer.later("the node is starting or closing");
        }
        String hindrance = replicas.removeShard(shard);
        return hindrance == null ? Answer.done("the node has no replica of shard " + shard) : Answer.later(hindrance);
    }

    private Made make(ReplicaProtocol.Make request) {
        if (replicas == null || directory == null || !open.getAsBoolean()) {
            return new Made(false, "the node is starting, is closing or stores no data");
        }
        if (!directory.nodeId().equals(request.nodeId())) {
            return new Made(
                    false,
                    "the request is for data directory " + request.nodeId() + ", but the node has data directory "
                            + directory.nodeId());
        }
        try {
            if (members.learn(request.shard(), request.committed())) {
                membersChanged(request.shard());
            }
            replicas.removeFormerMembers();
            return new Made(
                    true,
                    replicas.create(request.shard(), request.key(), request.origin())
                            .text());
        } catch (IllegalArgumentException e) {
            // Debug level is enough, because the requesting leader logs the reason.
            LOG.debug(
                    "node {} refused to create a replica of {}: {}",
                    self,
                    GroupName.of(request.shard()),
                    e.getMessage());
            return new Made(false, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            if (creationWarnings.tryAcquire(environment.nanoTime())) {
                LOG.warn(
                        "node {} could not create a replica of {}; the group's leader will retry",
                        self,
                        GroupName.of(request.shard()),
                        e);
            }
            return new Made(false, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Takes the next repair step for the local replicas and for the shards that this node leads. Call it on the control
     * thread a few times per second.
     *
     * @param catalog this node's copy of the catalog
     */
    public void repair(CatalogState catalog) {
        String directoryNow = identities.nodeIdOf(self);
        if (!open.getAsBoolean()
                || (directory != null && directoryNow != null && !directoryNow.equals(directory.nodeId()))) {
            // Skip all repairs while the node is not open. Also skip them if the cluster has registered another data
            // directory for this node than the one in use. Repairs could then delete the replicas in this directory,
            // although their data may still be needed.
            return;
        }
        if (openSinceNanos == null) {
            openSinceNanos = environment.nanoTime();
        }
        if (replicas != null) {
            replicas.removeFormerMembers();
        }
        forgetGone(catalog);
        changes.repair();
        RouteTable table = router.table();
        if (table != null) {
            Set<String> unheard = peers.withoutCurrentStatus(catalog.revision());
            members.all().forEach((shard, configuration) -> {
                ShardRoute route = router.route(shard);
                if (route != null) {
                    route.trouble(ShardMembers.trouble(configuration, identities, unheard));
                }
            });
        }
    }

    /**
     * Forgets the member lists of shards that were merged into other shards. Otherwise the listed nodes would still
     * appear to hold replicas, and could never leave the cluster.
     *
     * <p>The member list of a merged shard is forgotten only when two conditions hold. This node must have no replica
     * of the shard, and no other node may mention the shard in its status messages.
     */
    private void forgetGone(CatalogState catalog) {
        for (int group : catalog.orphans(members.all().keySet())) {
            boolean isHere = replicas != null && replicas.key(group) != null;
            if (!isHere && !peers.isHeardOf(group)) {
                members.forget(group);
            }
        }
    }

    /** Makes this node report that it is not ready while the given version is pending. */
    public void expect(InitialVersion version) {
        initialVersion = version;
    }

    /**
     * Returns the reason why this node is not fully operational, or null if the node is fully operational. There are
     * three possible reasons:
     *
     * <ul>
     *   <li>A shard has no known leader.
     *   <li>This node is new to its cluster and has not received the cluster version yet.
     *   <li>This node has lost its data directory and is still rebuilding its replicas.
     * </ul>
     *
     * @param shards the shards as this node sees them
     * @param revision this node's catalog revision
     */
    public @Nullable String readinessProblem(List<ShardInfo> shards, long revision) {
        Optional<String> disk = router.gate().diskProblem();
        if (disk.isPresent()) {
            return disk.get();
        }
        List<Integer> leaderless = shards.stream()
                .filter(shard -> shard.leader().isEmpty())
                .map(ShardInfo::id)
                .toList();
        if (!leaderless.isEmpty()) {
            return "no leader is known for shards " + leaderless + troubles(leaderless);
        }
        InitialVersion expected = initialVersion;
        return expected != null && expected.isPending()
                ? "the node has not received the cluster version yet"
                : rebuildProblem(revision);
    }

    /**
     * Describes the replicas that this node still has to rebuild after losing its data directory. Returns null if there
     * are none.
     */
    private @Nullable String rebuildProblem(long revision) {
        ClusterLayout layout = layout();
        if (directory == null
                || layout == null
                || layout.replacements().stream().noneMatch(one -> one.nodeId().equals(directory.nodeId()))) {
            return null;
        }
        if (peers.isOutdated(revision)) {
            return "the node started with an empty data directory and has not received the current list of shards yet";
        }
        List<String> missing = new ArrayList<>();
        members.all().forEach((group, configuration) -> {
            boolean isRebuilt = configuration.members().stream()
                    .filter(member -> MemberId.node(member).equals(self))
                    .allMatch(member -> (disposable || configuration.isVoter(member))
                            && ShardMembers.isIn(member, directory.nodeId()));
            if (!isRebuilt) {
                missing.add(GroupName.of(group));
            }
        });
        return missing.isEmpty()
                ? null
                : "the node started with an empty data directory and is still rebuilding these replicas: " + missing;
    }

    /** Returns the known reasons why the given shards have no leader, as a suffix for a message. */
    private String troubles(List<Integer> shardIds) {
        RouteTable table = router.table();
        Set<String> reasons = new TreeSet<>();
        for (int shard : shardIds) {
            ShardRoute route = table == null ? null : table.ofShard(shard);
            String trouble = route == null ? null : route.trouble();
            if (trouble != null) {
                reasons.add("; shard " + shard + ": " + trouble);
            }
        }
        return String.join("", reasons);
    }
}
