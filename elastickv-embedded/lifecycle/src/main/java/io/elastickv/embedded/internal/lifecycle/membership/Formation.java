package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forms a cluster from the seeds (the configured initial members), or finds the cluster to which the seeds already
 * belong.
 *
 * <p>As in etcd, the initial members of a cluster are fixed in advance. Every initial member is configured with the
 * same seed list, which contains the addresses of all initial members. The cluster forms in three steps:
 *
 * <ul>
 *   <li>Each member exchanges hellos (messages that describe the sender) with the other members until all have
 *       responded.
 *   <li>From the hellos alone, every member computes the same <em>layout</em>: the members, the number of shards and
 *       the replication factor.
 *   <li>Each member saves the layout to disk before participating in the cluster.
 * </ul>
 *
 * <p>The cluster records which data directory each member uses. A member that returns with an empty directory receives
 * that record from the other members, but must wait until they accept the new directory.
 *
 * <p>A member that has lost its data directory participates without its former replicas. Recreating the replicas empty
 * would be unsafe, because the empty replicas would vote as if they still had their logs.
 *
 * <p>A node with an empty data directory may be a member of an existing cluster that has merely lost its data. Such a
 * node must not form a new cluster. Asking the seeds (the configured initial members) is not enough, because the node
 * may be known only to members that joined later.
 *
 * <p>A node with an empty data directory waits briefly before it agrees to form a new cluster. If the node is really a
 * member that has lost its data, the other members are still trying to contact its address, so the node hears from them
 * during the wait. As long as any cluster lists the node as a current or former member, the node does not agree to form
 * a new one.
 *
 * <p>If the initial members were started with conflicting settings, each member logs the conflict and waits. The
 * members do not fail, because one member's mistake must not stop the others. When the misconfigured member restarts
 * with corrected settings, it sends the new settings to the other members. The new settings replace the old settings,
 * and the cluster can form.
 *
 * <p>Thread-safe. The outcome is reported once.
 */
final class Formation {

    private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

    /**
     * The number of calls to {@link #poll} that this node waits before offering to form a new cluster. The wait lets a
     * node that has lost its data find out that it is still a member of an existing cluster.
     *
     * <p>Four polls take about 400 ms, which is enough to hear from an existing cluster. The cluster's members try to
     * contact this node at least every 300 ms. At its next poll, at most 100 ms later, this node asks the contacting
     * member about its cluster.
     */
    static final int LISTENING_POLLS = 4;

    static final RpcMethod<Hello> HELLO = new RpcMethod<>(RpcMethods.HELLO, 1_000_000_000L, Hello::decode);

    private final Hello self;
    private final Environment environment;
    /**
     * The hello (self-description) that this node sends while it is not willing to form a cluster. The hello claims
     * that this node stores no data, so that no receiver forms a cluster with this node.
     */
    private final Hello guest;

    private final List<PeerAddress> seeds;
    private final Supplier<List<PeerAddress>> callers;
    private final Predicate<ClusterLayout> left;
    private final RpcSender<PeerAddress> questions;
    private final Consumer<ClusterLayout> formed;
    private final Consumer<PeerAddress> removed;
    private final Consumer<String> refused;
    /** The latest hello (self-description) of each seed node that belongs to no cluster yet, by the seed's address. */
    private final Map<String, Hello> answers = new TreeMap<>();

    /** The reasons why seeds that belong to a cluster do not admit this node, by seed address. */
    private final Map<String, String> rejections = new TreeMap<>();

    /**
     * The addresses of the nodes, seeds or not, that remember this node from an existing cluster. A node's address is
     * added in two cases:
     *
     * <ul>
     *   <li>Its cluster once had this node as a member, but has removed this node.
     *   <li>Its cluster still has this node as a member, but with a data directory other than the one that this node
     *       uses now.
     * </ul>
     */
    private final Set<String> remembering = new TreeSet<>();

    private @Nullable String disagreement;
    private int polls;
    /**
     * The callers that have sent this node their description (a hello). A caller is a node outside the seed list that
     * has contacted this node. This node asks every caller for a hello, and keeps the callers that have not answered
     * yet in {@code pendingCallers}.
     */
    private final Set<PeerAddress> answeredCallers = new HashSet<>();

    private Set<PeerAddress> pendingCallers = Set.of();
    private volatile boolean done;
    private final OncePerInterval reports;

    /**
     * Creates a formation for the node that {@code self} describes.
     *
     * @param callers returns the data-storing nodes that are currently contacting this node, whether or not they are
     *     seeds
     * @param left tests whether this node has left the given cluster, which it then does not enter again
     * @param formed receives the layout, on a transport thread or within {@link #poll}
     * @param removed called if the cluster has removed this node, which was an initial member and may join again. The
     *     argument is the address of a current member
     * @param refused receives the reason why this node cannot enter the cluster
     */
    Formation(
            Environment environment,
            Hello self,
            List<PeerAddress> seeds,
            Supplier<List<PeerAddress>> callers,
            Predicate<ClusterLayout> left,
            RpcSender<PeerAddress> questions,
            Consumer<ClusterLayout> formed,
            Consumer<PeerAddress> removed,
            Consumer<String> refused) {
        this.environment = environment;
        this.reports = OncePerInterval.delayed(Duration.ofSeconds(5), environment.nanoTime());
        this.self = self;
        this.guest = self.asGuest();
        this.seeds = List.copyOf(seeds);
        this.callers = callers;
        this.left = left;
        this.questions = questions;
        this.formed = formed;
        this.removed = removed;
        this.refused = refused;
        answers.put(self.address().toString(), self);
    }

    /**
     * Queries the seeds that have not responded yet, or all seeds while their settings conflict. Call this method a few
     * times per second.
     *
     * @return true if the formation is still in progress
     */
    boolean poll() {
        if (done) {
            return false;
        }
        List<PeerAddress> calling = self.storageless() ? List.of() : callers.get();
        synchronized (this) {
            polls++;
            pendingCallers = calling.stream()
                    .filter(caller -> seeds.stream().noneMatch(caller::isSameAs))
                    .collect(Collectors.toCollection(HashSet::new));
            calling = List.copyOf(pendingCallers);
            pendingCallers.removeAll(answeredCallers);
        }
        calling.forEach(caller -> ask(caller, this::onCallerHello));
        unsettled().forEach(seed -> ask(seed, this::heard));
        conclude();
        long now = environment.nanoTime();
        if (!done && reports.tryAcquire(now)) {
            LOG.info("node {} is in no cluster yet: {}", self.name(), problem());
        }
        return !done;
    }

    private void ask(PeerAddress address, BiConsumer<PeerAddress, Hello> heard) {
        // A node that does not answer is probably not up yet. The next poll retries.
        HELLO.call(
                questions,
                address,
                helloTo(address).encode(),
                reply -> reply.answer().ifPresent(hello -> heard.accept(address, hello)));
    }

    /**
     * Returns the hello (this node's description of itself) to send to an address. The hello reveals that this node
     * stores data only in these two cases:
     *
     * <ul>
     *   <li>This node currently offers to form a new cluster.
     *   <li>The receiver is in a cluster of which this node is or was a member. That cluster needs this node's true
     *       description to learn that this node has a new data directory.
     * </ul>
     *
     * <p>In all other cases, the hello pretends that this node stores no data, so that the receiver does not form a
     * cluster with this node.
     */
    private synchronized Hello helloTo(PeerAddress address) {
        return isOffering() || remembering.contains(address.toString()) ? self : guest;
    }

    /** Returns whether this node currently offers to form a new cluster. */
    synchronized boolean isOffering() {
        return polls > LISTENING_POLLS && remembering.isEmpty() && pendingCallers.isEmpty();
    }

    /** Returns whether a cluster was found of which this node is or was a member. */
    synchronized boolean isRemembered() {
        return !remembering.isEmpty();
    }

    private synchronized List<PeerAddress> unsettled() {
        return seeds.stream()
                .filter(seed -> !seed.equals(self.address()))
                .filter(seed -> disagreement != null || !answers.containsKey(seed.toString()))
                .toList();
    }

    /** Describes why the formation has not finished. */
    synchronized String problem() {
        if (self.storageless()) {
            return "no cluster was found: none of " + seeds + " reports that it belongs to a cluster";
        }
        if (!remembering.isEmpty()) {
            return "the nodes at " + remembering
                    + " belong to a cluster that still lists this node as a member with a different data directory."
                    + " This node can rejoin once that cluster has noticed that the old directory is gone. If that"
                    + " cluster is no longer needed, stop its nodes and restart this node";
        }
        if (disagreement != null) {
            return "the cluster has not formed: " + disagreement;
        }
        if (!rejections.isEmpty()) {
            return String.join("; ", rejections.values());
        }
        return "the cluster has not formed: no answer yet from "
                + Stream.concat(unsettled().stream(), pendingCallers.stream()).toList();
    }

    /** Handles another node's hello request. The request describes its sender just as a response would. */
    void asked(Hello question) {
        if (seeds.contains(question.address())) {
            heard(question.address(), question);
        }
    }

    /** Handles the hello of a seed. */
    void heard(PeerAddress seed, Hello hello) {
        if (done) {
            return;
        }
        ClusterLayout layout = hello.layout();
        if (layout != null && left.test(layout)) {
            return; // Ignore a cluster that this node has left. The seed will leave it too.
        }
        if (layout != null) {
            synchronized (this) {
                answers.remove(seed.toString());
            }
            adopt(seed, hello, layout);
            return;
        }
        if (self.storageless()) {
            return;
        }
        synchronized (this) {
            remembering.remove(seed.toString());
            if (hello.storageless()) {
                answers.remove(seed.toString()); // The seed stores no data, or does not offer to form a cluster yet.
                return;
            }
            rejections.remove(seed.toString());
            answers.put(seed.toString(), hello);
        }
        conclude();
    }

    /**
     * Checks whether a node that is contacting this node, and is not a seed, comes from a cluster to which this node
     * already belongs. The answer is in {@code hello}, the contacting node's description of itself and its cluster. If
     * that cluster lists this node as a current or initial member, this node tries to return to that cluster instead of
     * forming a new one.
     */
    private void onCallerHello(PeerAddress caller, Hello hello) {
        if (done) {
            return;
        }
        ClusterLayout layout = hello.layout();
        Member known = layout == null ? null : layout.member(self.name()).orElse(layout.initialMember(self.name()));
        boolean remembers = layout != null && !left.test(layout) && known != null && known.isAt(self.address());
        if (layout != null && remembers) {
            adopt(caller, hello, layout);
        }
        synchronized (this) {
            answeredCallers.add(caller);
            if (!remembers) {
                remembering.remove(caller.toString());
            }
        }
    }

    private void adopt(PeerAddress seed, Hello from, ClusterLayout layout) {
        if (self.storageless()) {
            finish(() -> formed.accept(layout));
            return;
        }
        Member member = layout.member(self.name()).orElse(null);
        if (member == null && layout.initialMember(self.name()) != null) {
            synchronized (this) {
                remembering.add(seed.toString());
            }
            finish(() -> removed.accept(seed));
        } else if (member == null) {
            rejectedBy(
                    seed,
                    "node " + from.name() + " at " + from.address() + " belongs to cluster " + layout.clusterIdText()
                            + ", which was formed without a member named " + self.name()
                            + ". To add this node to that cluster, use join(" + from.address()
                            + ") instead of seeds. If " + from.name()
                            + " should not be in that cluster, start it with the same seeds as"
                            + " this node and an empty directory");
        } else if (!member.isAt(self.address()) && !layout.knows(self.name(), self.nodeId())) {
            finish(() -> refused.accept("address = " + self.address() + ": the cluster knows node " + self.name()
                    + " at " + member.address()
                    + ". A member can change its address if it keeps its data directory."
                    + " With an empty directory, start the node at its old address, or"
                    + " use a discovery instead of seeds"));
        } else if (self.nodeId().equals(layout.nodeIdOf(self.name()))) {
            finish(() -> formed.accept(layout));
        } else if (layout.knows(self.name(), self.nodeId())) {
            finish(() -> refused.accept(Identities.replaced(layout, self.name(), self.nodeId())));
        } else {
            waitForRecognition(seed);
        }
    }

    private synchronized void waitForRecognition(PeerAddress seed) {
        if (remembering.isEmpty()) {
            LOG.warn(
                    "node {}: the cluster knows this node with another data directory. The node rejoins with its empty"
                            + " directory as soon as the members have noticed that the old directory is gone",
                    self.name());
        }
        remembering.add(seed.toString());
    }

    /**
     * Records that {@code seed}, one of the configured initial members, is already in a cluster that does not include
     * this node. A single seed may just be misconfigured, so this node keeps waiting. This node gives up only when a
     * majority of the seeds are in such a cluster.
     */
    private void rejectedBy(PeerAddress seed, String why) {
        boolean most;
        synchronized (this) {
            if (!why.equals(rejections.put(seed.toString(), why))) {
                LOG.warn("node {} is waiting for its cluster: {}", self.name(), why);
            }
            most = rejections.size() > seeds.size() / 2;
        }
        if (most) {
            finish(() -> refused.accept(why));
        }
    }

    private void conclude() {
        List<Member> members = new ArrayList<>();
        synchronized (this) {
            if (self.storageless() || !isOffering()) {
                return;
            }
            String before = disagreement;
            disagreement = Disagreement.among(answers);
            if (disagreement != null) {
                if (!disagreement.equals(before)) {
                    LOG.warn("node {} is waiting to form its cluster: {}", self.name(), disagreement);
                }
                return;
            }
            for (PeerAddress seed : seeds) {
                Hello hello = answers.get(seed.toString());
                if (hello == null) {
                    return;
                }
                members.add(new Member(hello.name(), seed.host(), seed.port(), hello.nodeId()));
            }
        }
        ClusterLayout layout = new ClusterLayout(members, self.shards(), self.replicationFactor());
        finish(() -> formed.accept(layout));
    }

    private void finish(Runnable outcome) {
        synchronized (this) {
            if (done) {
                return;
            }
            done = true;
        }
        outcome.run();
    }

    /** Stops the formation without reporting an outcome. */
    void stop() {
        done = true;
    }

    /** Returns the seeds in the canonical form in which hellos are compared. */
    static List<String> ordered(List<PeerAddress> seeds) {
        return seeds.stream().map(PeerAddress::toString).distinct().sorted().toList();
    }
}
