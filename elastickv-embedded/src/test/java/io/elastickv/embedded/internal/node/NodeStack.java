package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.checkpoint.Checkpointer;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.control.ControlProtocol;
import io.elastickv.embedded.internal.node.control.GoneShards;
import io.elastickv.embedded.internal.node.control.ReplicaChanges;
import io.elastickv.embedded.internal.node.control.ReplicaProtocol;
import io.elastickv.embedded.internal.node.control.SlotMoves;
import io.elastickv.embedded.internal.node.directory.CheckedText;
import io.elastickv.embedded.internal.node.directory.HeldReplicas;
import io.elastickv.embedded.internal.node.directory.Identities;
import io.elastickv.embedded.internal.node.directory.ReplicaRecords;
import io.elastickv.embedded.internal.node.directory.SplitOrigin;
import io.elastickv.embedded.internal.node.placement.CatalogFollower;
import io.elastickv.embedded.internal.node.placement.ClusterActions;
import io.elastickv.embedded.internal.node.placement.GroupCatalogStore;
import io.elastickv.embedded.internal.node.replica.GroupFrames;
import io.elastickv.embedded.internal.node.replica.LocalReplicas;
import io.elastickv.embedded.internal.node.replica.ReplicaParts;
import io.elastickv.embedded.internal.node.replica.RunningReplicas;
import io.elastickv.embedded.internal.node.replica.ShardFactory;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.node.replica.ShardMembers;
import io.elastickv.embedded.internal.node.replica.ShardRecovery;
import io.elastickv.embedded.internal.node.replica.SplitListener;
import io.elastickv.embedded.internal.node.replica.SplitOffs;
import io.elastickv.embedded.internal.node.replica.StorageUpkeep;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.ObservedNode;
import io.elastickv.embedded.internal.placement.driver.ReplicaSet;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the production components that a simulated node uses to create, split, merge, move and remove replicas. The
 * simulation's {@link Host} replaces the network, the threads and the routing of operations. Only one thread at a time
 * may use an instance.
 */
public final class NodeStack {

    /** A node that has been silent for this long is considered unreachable. */
    private static final long SILENCE_NANOS = 2_500_000_000L;

    /** A replica that the simulation has assembled. */
    public record Assembled(ReplicaGroup group, ShardEndpoint endpoint) {}

    /** The simulated process that contains the components. */
    public interface Host {

        /** Returns the name of the node. */
        String name();

        /** Returns the ID of the node's directory. */
        String nodeId();

        /** Returns the node's file system. */
        NodeFiles files();

        /** Returns the node's data directory. */
        Path directory();

        /** Returns the checkpoint directory of a replica. */
        Path checkpoints(int group);

        /** Returns the grace period of all nodes if they are disposable, or 0 if they are not. */
        long disposableGraceMillis();

        /** Returns the time of the monotonic clock. */
        long nanos();

        /** Returns the time of the wall clock. */
        long wallMillis();

        /** Schedules a task that may block. */
        void background(Runnable task);

        /** Schedules a task that waits for all current {@link #background} tasks. */
        void later(Runnable task);

        /** Schedules a task that may block. Control tasks run one at a time, and their disk failures are reported. */
        void control(Runnable task);

        /** Sends an RPC to another node. */
        void call(String node, int method, byte[] payload, long timeoutNanos, RpcCallback callback);

        /** Waits for a future on behalf of the placement driver. */
        <T> T get(CompletableFuture<T> future, long nanos)
                throws InterruptedException, ExecutionException, TimeoutException;

        /** Creates a state machine in its state at the start of the shard's log. */
        ShardStateMachine machine(int shard, long epoch, SlotRanges owned);

        /** Returns the process-specific components of a replica's checkpoints. */
        ShardCheckpoints checkpointsOf(int group, ShardStateMachine machine, CheckpointDirectory directory);

        /** Assembles a replica. */
        Assembled assemble(
                int shard,
                String member,
                Configuration initial,
                ShardStateMachine machine,
                ShardCheckpoints checkpoints,
                CheckpointDirectory directory,
                ShardRecovery.Recovered recovered,
                String preferredLeader);

        /** Returns the handler of splits that the simulation uses instead of {@code real}. */
        SplitHost splitHost(SplitHost real);

        /** Returns the placement driver's actions that the simulation uses instead of {@code real}. */
        Actions actions(Actions real);

        /** Called when a replica starts to participate in its group. */
        void opened(int shard, ReplicaGroup group);

        /** Called when a replica stops participating in its group. */
        void closed(int shard);

        /** Called when a local replica starts to serve requests, or with null when it stops. */
        void serves(int shard, @Nullable ShardEndpoint endpoint);

        /** Receives ownership claims. */
        void claims(List<Claim> claims);

        /** Submits a command to the catalog. */
        void write(Command command, long deadlineNanos, Completion<CommandResult> completion);

        /** Reads the catalog. */
        void read(Query query, long deadlineNanos, Completion<QueryResult> completion);
    }

    /** The status that a node periodically sends to the other nodes. */
    public record Told(String nodeId, Map<Integer, OfShard> shards, CatalogState catalog) {}

    /** The status of one replica. */
    public record OfShard(
            long term, boolean leads, @Nullable Configuration committed, boolean caughtUp) {}

    private record Leader(long term, String node) {}

    private final Host host;
    private final String self;
    private final ClusterLayout layout;
    private final Map<Integer, ShardHost> hosts = new TreeMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        public @Nullable ShardHost put(Integer shard, ShardHost replica) {
            host.opened(shard, replica.group());
            return super.put(shard, replica);
        }

        @Override
        public @Nullable ShardHost remove(Object shard) {
            host.closed((Integer) shard);
            return super.remove(shard);
        }
    };
    private final ClusterVersion version = new ClusterVersion();
    private final ShardMembers members = new ShardMembers();
    private final StorageUpkeep storageUpkeep;
    private final SplitOffs splitOffs = new SplitOffs();
    private final Peers peers;
    private final Identities identities;
    private final LocalReplicas replicas;
    private final ReplicaChanges changes;
    private final GoneShards gone;
    private final ControlProtocol control;
    private final Environment environment;
    private final Map<Integer, Leader> leaders = new HashMap<>();
    private final Map<String, Long> heardNanos = new TreeMap<>();
    private final Map<String, Told> told = new TreeMap<>();
    private @Nullable HeldReplicas kept;
    private boolean open;
    private CatalogState catalog = CatalogState.EMPTY;

    /**
     * Creates the components without opening any replica.
     *
     * @param layout the layout with which the cluster was formed
     * @param electionNanos the groups' election timeout
     * @param pieceBytes the size of a merge chunk, unless the chunk has grown
     * @param entryBytes the maximum size of a log entry with which a shard imports data during a merge
     */
    public NodeStack(
            Host host,
            NodeLog log,
            ClusterLayout layout,
            Checkpointer checkpointer,
            Map<Integer, RpcHandler> handlers,
            long electionNanos,
            int pieceBytes,
            int entryBytes) {
        this.host = host;
        this.self = host.name();
        this.layout = layout;
        this.peers = new Peers(self, host::wallMillis);
        this.identities =
                new Identities(Environment.SYSTEM, self, host.nodeId(), unused -> {}, host::wallMillis, unused -> {});
        splitOffs.onSplit(new SplitListener() {
            @Override
            public void onShardCreated(Owner child, Owner parent) {
                host.claims(List.of(claim(child), claim(parent)));
            }

            @Override
            public void onOwnerChanged(Owner owner) {
                host.claims(List.of(claim(owner)));
            }
        });
        this.replicas = new LocalReplicas(
                new RunningReplicas(
                        self,
                        hosts,
                        members,
                        new RunningReplicas.Serving() {
                            @Override
                            public void localAdded(int shard, ShardEndpoint endpoint) {
                                host.serves(shard, endpoint);
                            }

                            @Override
                            public void localGone(int shard) {
                                host.serves(shard, null);
                                leaders.remove(shard);
                            }
                        },
                        replica -> () -> {},
                        peers::others,
                        host::nanos),
                new Directory(),
                log,
                new ShardFactory(self, log, new Parts(), host.splitHost(splitOffs)),
                shard -> {
                    if (!checkpointer.isPending(shard)) {
                        checkpointer.requestUnhurried(shard);
                    }
                },
                splitOffs,
                new LocalReplicas.Workers(host::later, host::later, host::control),
                host::nanos);
        this.storageUpkeep = new StorageUpkeep(
                () -> hosts.values().stream().map(ShardHost::stateMachine).toList(), () -> 0, host::later, host::nanos);
        checkpointer.excludeWhile(group -> {
            ShardHost replica = hosts.get(group);
            return replica != null && !replica.stateMachine().unsafeChildren().isEmpty();
        });
        this.changes = new ReplicaChanges(self, hosts, identities, peers, host::call, electionNanos / 2);
        this.gone = new GoneShards(self, replicas::isGoneForGood, host::call);
        this.environment = new Environment() {
            @Override
            public long nanoTime() {
                return host.nanos();
            }

            @Override
            public <T> T get(CompletableFuture<T> future, long nanos)
                    throws InterruptedException, ExecutionException, TimeoutException {
                return host.get(future, nanos);
            }
        };
        this.control = new ControlProtocol(
                self,
                host::call,
                handlers::put,
                environment,
                hosts,
                changes,
                host::background,
                new SlotMoves.Sizes(pieceBytes, pieceBytes * 2L, pieceBytes * 64L, 8 << 20, entryBytes),
                version);
        handlers.put(RpcMethods.REMOVE_REPLICA, (from, payload, responder) -> {
            int shard = payload.getInt();
            host.control(() -> responder.reply(ReplicaProtocol.encode(removeShard(shard))));
        });
        handlers.put(RpcMethods.CREATE_REPLICA, (from, payload, responder) -> {
            ReplicaProtocol.Make request = ReplicaProtocol.Make.decode(payload);
            host.control(() -> responder.reply(make(request).encode()));
        });
    }

    private static Claim claim(SplitListener.Owner owner) {
        return new Claim(owner.shard(), owner.epoch(), owner.slots(), owner.replicas());
    }

    /** Returns the initial ownership claims of a cluster with this layout. */
    public static List<Claim> firstClaims(ClusterLayout layout) {
        return layout.placements().stream()
                .map(placement -> new Claim(placement.id(), placement.epoch(), placement.slots(), placement.replicas()))
                .toList();
    }

    // ---- life cycle

    /**
     * Opens the replicas that the directory holds.
     *
     * @param known whether the directory was part of the cluster before
     */
    public void open(boolean known) {
        List<ShardHost> made = replicas.recover(layout, known);
        identities.formed(layout);
        peers.layout(layout);
        members.open(layout, group -> null);
        for (ShardHost replica : made) {
            SplitListener.Owner owner = replica.owner(members.of(replica.group().groupId()));
            if (replica.group().groupId() != Catalog.GROUP && !owner.slots().isEmpty()) {
                host.claims(List.of(claim(owner)));
            }
            boolean preferred = self.equals(replica.preferredLeader());
            replicas.start(replica, group -> {
                if (preferred && !known) {
                    group.leadership().campaign();
                } else if (preferred) {
                    group.leadership().campaignSoon();
                }
            });
        }
        open = true;
    }

    /** Performs the work that is due every 100 ms. */
    public void poll() {
        replicas.checkChildren();
        storageUpkeep.poll();
    }

    /** Performs the repairs that are due a few times per second. This method blocks. */
    public void repair() {
        replicas.removeFormerMembers();
        if (host.disposableGraceMillis() > 0) {
            forgetGone();
        }
        changes.repair();
        hosts.values().forEach(this::prefer);
    }

    /** Forgets the members of merged shards, as a real node does. No node could leave the cluster otherwise. */
    private void forgetGone() {
        for (int group : catalog.orphans(members.all().keySet())) {
            boolean isHeardOf = told.entrySet().stream()
                    .anyMatch(news ->
                            peers.isUp(news.getKey()) && news.getValue().shards.containsKey(group));
            if (replicas.key(group) == null && !isHeardOf) {
                members.forget(group);
            }
        }
    }

    private Answer removeShard(int shard) {
        if (!open) {
            return Answer.later("it is not open");
        }
        String hindrance = replicas.removeShard(shard);
        return hindrance == null ? Answer.done("it has no replica of shard " + shard) : Answer.later(hindrance);
    }

    private ReplicaProtocol.Made make(ReplicaProtocol.Make request) {
        if (!open || !host.nodeId().equals(request.nodeId())) {
            return new ReplicaProtocol.Made(false, "its data directory is " + host.nodeId());
        }
        try {
            if (members.learn(request.shard(), request.committed())) {
                replicas.refresh(request.shard());
            }
            replicas.removeFormerMembers();
            return new ReplicaProtocol.Made(
                    true,
                    replicas.create(request.shard(), request.key(), request.origin())
                            .text());
        } catch (RuntimeException e) {
            return new ReplicaProtocol.Made(false, String.valueOf(e.getMessage()));
        }
    }

    /** Records the committed configuration of a local replica's group. */
    public void committed(int shard, Configuration configuration) {
        members.learn(shard, configuration);
        replicas.refresh(shard);
    }

    /** Records the leader of a local replica's group. */
    public void leads(int shard, long term, @Nullable String node) {
        Leader before = leaders.get(shard);
        if (node != null && (before == null || before.term <= term)) {
            leaders.put(shard, new Leader(term, node));
        } else if (node == null && before != null && before.term < term) {
            leaders.remove(shard);
        }
    }

    /** Returns the group's leader as known to this node, or null if no leader is known. */
    public @Nullable String leader(int shard) {
        Leader known = leaders.get(shard);
        return known == null ? null : known.node;
    }

    // ---- gossip

    /** Returns the status to send to the other nodes. */
    public Told tell() {
        Map<Integer, OfShard> shards = new TreeMap<>();
        hosts.forEach((shard, replica) -> {
            ReplicaStatus status = replica.group().status();
            boolean leads = status.role() == Role.LEADER;
            shards.put(
                    shard,
                    new OfShard(
                            status.term(),
                            leads,
                            leads || status.leader() == null ? status.committedConfiguration() : null,
                            replica.metered().caughtUp()));
        });
        return new Told(host.nodeId(), shards, catalog);
    }

    /** Processes the status of another node. */
    public void heard(String from, Told news) {
        heardNanos.put(from, host.nanos());
        peers.recordStatus(
                from,
                new NodeStatus(
                        "",
                        news.nodeId,
                        false,
                        "",
                        news.catalog.revision(),
                        Map.of(Peers.DISPOSABLE, Long.toString(host.disposableGraceMillis())),
                        List.of(),
                        Map.of(),
                        ClusterVersion.CURRENT,
                        NodeStatus.NO_CLOCK,
                        false));
        told.put(from, news);
        reachable(from, true);
        news.shards.forEach((shard, of) -> {
            if (of.committed != null && members.learn(shard, of.committed)) {
                replicas.refresh(shard);
            }
            if (!of.leads && of.committed != null) {
                gone.leaderless(from, shard);
                changes.leaderless(from, shard);
            }
            if (of.leads) {
                leads(shard, of.term, from);
            }
        });
        adopt(news.catalog);
    }

    /** Records whether a node is reachable. */
    public void reachable(String node, boolean isReachable) {
        if (!node.equals(self) && peers.reachable(node, isReachable)) {
            hosts.values()
                    .forEach(replica ->
                            replica.loop().execute(() -> replica.group().peerReachable(node, isReachable)));
        }
    }

    /** Marks the nodes that have been silent for too long as unreachable. */
    public void listen() {
        long now = host.nanos();
        heardNanos.forEach((node, when) -> {
            // Every report restarts the node's grace period, so a disposable node is reported only once.
            if (now - when > SILENCE_NANOS && (peers.isUp(node) || host.disposableGraceMillis() == 0)) {
                reachable(node, false);
            }
        });
    }

    // ---- the catalog

    /** Adopts a newer catalog revision, as every node does. */
    public void adopt(CatalogState state) {
        if (state.revision() <= catalog.revision()) {
            return;
        }
        catalog = state;
        version.raise(state.settings().version());
        host.claims(CatalogFollower.claims(state, members));
        List<Member> nodes =
                state.nodes().values().stream().map(CatalogNode::toMember).toList();
        ClusterLayout changed = identities.roster(new ClusterLayout.Roster(state.revision(), nodes));
        if (changed != null) {
            peers.layout(changed);
        }
        hosts.values().forEach(this::prefer);
    }

    private void prefer(ShardHost replica) {
        CatalogShard shard = catalog.group(replica.group().groupId());
        if (shard != null && shard.id() != Catalog.GROUP && replica.follows(catalog.revision())) {
            replica.prefer(shard.preferredLeader());
        }
    }

    /** Returns this node's copy of the catalog. */
    public CatalogState catalog() {
        return catalog;
    }

    /** Returns whether this node considers itself the catalog leader. */
    public boolean drives() {
        ShardHost replica = hosts.get(Catalog.GROUP);
        return replica != null && replica.group().status().role() == Role.LEADER;
    }

    /** Returns the store through which the catalog is read and written. */
    public CatalogStore store() {
        return new GroupCatalogStore(
                new GroupCatalogStore.Group() {
                    @Override
                    public void write(Command command, long deadlineNanos, Completion<CommandResult> completion) {
                        host.write(command, deadlineNanos, completion);
                    }

                    @Override
                    public void read(Query query, long deadlineNanos, Completion<QueryResult> completion) {
                        host.read(query, deadlineNanos, completion);
                    }
                },
                environment);
    }

    /** Returns the actions available to a placement driver on this node. */
    public Actions actions() {
        return host.actions(new ClusterActions(this::route, control, shard -> List.of(), version, environment));
    }

    private @Nullable ShardRoute route(int shard) {
        String leader = leader(shard);
        if (leader == null) {
            return null;
        }
        ShardRoute route = new ShardRoute(shard, 1, List.of(), List.of());
        route.learn(1, leader);
        return route;
    }

    /** Returns the observations available to a placement driver on this node. */
    public Observations sight() {
        return new Seen();
    }

    private final class Seen implements Observations {

        @Override
        public Map<Integer, ReplicaSet> members() {
            Map<Integer, ReplicaSet> groups = new HashMap<>();
            members.all().forEach((group, configuration) -> {
                Leader leader = leaders.get(group);
                Map<String, ReplicaState> byNode = new TreeMap<>();
                for (String member : configuration.members()) {
                    String node = MemberId.node(member);
                    boolean voter = configuration.isVoter(member);
                    byNode.put(node, new ReplicaState(node, voter, caughtUp(node, group, voter)));
                }
                groups.put(
                        group,
                        new ReplicaSet(
                                List.copyOf(byNode.values()),
                                leader == null ? null : leader.node,
                                configuration.version(),
                                leader == null ? 0 : leader.term));
            });
            return groups;
        }

        private boolean caughtUp(String node, int group, boolean voter) {
            if (node.equals(self)) {
                ShardHost replica = hosts.get(group);
                return replica != null && replica.metered().caughtUp();
            }
            Told news = told.get(node);
            OfShard of = news == null ? null : news.shards.get(group);
            return of == null ? voter : of.caughtUp;
        }

        @Override
        public Map<Integer, Long> sizes() {
            return Map.of();
        }

        @Override
        public int versionOf(Set<String> nodes) {
            return nodes.stream().allMatch(peers::isUp) ? ClusterVersion.CURRENT : ClusterVersion.FIRST;
        }

        @Override
        public Map<String, ObservedNode> nodes() {
            Map<String, ObservedNode> nodes = new TreeMap<>();
            ClusterLayout known = identities.layout();
            for (Member member : (known == null ? layout : known).members()) {
                String name = member.name();
                nodes.put(
                        name,
                        new ObservedNode(
                                peers.isUp(name),
                                peers.sinceMillis(name),
                                "",
                                Long.MAX_VALUE,
                                null,
                                host.disposableGraceMillis(),
                                false));
            }
            return nodes;
        }

        @Override
        public Loads loads() {
            return Loads.NONE;
        }
    }

    // ---- for checks

    /** Returns the replicas that are recorded in the directory, by shard. */
    public Map<Integer, String> held() {
        Map<Integer, String> held = new TreeMap<>();
        HeldReplicas present = kept;
        if (present != null) {
            present.held().forEach((shard, key) -> held.put(shard, MemberId.of(self, key.text())));
        }
        return held;
    }

    /**
     * Returns the shards that a split has created on this node, but whose local replica is not durable yet. The result
     * includes shards whose local replica does not exist yet.
     */
    public Set<Integer> unsettled() {
        Set<Integer> unsettled = new TreeSet<>();
        splitOffs.waiting().forEach(handed -> unsettled.add(handed.shard()));
        splitOffs.unsafe().forEach(handed -> unsettled.add(handed.shard()));
        hosts.values()
                .forEach(replica -> unsettled.addAll(replica.stateMachine().unsafeChildren()));
        return unsettled;
    }

    // ---- parts

    private final class Directory implements ReplicaRecords {

        @Override
        public String nodeId() {
            return host.nodeId();
        }

        @Override
        public Path path() {
            return host.directory();
        }

        @Override
        public @Nullable HeldReplicas replicas(ClusterLayout known) {
            Path file = host.directory().resolve(HeldReplicas.FILE);
            try {
                if (!host.files().exists(file)) {
                    return null;
                }
                kept = HeldReplicas.ofLines(CheckedText.read(
                        host.files(),
                        file,
                        HeldReplicas.KIND,
                        HeldReplicas.OLDEST_VERSION,
                        HeldReplicas.VERSION,
                        "there is no remedy"));
                return kept;
            } catch (IOException e) {
                throw new IllegalStateException("file " + file + ": " + e.getMessage(), e);
            }
        }

        @Override
        public void saveReplicas(HeldReplicas replicas) {
            try {
                CheckedText.replace(host.files(), host.directory(), HeldReplicas.FILE, replicas.toText());
                kept = replicas;
            } catch (IOException e) {
                throw new UncheckedIOException(
                        "file " + host.directory().resolve(HeldReplicas.FILE) + ": cannot be written", e);
            }
        }
    }

    private final class Parts implements ReplicaParts {

        @Override
        public NodeFiles files() {
            return host.files();
        }

        @Override
        public Path checkpoints(int group) {
            return host.checkpoints(group);
        }

        @Override
        public boolean acceptMemoryLoss() {
            return false;
        }

        @Override
        public ShardStateMachine machine(SplitOrigin birth) {
            return host.machine(birth.shard(), birth.epoch(), SlotRanges.of(birth.slots()));
        }

        @Override
        public ShardCheckpoints checkpoints(int group, ShardStateMachine machine, CheckpointDirectory directory) {
            return host.checkpointsOf(group, machine, directory);
        }

        @Override
        public ShardHost assemble(
                ShardFactory.Request request,
                int replicasHere,
                ShardStateMachine machine,
                ShardCheckpoints checkpoints,
                ShardRecovery.Recovered recovered) {
            Assembled made = host.assemble(
                    request.origin().shard(),
                    request.memberId(),
                    request.initial(),
                    machine,
                    checkpoints,
                    checkpoints.directory(),
                    recovered,
                    request.origin().preferredLeader());
            return new ShardHost(
                    request, new GroupFrames(request.memberId()), made.group, machine, checkpoints, made.endpoint);
        }

        @Override
        public void inParallel(int tasks, Consumer<Executor> work) {
            work.accept(Runnable::run);
        }
    }
}
