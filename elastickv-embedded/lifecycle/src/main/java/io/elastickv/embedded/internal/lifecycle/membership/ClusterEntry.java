package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.replicas.control.ShardWarmUp;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.Discovered;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcSender;
import io.elastickv.embedded.internal.transport.TransportException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into a cluster. The node may form a cluster with the seeds (the configured initial members), join an
 * existing cluster, or rejoin a cluster that has removed the node. This class also answers the requests of other nodes
 * that are entering a cluster. Thread-safe.
 */
public final class ClusterEntry {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterEntry.class);
    private static final long POLL_MILLIS = 100;
    private static final int MAX_REFUSALS = 3;
    private static final long FOUNDING_TIMEOUT_NANOS = 10_000_000_000L;

    private final NodeConfig config;
    private final NodeConfig.Contacts contacts;
    private final @Nullable NodeDirectory directory;
    private final NodeChannel channel;
    private final Membership membership;
    private final Peers peers;
    private final NodeThreads threads;
    private final Greeting greeting;
    private final Router router;
    private final OutsiderReasons outsiders;
    private volatile @Nullable Formation formation;
    private volatile @Nullable Joining joining;
    private volatile @Nullable ClusterSearch search;
    private volatile boolean listed;

    /** Registers the handler for hello requests. */
    public ClusterEntry(NodeContext context, Membership membership) {
        this.config = context.config();
        this.contacts = config.network().contacts();
        this.directory = context.directory();
        this.channel = context.channel();
        this.membership = membership;
        this.peers = context.peers();
        this.threads = context.threads();
        this.router = context.router();
        this.outsiders = new OutsiderReasons(channel.rpc()::call);
        this.greeting = new Greeting(this::hello, directory == null ? null : directory.layout(), membership);
        channel.rpc()
                .register(
                        RpcMethods.HELLO,
                        (from, payload, responder) ->
                                greeting.answer(Hello.decode(payload), hello -> responder.reply(hello.encode())));
    }

    /** Tells the storage-less nodes that ask why this node is in no cluster. The source may block briefly. */
    public void explainWith(Supplier<String> reason) {
        channel.rpc()
                .register(
                        RpcMethods.WHY_OUTSIDE,
                        (from, payload, responder) -> threads.callbacks()
                                .execute(() -> responder.reply(reason.get().getBytes(StandardCharsets.UTF_8))));
    }

    /** Returns the hello that currently describes this node. */
    public Hello hello() {
        return greeting.hello();
    }

    private Hello hello(@Nullable ClusterLayout layout) {
        return new Hello(
                config.name(),
                directory == null ? "" : directory.nodeId(),
                config.storageless(),
                channel.localAddress(),
                config.placement().shards(),
                config.placement().replicationFactor(),
                Formation.ordered(contacts.seeds()),
                router.isHeld() ? null : layout);
    }

    /**
     * Starts the network.
     *
     * @throws IllegalStateException if the port cannot be used
     */
    public void startNetwork() {
        try {
            channel.start();
        } catch (TransportException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        LOG.debug(
                "node {} listens at {}{}",
                config.name(),
                channel.localAddress(),
                config.storageless()
                        ? ", without storage"
                        : ", data in " + config.storage().dataDirectory());
    }

    /**
     * Starts to bring the node into a cluster. Depending on the configuration, the node does one of the following:
     *
     * <ul>
     *   <li>It joins an existing cluster at given addresses.
     *   <li>It searches for a cluster among the addresses that a discovery function returns.
     *   <li>It founds a cluster alone.
     *   <li>It forms a cluster together with the seeds, which are the configured initial members.
     * </ul>
     *
     * <p>If the node is configured to found a cluster alone, this method blocks until the new cluster exists. The
     * method returns earlier if the node finds an existing cluster that knows the node as a current or former member.
     * The callbacks {@code entered} and {@code refused} run on the node's control thread.
     */
    public void enter(Consumer<ClusterLayout> entered, Consumer<String> refused) {
        channel.onOutdated(reason -> threads.control(() -> {
            // A member must not end because another cluster has taken over the address of a former peer.
            if (membership.layout() == null) {
                refused.accept(reason);
            }
        }));
        if (!contacts.join().isEmpty()) {
            greeting.joins();
            join(contacts.join(), entered, refused);
        } else if (contacts.discovery() != null && (contacts.seeds().isEmpty() || directory == null)) {
            search(entered, refused);
        } else if (contacts.seeds().isEmpty() && directory != null) {
            found(entered, refused);
        } else {
            form(contacts.seeds(), entered, refused);
        }
    }

    private void search(Consumer<ClusterLayout> entered, Consumer<String> refused) {
        ClusterSearch attempt = new ClusterSearch(
                hello(null), contacts.founder(), this::searched, this::hasLeft, questions(), found -> {
                    if (found == null) {
                        form(List.of(channel.localAddress()), entered, refused);
                    } else if (directory == null) {
                        threads.control(() -> entered.accept(found));
                    } else {
                        join(List.of(), entered, refused);
                    }
                });
        search = attempt;
        threads.soonAndWhile(POLL_MILLIS, attempt::poll);
    }

    /**
     * Returns the addresses at which to search for a cluster: the configured seeds and the discovered addresses.
     *
     * <p>This node must not found a new cluster while an unexpected node is contacting it. A node is unexpected if its
     * address is neither a configured seed nor a discovered address. Such contact suggests that discovery is out of
     * date, and has missed a cluster to which this node already belongs. This method then marks its list of addresses
     * as incomplete, which prevents the founding.
     */
    private Discovered searched() {
        Discovered found = discoveredAnd(contacts.seeds());
        List<PeerAddress> unnamed = callers().stream()
                .filter(caller -> !found.others().contains(caller))
                .toList();
        return unnamed.isEmpty()
                ? found
                : new Discovered(
                        found.others(),
                        "the nodes at " + unnamed + " are contacting this node, but the discovery does not list them");
    }

    private Discovered discoveredAnd(List<PeerAddress> listed) {
        Discovered found = channel.discovered();
        return new Discovered(
                Stream.concat(listed.stream(), found.others().stream())
                        .distinct()
                        .toList(),
                found.gap());
    }

    private boolean hasLeft(ClusterLayout layout) {
        return directory != null && directory.hasLeft(layout);
    }

    private void found(Consumer<ClusterLayout> entered, Consumer<String> refused) {
        CompletableFuture<Boolean> founded = new CompletableFuture<>();
        Formation attempt = form(
                List.of(channel.localAddress()),
                layout -> {
                    try {
                        entered.accept(layout);
                    } finally {
                        founded.complete(true);
                    }
                },
                reason -> {
                    refused.accept(reason);
                    founded.complete(true);
                });
        long deadlineNanos = config.environment().nanoTime() + FOUNDING_TIMEOUT_NANOS;
        // The application can use a single-node cluster as soon as the node has started.
        while (!attempt.isRemembered()
                && config.environment().nanoTime() - deadlineNanos < 0
                && !config.environment().await(founded, 10_000_000L)) {
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException(
                        "node " + config.name() + " was interrupted while founding its cluster",
                        new InterruptedException());
            }
        }
    }

    /**
     * Forms a cluster once all seeds (the configured initial members) have responded, or finds the cluster to which the
     * seeds already belong.
     */
    private Formation form(List<PeerAddress> seeds, Consumer<ClusterLayout> formed, Consumer<String> refused) {
        Formation attempt = new Formation(
                config.environment(),
                hello(null),
                seeds,
                this::callers,
                this::hasLeft,
                questions(),
                layout -> threads.control(() -> formed.accept(layout)),
                member -> {
                    List<PeerAddress> others = new ArrayList<>(seeds);
                    others.remove(member);
                    others.remove(channel.localAddress());
                    others.add(0, member);
                    join(others, formed, refused);
                },
                refused);
        formation = attempt;
        greeting.forms(attempt);
        threads.soonAndWhile(POLL_MILLIS, attempt::poll);
        return attempt;
    }

    private RpcSender<PeerAddress> questions() {
        return config.storageless() ? outsiders : channel.rpc()::call;
    }

    private List<PeerAddress> callers() {
        return peers.others().stream()
                .filter(node -> !channel.isStorageless(node))
                .map(channel::addressOf)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Joins the cluster that has members at the given addresses. */
    private void join(List<PeerAddress> members, Consumer<ClusterLayout> joined, Consumer<String> refused) {
        joinThrough(() -> discoveredAnd(members).others(), layout -> !hasLeft(layout), joined, refused);
    }

    /** Records that this node has entered itself in its meeting place, where the members must then find it. */
    public void markAsListed() {
        listed = true;
    }

    /** Returns the outcome of the latest join request, or null if the node has not asked to join. */
    public @Nullable String joinProblem() {
        Joining attempt = joining;
        return attempt == null ? null : attempt.problem();
    }

    /** Joins a cluster through the nodes at changing addresses, provided that {@code wanted} accepts the cluster. */
    public void joinThrough(
            Supplier<List<PeerAddress>> addresses,
            Predicate<ClusterLayout> wanted,
            Consumer<ClusterLayout> joined,
            Consumer<String> refused) {
        Joining attempt = new Joining(
                config.environment(),
                () -> new JoinProtocol.Join(
                        config.name(),
                        Objects.requireNonNull(directory).nodeId(),
                        channel.localAddress(),
                        config.placement().zone(),
                        ClusterVersion.CURRENT,
                        contacts.discovery() != null || config.deployment().disposable(),
                        listed && membership.layout() == null),
                addresses,
                wanted.negate(),
                channel.rpc()::call,
                layout -> threads.control(() -> joined.accept(layout)),
                refused);
        joining = attempt;
        // Warm up the JVM's shard code first, and only then ask to join. The cluster may move busy shards to this node
        // as soon as it has joined.
        ShardWarmUp.runOnce(config, threads.splits(), () -> threads.soonAndWhile(POLL_MILLIS, attempt::poll));
    }

    /**
     * Asks to join the cluster again after the cluster has removed this node. The node's data directory stays at the
     * same path, but the directory's contents are replaced.
     */
    public void rejoin() {
        ClusterLayout known = Objects.requireNonNull(membership.layout());
        joinThrough(
                // The members that this node knows may all have been replaced in the meantime.
                () -> Stream.of(discoveredAnd(addresses(known)).others(), callers(), ownAddressIfLeader())
                        .flatMap(List::stream)
                        .distinct()
                        .toList(),
                layout -> !hasLeft(layout),
                joined -> {
                    // The member that responded may not know yet that this node was removed, and may still list this
                    // node as a member. So try again if the response's member list is older than the list that this
                    // node already knows.
                    if (joined.isOlderThan(known)) {
                        threads.after(Backoff.SLOW.firstNanos(), () -> threads.control(this::rejoin));
                    }
                },
                reason -> LOG.error(
                        "node {} cannot rejoin its cluster and no longer stores data: {}", config.name(), reason));
    }

    /** A node that has rebuilt the catalog from the log may find its own removal there, and no other member. */
    private List<PeerAddress> ownAddressIfLeader() {
        ShardRoute route = router.route(Catalog.GROUP);
        return route != null && config.name().equals(route.leader()) ? List.of(channel.localAddress()) : List.of();
    }

    /**
     * Returns the transport configuration, including the node's own address and the addresses to contact at startup.
     *
     * @param directory the data directory, or null if the node is storage-less
     */
    public static ChannelConfig channel(
            NodeConfig config, @Nullable NodeDirectory directory, ClusterVersion version, Slowdown slowdown) {
        long incarnation = directory == null ? config.environment().wallMillis() : directory.incarnation();
        NodeConfig.Contacts contacts = config.network().contacts();
        ClusterLayout known = directory == null ? null : directory.layout();
        return ChannelConfig.builder(
                        "elastickv", config.name(), config.network().address(), incarnation)
                .seeds(known == null ? contacts.listed() : addresses(known))
                .bindAddress(config.network().bindAddress())
                .discovery(known == null ? contacts.discovery() : discoveryOfMember(contacts, known))
                .tls(config.network().tls())
                .version(version)
                .linksMayRest(() -> version.isActive(ClusterFeature.RESTING_LINKS))
                .slowdown(slowdown)
                .storageless(config.storageless())
                .linkFilter(config.network().linkFilter())
                .maxOutboxBytesPerPeer(MemoryLimits.HERE.outboxBytes())
                .build();
    }

    /**
     * Returns the function with which a member of the cluster looks for further addresses of its peers. The result is
     * the user's discovery function, if one is configured.
     *
     * <p>If the user has configured no discovery function, the configured seed and join addresses serve as the source
     * of further peer addresses. Only addresses that the stored member list ({@code known}) lacks are used. They are
     * worth trying, because a member may have moved to one of them or may have two addresses. If there is no such
     * address, this method returns null.
     */
    private static @Nullable Callable<List<PeerAddress>> discoveryOfMember(
            NodeConfig.Contacts contacts, ClusterLayout known) {
        List<PeerAddress> unknown = contacts.listed().stream()
                .filter(address -> known.members().stream().noneMatch(member -> member.isAt(address)))
                .toList();
        return contacts.discovery() != null || unknown.isEmpty() ? contacts.discovery() : () -> unknown;
    }

    private static List<PeerAddress> addresses(ClusterLayout layout) {
        return layout.members().stream()
                .map(member -> new PeerAddress(member.host(), member.port()))
                .toList();
    }

    /** Describes why the node is not in a cluster yet. */
    public String problem() {
        return withRefusals(waitsFor() + outsiders.describe());
    }

    /**
     * Appends a list of recently refused connections to the description of a problem, because the refusals may have
     * caused the problem.
     */
    public String withRefusals(String problem) {
        return Stream.concat(Stream.of(problem), channel.refusals().stream().limit(MAX_REFUSALS))
                .collect(Collectors.joining("; "));
    }

    private String waitsFor() {
        ClusterSearch searching = search;
        Joining attempt = joining;
        Formation forming = formation;
        if (attempt != null) {
            return "the node has not joined its cluster: " + attempt.problem();
        }
        return forming != null ? forming.problem() : searching != null ? searching.problem() : "the node is starting";
    }

    /** Stops all attempts to enter a cluster. */
    public void stop() {
        ClusterSearch searching = search;
        if (searching != null) {
            searching.stop();
        }
        Formation forming = formation;
        if (forming != null) {
            forming.stop();
        }
        Joining attempt = joining;
        if (attempt != null) {
            attempt.stop();
        }
    }
}
