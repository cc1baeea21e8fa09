package io.elastickv.embedded.internal.lifecycle.disposable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.LostMajority;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link LocalNode} with the components of a real data node. Thread-safe. */
final class RunningNode implements LocalNode {

    private static final Logger LOG = LoggerFactory.getLogger(RunningNode.class);

    /** The attribute with which a member announces its {@link Stage}. */
    private static final String STAGE = "elastickv.stop";

    private static final String LOSSES = "elastickv.losses";

    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(3);
    private static final long LOOP_NANOS = 2_000_000_000L;

    private final NodeAccess node;
    private final NodeContext context;
    private final NodeConfig config;
    private final NodeDirectory directory;
    private final Peers peers;
    private final LocalBackups backups;
    private final boolean arbitrated;

    /** The addresses that this class has passed to the channel, by name. Used only by {@link #contact}. */
    private final Map<String, String> contacted = new HashMap<>();

    private final AtomicBoolean joins = new AtomicBoolean();

    @GuardedBy("this")
    private boolean closing;

    /** The cluster to join, empty for any cluster, or null for none. */
    private volatile @Nullable String target;

    RunningNode(NodeAccess node) {
        this.node = node;
        this.context = node.context();
        this.config = context.config();
        this.directory = Objects.requireNonNull(context.directory());
        this.peers = context.peers();
        this.backups = new LocalBackups(node, directory.path());
        this.arbitrated = directory.arbitratesPairs();
    }

    @Override
    public Instance self() {
        String address = context.channel().localAddress().toString();
        return new Instance(directory.nodeId(), config.name(), address, arbitrated, false);
    }

    @Override
    public NodeView view() {
        ClusterLayout layout = node.membership().layout();
        Map<String, String> members = new TreeMap<>();
        Map<String, Peer> present = new TreeMap<>();
        if (layout != null) {
            layout.members().forEach(one -> members.put(one.name(), String.valueOf(layout.nodeIdOf(one.name()))));
            // The layout follows the catalog with a delay, in which a node that has joined again would seem released.
            CatalogState newest = node.placement().catalog().state();
            ClusterLayout.Roster roster = layout.roster();
            if (roster != null
                    && newest.revision() > roster.revision()
                    && newest.nodes().containsKey(config.name())) {
                members.putIfAbsent(config.name(), directory.nodeId());
            }
            present.put(
                    config.name(),
                    new Peer(directory.nodeId(), stage(node.gossip().attributes())));
        }
        for (String name : peers.others()) {
            NodeStatus status = peers.liveStatus(name);
            if (status != null && !status.storageless()) {
                present.put(name, new Peer(status.nodeId(), stage(status.attributes())));
            }
        }
        ShardHost catalog = context.hosts().get(Catalog.GROUP);
        return new NodeView(
                layout == null ? "" : layout.clusterIdText(),
                context.router().isHeld(),
                members,
                node.placement().catalog().state().nodes().values().stream()
                        .filter(member -> member.lifecycle() == NodeState.Lifecycle.DRAINING)
                        .map(CatalogNode::name)
                        .collect(Collectors.toSet()),
                present,
                Set.copyOf(peers.others()),
                catalog != null && catalog.group().status().role() == Role.LEADER,
                node.watch().missing().isEmpty());
    }

    private static Stage stage(Map<String, String> attributes) {
        return Stream.of(Stage.values())
                .filter(stage -> stage.name().equals(attributes.get(STAGE)))
                .findFirst()
                .orElse(Stage.SERVING);
    }

    @Override
    public void contact(Collection<Instance> instances) {
        // Of two instances with the same name, the later one has replaced the earlier one.
        Map<String, String> listed = new HashMap<>();
        instances.forEach(one -> listed.put(one.name(), one.address()));
        listed.forEach((name, address) -> {
            if (!peers.isUp(name) && !address.equals(contacted.put(name, address))) {
                context.channel().learnPeer(name, PeerAddress.parse(address));
            }
        });
        ClusterLayout layout = node.membership().layout();
        for (String name : List.copyOf(contacted.keySet())) {
            if (!listed.containsKey(name)) {
                contacted.remove(name);
                if (layout == null || layout.member(name).isEmpty()) {
                    context.channel().forgetPeer(name);
                }
            }
        }
    }

    @Override
    public void join(String cluster) {
        aimAt(cluster);
        if (joins.compareAndSet(false, true)) {
            Predicate<ClusterLayout> wanted =
                    layout -> "".equals(target) || layout.clusterIdText().equals(target);
            node.entry()
                    .joinThrough(this::joinAddresses, wanted, node.host()::open, reason -> fail("refused: " + reason));
        }
    }

    @Override
    public void listed(boolean latecomer) {
        node.entry().markAsListed();
        if (latecomer) {
            peers.markAsLatecomer();
            node.gossip().attributes().put(Peers.LATECOMER, "true");
        }
    }

    @Override
    public void announceLosses(long losses) {
        node.gossip().attributes().put(LOSSES, Long.toString(losses));
    }

    @Override
    public Optional<String> catalogLeader() {
        return Optional.ofNullable(context.hosts().get(Catalog.GROUP))
                .map(host -> host.group().status().leader())
                .map(MemberId::node);
    }

    @Override
    public OptionalLong lossesKnownTo(Collection<String> nodes) {
        return nodes.stream()
                .map(peers::liveStatus)
                .map(status -> status == null ? "" : status.attributes().getOrDefault(LOSSES, ""))
                .filter(losses -> losses.matches("\\d{1,18}"))
                .mapToLong(Long::parseLong)
                .max();
    }

    @Override
    public void stopJoining() {
        aimAt(null);
    }

    /** Makes the channel drop the messages of all other clusters. */
    private void aimAt(@Nullable String cluster) {
        if (!Objects.equals(cluster, target) && node.membership().layout() == null) {
            target = cluster;
            context.channel()
                    .setClusterId(
                            cluster == null || cluster.isEmpty()
                                    ? new byte[layoutToFound().clusterId().length]
                                    : HexFormat.of().parseHex(cluster));
        }
    }

    private List<PeerAddress> joinAddresses() {
        return target == null
                ? List.of()
                : peers.staying().stream()
                        .map(peers::liveStatus)
                        .filter(status -> status != null && !status.storageless())
                        .map(status -> PeerAddress.parse(status.address()))
                        .toList();
    }

    @Override
    public ClusterLayout layoutToFound() {
        PeerAddress address = context.channel().localAddress();
        return new ClusterLayout(
                List.of(new Member(config.name(), address.host(), address.port(), directory.nodeId())),
                config.placement().shards(),
                config.placement().replicationFactor());
    }

    @Override
    public String clusterToFound() {
        return layoutToFound().clusterIdText();
    }

    @Override
    public boolean load(InputStream backup) throws IOException {
        return backups.load(backup);
    }

    @Override
    public void found(long floorMillis, ClusterRecord record, LogRestore.@Nullable Restored restored)
            throws IOException {
        node.entry().stop();
        context.router().hold();
        if (restored != null) {
            node.replicas()
                    .restored()
                    .adopt(
                            layoutToFound(),
                            restored.catalog(),
                            restored.states().take());
            node.placement().continueFrom(restored.catalog().settings().version());
        } else if (record.state != ClusterRecord.State.NEW) {
            node.placement().continueFrom(record.version);
        }
        CompletableFuture<Boolean> opened = new CompletableFuture<>();
        context.threads().control(() -> {
            try {
                node.host().open(layoutToFound());
            } finally {
                opened.complete(true);
            }
        });
        while (!opened.isDone() || !node.placement().hasStartingVersion()) {
            if (hasEnded() || !config.environment().pause(5)) {
                throw new IOException("the node has ended");
            }
        }
        if (!node.membership().clusterId().equals(clusterToFound())) {
            throw new IOException("the node has entered another cluster");
        }
        backups.restore(restored == null ? floorMillis : restored.floorMillis());
    }

    @Override
    public synchronized void release() {
        if (!closing) {
            context.router().release();
            node.gossip().broadcast();
        }
    }

    /** Keeps a cluster that this node is founding from ever serving. */
    synchronized void closing() {
        closing = true;
    }

    @Override
    public Map<Integer, Pair> pairs() {
        if (!arbitrated) {
            return Map.of();
        }
        Map<Integer, Pair> pairs = new ConcurrentHashMap<>();
        onEachReplica((host, done) -> {
            Pair pair = host.group().leadership().pair();
            if (pair != null) {
                pairs.put(host.group().groupId(), pair);
            }
            done.run();
        });
        return Map.copyOf(pairs);
    }

    @Override
    public Set<Integer> unavailableGroups() {
        return node.watch().missing().keySet();
    }

    /** Runs a task on the event loop of each replica, and returns whether all tasks have finished in time. */
    private boolean onEachReplica(BiConsumer<ShardHost, Runnable> task) {
        List<ShardHost> hosts = List.copyOf(context.hosts().values());
        CompletableFuture<?>[] all = hosts.stream()
                .map(host -> {
                    CompletableFuture<Boolean> done = new CompletableFuture<>();
                    host.loop().executeUnlessEnded(() -> task.accept(host, () -> done.complete(true)));
                    return done;
                })
                .toArray(CompletableFuture<?>[]::new);
        return config.environment().await(CompletableFuture.allOf(all), LOOP_NANOS);
    }

    @Override
    public void outlive(int group, Pair pair) {
        ShardHost host = context.hosts().get(group);
        if (host != null) {
            host.loop().executeUnlessEnded(() -> host.group().leadership().outlive(pair));
        }
    }

    @Override
    public boolean isStillLoserOf(int group, Pair verdict) {
        ShardHost host = context.hosts().get(group);
        return host != null
                && host.member().equals(verdict.partner())
                && host.group().status().committedConfiguration().version() <= verdict.version();
    }

    @Override
    public int directoriesAfter(String member, Predicate<String> matches) {
        return node.membership().identities().directoriesAfter(member, matches);
    }

    @Override
    public List<LostMajority> lostMajorities(Set<String> lost) {
        return node.majorities().find(lost, config.environment().nanoTime() + RECOVERY_TIMEOUT.toNanos());
    }

    @Override
    public void goOnWithout(Set<String> lost) {
        node.majorities().goOnWithout(lost, config.environment().nanoTime() + RECOVERY_TIMEOUT.toNanos());
    }

    @Override
    public void drain(String member) {
        node.placement().view().requestDrain(member, true);
    }

    @Override
    public boolean mayHaveOldDrain() {
        return node.placement().mayHaveOldDrain();
    }

    @Override
    public void stay() {
        node.placement().view().requestDrain(config.name(), false);
    }

    @Override
    public List<String> latecomers() {
        return peers.latecomerDirectories();
    }

    @Override
    public boolean isDisposable(String member) {
        return peers.disposableGraceMillis(member, config.disposableGraceMillis()) > 0;
    }

    @Override
    public boolean hasLeft(String member) {
        CatalogState catalog = node.placement().catalog().state();
        return !catalog.nodes().containsKey(member) && catalog.hasReleased(member, 0);
    }

    @Override
    public void enter(Stage stage) {
        if (stage == Stage.CLOSED) {
            node.host().closeServices();
        } else if (stage == Stage.SEALED) {
            context.router().gate().close();
            if (!onEachReplica((host, done) -> host.group().afterPendingProposals(() -> endKeyLeases(host, done)))) {
                throw new UnavailableException("some writes are still in progress");
            }
        }
        node.gossip().attributes().put(STAGE, stage.name());
        node.gossip().broadcast();
    }

    /** A successor may write as soon as this node has left the record, and knows nothing of the key leases. */
    private static void endKeyLeases(ShardHost host, Runnable done) {
        LeaseKeeper leases = host.group().leases();
        if (leases == null) {
            done.run();
        } else {
            leases.keys().revokeAll(done);
        }
    }

    @Override
    public Export export(Duration timeout) throws IOException {
        return backups.export(timeout);
    }

    @Override
    public void reportBlocked(@Nullable String reason) {
        node.watch().blocked(reason);
    }

    @Override
    public void reportLoss(String description) {
        LOG.warn("node {}: a loss of data was accepted: {}", config.name(), description);
        context.events().fire(new ClusterEvent.LossAccepted(description));
    }

    @Override
    public void fail(String reason) {
        context.router().gate().close();
        node.host().fail(reason);
    }

    @Override
    public boolean hasEnded() {
        return node.host().hasEnded();
    }
}
