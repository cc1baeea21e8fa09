package io.elastickv.embedded.internal.node.membership;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.Discovered;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.TransportException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into a cluster: forms one with the seeds, joins an existing one, or rejoins after removal. Also answers
 * other nodes that do so. Thread-safe.
 */
public final class ClusterEntry {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterEntry.class);
    private static final long POLL_MILLIS = 100;
    private static final int MAX_REFUSALS = 3;
    private static final long FOUNDING_PATIENCE_NANOS = 10_000_000_000L;
    private static final long COME_BACK_NANOS = 1_000_000_000L;

    private final NodeConfig config;
    private final NodeConfig.Contacts contacts;
    private final @Nullable NodeDirectory directory;
    private final ClusterChannel channel;
    private final Membership membership;
    private final Peers peers;
    private final NodeThreads threads;
    private final Greeting greeting;
    private volatile @Nullable Formation formation;
    private volatile @Nullable Joining joining;
    private volatile @Nullable ClusterSearch search;

    /** Registers what it answers. */
    public ClusterEntry(NodeContext context, Membership membership) {
        this.config = context.config();
        this.contacts = config.network().contacts();
        this.directory = context.directory();
        this.channel = context.channel();
        this.membership = membership;
        this.peers = context.peers();
        this.threads = context.threads();
        this.greeting = new Greeting(this::hello, directory == null ? null : directory.layout(), membership);
        channel.rpc()
                .register(
                        Formation.METHOD_HELLO,
                        (from, payload, responder) ->
                                greeting.answer(Hello.decode(payload), hello -> responder.reply(hello.encode())));
    }

    /** What the node says of itself now. */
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
                layout);
    }

    /**
     * Brings the network up.
     *
     * @throws IllegalStateException if the port can't be used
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
     * Brings the node into a cluster as its configuration says: the one that it is to join, one of its own, or that of
     * the seeds. One of its own is there when this returns, unless it turns out that a cluster knows this node.
     * {@code entered} and {@code refused} are called on the control thread.
     */
    public void enter(Consumer<ClusterLayout> entered, Consumer<String> refused) {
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
        ClusterSearch way = new ClusterSearch(
                hello(null), contacts.founder(), this::searched, this::hasLeft, channel.rpc()::call, found -> {
                    if (found == null) {
                        form(List.of(channel.localAddress()), entered, refused);
                    } else if (directory == null) {
                        threads.control(() -> entered.accept(found));
                    } else {
                        join(List.of(), entered, refused);
                    }
                });
        search = way;
        threads.soonAndWhile(POLL_MILLIS, way::poll);
    }

    /** Whoever looks for this node may remember it, and the discovery may be late. */
    private Discovered searched() {
        Discovered found = discoveredAnd(contacts.seeds());
        List<PeerAddress> unnamed = callers().stream()
                .filter(caller -> !found.others().contains(caller))
                .toList();
        return unnamed.isEmpty()
                ? found
                : new Discovered(found.others(), "the discovery does not name " + unnamed + ", which call this node");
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
        CountDownLatch founded = new CountDownLatch(1);
        Formation way = form(
                List.of(channel.localAddress()),
                layout -> {
                    try {
                        entered.accept(layout);
                    } finally {
                        founded.countDown();
                    }
                },
                reason -> {
                    refused.accept(reason);
                    founded.countDown();
                });
        long deadlineNanos = System.nanoTime() + FOUNDING_PATIENCE_NANOS;
        try {
            while (!way.isRemembered()
                    && System.nanoTime() - deadlineNanos < 0
                    && !founded.await(10, TimeUnit.MILLISECONDS)) {
                // Who starts a node that is alone need not wait for it to be ready.
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Forms a cluster of the seeds, once all of them are there, or finds the one that they are. */
    private Formation form(List<PeerAddress> seeds, Consumer<ClusterLayout> formed, Consumer<String> refused) {
        Formation way = new Formation(
                hello(null),
                seeds,
                this::callers,
                this::hasLeft,
                channel.rpc()::call,
                layout -> threads.control(() -> formed.accept(layout)),
                member -> {
                    List<PeerAddress> others = new ArrayList<>(seeds);
                    others.remove(member);
                    others.remove(channel.localAddress());
                    others.add(0, member);
                    join(others, formed, refused);
                },
                refused);
        formation = way;
        greeting.forms(way);
        threads.soonAndWhile(POLL_MILLIS, way::poll);
        return way;
    }

    private List<PeerAddress> callers() {
        return peers.others().stream()
                .filter(node -> !channel.isStorageless(node))
                .map(channel::addressOf)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Joins the cluster that has members at these addresses. */
    private void join(List<PeerAddress> members, Consumer<ClusterLayout> joined, Consumer<String> refused) {
        Joining way = new Joining(
                new JoinProtocol.Join(
                        config.name(),
                        Objects.requireNonNull(directory).nodeId(),
                        channel.localAddress(),
                        config.placement().zone(),
                        ClusterVersion.CURRENT,
                        contacts.discovery() != null),
                () -> discoveredAnd(members).others(),
                this::hasLeft,
                channel.rpc()::call,
                layout -> threads.control(() -> joined.accept(layout)),
                refused);
        joining = way;
        threads.soonAndWhile(POLL_MILLIS, way::poll);
    }

    /** Joins the cluster that has given this node up, with the directory that it has: what is in it is replaced. */
    public void comeBack() {
        ClusterLayout known = Objects.requireNonNull(membership.layout());
        join(
                addresses(known),
                joined -> {
                    // Who was asked may not have heard yet that it was given up, and take it for a member.
                    if (joined.isOlderThan(known)) {
                        threads.after(COME_BACK_NANOS, () -> threads.control(this::comeBack));
                    }
                },
                reason ->
                        LOG.error("node {} cannot join again, it stores nothing any more: {}", config.name(), reason));
    }

    /**
     * How the node is reached, and whom it looks for at the start.
     *
     * @param directory null if the node is storage-less
     */
    public static ChannelConfig channel(NodeConfig config, @Nullable NodeDirectory directory, ClusterVersion version) {
        long incarnation = directory == null ? System.currentTimeMillis() : directory.incarnation();
        NodeConfig.Contacts contacts = config.network().contacts();
        ClusterLayout known = directory == null ? null : directory.layout();
        return ChannelConfig.builder(
                        "elastickv", config.name(), config.network().address(), incarnation)
                .seeds(known == null ? contacts.listed() : addresses(known))
                .bindAddress(config.network().bindAddress())
                .discovery(known == null ? contacts.discovery() : discoveryOfMember(contacts, known))
                .tls(config.network().tls())
                .version(version)
                .storageless(config.storageless())
                .linkFilter(config.network().linkFilter())
                .maxOutboxBytesPerPeer(MemoryLimits.HERE.outboxBytes())
                .build();
    }

    /** The lists may say where the members have moved to, or name second addresses of them, as a discovery may. */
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

    /** What is in the way as long as the node is in no cluster. */
    public String problem() {
        return withRefusals(waitsFor());
    }

    /** A problem, and the refused connections that may be its cause. */
    public String withRefusals(String problem) {
        return Stream.concat(Stream.of(problem), channel.refusals().stream().limit(MAX_REFUSALS))
                .collect(Collectors.joining("; "));
    }

    private String waitsFor() {
        ClusterSearch searching = search;
        Joining way = joining;
        Formation forming = formation;
        if (way != null) {
            return "it has not joined its cluster: " + way.problem();
        }
        return forming != null ? forming.problem() : searching != null ? searching.problem() : "it is starting";
    }

    /** Gives up. */
    public void stop() {
        ClusterSearch searching = search;
        if (searching != null) {
            searching.stop();
        }
        Formation forming = formation;
        if (forming != null) {
            forming.stop();
        }
        Joining way = joining;
        if (way != null) {
            way.stop();
        }
    }
}
