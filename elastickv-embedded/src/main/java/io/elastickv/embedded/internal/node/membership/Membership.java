package io.elastickv.embedded.internal.node.membership;

import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.control.GoneShards;
import io.elastickv.embedded.internal.node.control.MemoryReservations;
import io.elastickv.embedded.internal.node.control.OwnershipProtocol;
import io.elastickv.embedded.internal.node.control.Reach;
import io.elastickv.embedded.internal.node.control.ReplicaChanges;
import io.elastickv.embedded.internal.node.control.ReplicaProtocol;
import io.elastickv.embedded.internal.node.control.ReplicaProtocol.Made;
import io.elastickv.embedded.internal.node.control.Survivors;
import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.node.directory.Identities;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.node.replica.LocalReplicas;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.node.replica.ShardMembers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.Succession;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.NodeRpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the members of the cluster and of each group, and makes or removes local replicas to match. Thread-safe. */
public final class Membership implements Greeting.Members {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /** Longer than it takes to hear of a member that is up, also after a start. */
    private static final long GONE_MILLIS = 5_000;

    /** Longer than a node that has just started takes to connect to the members that are up. */
    private static final long SETTLE_NANOS = 1_500_000_000L;

    private final String self;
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
    private final Runnable tellOthers;
    private volatile @Nullable Long openSinceNanos;

    /**
     * @param open whether the node takes part
     * @param tellOthers tells the other nodes what is new
     * @param refused told why the node may take part no more
     */
    public Membership(
            NodeContext context,
            @Nullable LocalReplicas replicas,
            @Nullable MemoryReservations reservations,
            ShardMembers members,
            BooleanSupplier open,
            Runnable tellOthers,
            Consumer<String> refused) {
        NodeConfig config = context.config();
        Map<Integer, ShardHost> shards = context.hosts();
        NodeRpc rpc = context.channel().rpc();
        this.self = config.name();
        this.directory = context.directory();
        this.replicas = replicas;
        this.reservations = reservations;
        this.members = members;
        this.peers = context.peers();
        this.router = context.router();
        this.threads = context.threads();
        this.open = open;
        this.tellOthers = tellOthers;
        this.identities = new Identities(
                self,
                directory == null ? null : directory.nodeId(),
                layout -> {
                    if (directory != null) {
                        directory.saveLayout(layout);
                    }
                },
                config.wallMillis(),
                refused);
        this.changes = new ReplicaChanges(
                self,
                shards,
                identities,
                peers,
                rpc::call,
                reservations == null ? ReplicaChanges.Admission.UNLIMITED : reservations,
                config.consensus().electionTimeout().toNanos() / 2);
        this.gone = new GoneShards(self, shard -> replicas != null && replicas.isGoneForGood(shard), rpc::call);
        this.survivors = new Survivors(self, shards, members, replicas);
        rpc.register(
                Survivors.METHOD_LEFT,
                (from, payload, responder) ->
                        threads.control(() -> responder.reply(Survivors.encode(survivorReport()))));
        rpc.register(Survivors.METHOD_GO_ON, (from, payload, responder) -> {
            Survivors.GoOn request = Survivors.GoOn.decode(payload);
            threads.control(() -> responder.reply(ReplicaProtocol.encode(survivors.goOn(request))));
        });
        rpc.register(OwnershipProtocol.METHOD_REMOVE, (from, payload, responder) -> {
            int shard = payload.getInt();
            threads.control(() -> responder.reply(ReplicaProtocol.encode(removeShard(shard))));
        });
        rpc.register(ReplicaProtocol.METHOD_MAKE, (from, payload, responder) -> {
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

    /** Returns the node's memory reservations, or null if the node stores no data. */
    public @Nullable MemoryReservations reservations() {
        return reservations;
    }

    Survivors survivors() {
        return survivors;
    }

    /** Returns this node's replicas and connections, for an operator who believes that a majority is lost. */
    Survivors.Report survivorReport() {
        Long since = openSinceNanos;
        boolean settled = since != null && System.nanoTime() - since >= SETTLE_NANOS;
        return new Survivors.Report(survivors.left(), Reach.of(settled, peers, identities));
    }

    public ReplicaChanges changes() {
        return changes;
    }

    @Override
    public @Nullable ClusterLayout layout() {
        return identities.layout();
    }

    /** The cluster's identity as text; empty until it has formed. */
    public String clusterId() {
        ClusterLayout formed = layout();
        return formed == null ? "" : formed.clusterIdText();
    }

    /** Whether this node may take part in a cluster of this layout, with the directory that it has. */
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
        // What is answered must be durable.
        threads.control(() -> {
            String live = peers.liveDirectory(hello.name());
            boolean heardOfFormer = live != null && live.equals(identities.nodeIdOf(hello.name()));
            if (open.getAsBoolean() && identities.recognise(hello, heardOfFormer)) {
                tellOthers.run();
            }
            then.run();
        });
    }

    /** Whether a member has been away for so long that a node elsewhere may take its place. */
    public boolean isGone(String member) {
        return peers.silentMillis(member) >= GONE_MILLIS;
    }

    /**
     * Returns whether this node has lost both the founders of its cluster and the majority of every shard. All calls
     * through the node fail then, and the founders may have given the cluster up without being able to say so.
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

    /** Another node knows these directories that followed lost ones; not necessarily news. */
    void successions(List<Succession> successions) {
        threads.control(() -> {
            if (identities.heard(successions)) {
                tellOthers.run();
            }
        });
    }

    /**
     * Takes who is a member as of some revision of the catalog; on the control thread.
     *
     * @return the layout as known then; null before the formation
     */
    public @Nullable ClusterLayout roster(ClusterLayout.Roster roster) {
        return identities.roster(roster);
    }

    /** The members of a shard's group have changed. */
    void membersChanged(int shard) {
        if (replicas != null) {
            replicas.refresh(shard);
        }
    }

    /** The node has a replica of the shard and knows nobody who leads it; not necessarily news. */
    void leaderless(String node, int shard) {
        gone.leaderless(node, shard);
        changes.leaderless(node, shard);
    }

    /** The group of {@code shard} here has these members for sure. */
    public void committed(int shard, Configuration configuration) {
        if (members.learn(shard, configuration)) {
            LOG.debug(
                    "node {}: the members of {} are {}, learners {} (version {})",
                    self,
                    GroupName.of(shard),
                    configuration.voters(),
                    configuration.learners(),
                    configuration.version());
            threads.control(tellOthers);
        }
        membersChanged(shard);
    }

    private Answer removeShard(int shard) {
        if (replicas == null || !open.getAsBoolean()) {
            return replicas == null ? Answer.done("it keeps no data") : Answer.later("it is not open");
        }
        String hindrance = replicas.removeShard(shard);
        return hindrance == null ? Answer.done("it has no replica of shard " + shard) : Answer.later(hindrance);
    }

    private Made make(ReplicaProtocol.Make request) {
        if (replicas == null || directory == null || !open.getAsBoolean()) {
            return new Made(false, "it is not open");
        }
        if (!directory.nodeId().equals(request.nodeId())) {
            return new Made(false, "its data directory is " + directory.nodeId());
        }
        try {
            if (members.learn(request.shard(), request.committed())) {
                membersChanged(request.shard());
            }
            replicas.removeFormerMembers();
            return new Made(
                    true,
                    replicas.create(request.shard(), request.key(), request.birth())
                            .text());
        } catch (IllegalArgumentException e) {
            // Whoever asks tells it.
            LOG.debug("node {}: no replica of {} is made: {}", self, GroupName.of(request.shard()), e.getMessage());
            return new Made(false, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.warn("node {}: no replica of {} is made", self, GroupName.of(request.shard()), e);
            return new Made(false, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Brings whatever is not as it should be with the replicas here and the shards led here one step forward; on the
     * control thread, a few times a second.
     *
     * @param catalog this node's copy
     */
    public void repair(CatalogState catalog) {
        String directoryNow = identities.nodeIdOf(self);
        if (!open.getAsBoolean()
                || (directory != null && directoryNow != null && !directoryNow.equals(directory.nodeId()))) {
            return; // what is in a directory that was given up may still be wanted
        }
        if (openSinceNanos == null) {
            openSinceNanos = System.nanoTime();
        }
        if (replicas != null) {
            replicas.removeFormerMembers();
        }
        forgetGone(catalog);
        changes.repair();
        RouteTable table = router.table();
        if (table != null) {
            Set<String> unheard = peers.unheard(catalog.revision());
            members.all().forEach((shard, configuration) -> {
                ShardRoute route = router.route(shard);
                if (route != null) {
                    route.trouble(ShardMembers.trouble(configuration, identities, unheard));
                }
            });
        }
    }

    /**
     * What was merged away must not be taken for something that a node still has, as then no node could leave. A group
     * that lives is heard of by its leader, or by replicas that look for one.
     */
    private void forgetGone(CatalogState catalog) {
        for (int group : catalog.orphans(members.all().keySet())) {
            boolean isHere = replicas != null && replicas.key(group) != null;
            if (!isHere && !peers.isHeardOf(group)) {
                members.forget(group);
            }
        }
    }

    /**
     * Why callers of this node may have to wait, or it still lacks what its directory had before it was lost; null if
     * neither.
     *
     * @param shards as this node sees them
     * @param revision of the catalog that it knows
     */
    public @Nullable String hindrance(List<ShardInfo> shards, long revision) {
        List<Integer> leaderless = shards.stream()
                .filter(shard -> shard.leader().isEmpty())
                .map(ShardInfo::id)
                .toList();
        return leaderless.isEmpty()
                ? unmade(revision)
                : "no leader is known for shards " + leaderless + troubles(leaderless);
    }

    /** What this node still lacks of what it had in a directory that was lost; null if nothing. */
    private @Nullable String unmade(long revision) {
        ClusterLayout layout = layout();
        if (directory == null
                || layout == null
                || layout.successions().stream().noneMatch(one -> one.nodeId().equals(directory.nodeId()))) {
            return null;
        }
        if (peers.isOutdated(revision)) {
            return "its directory was empty, and it does not know yet which shards there are";
        }
        List<String> unmade = new ArrayList<>();
        members.all().forEach((group, configuration) -> {
            boolean isMade = configuration.members().stream()
                    .filter(member -> MemberId.node(member).equals(self))
                    .allMatch(member -> configuration.isVoter(member) && ShardMembers.isIn(member, directory.nodeId()));
            if (!isMade) {
                unmade.add(GroupName.of(group));
            }
        });
        return unmade.isEmpty()
                ? null
                : "its directory was empty, and its replicas are still being made anew: " + unmade;
    }

    /** Why these shards have no leader, for those of which that is known; a text to append to a message. */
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
