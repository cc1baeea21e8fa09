package io.elastickv.embedded.internal.node.membership;

import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.node.directory.Identities;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.transport.NodeRpc;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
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
 * Finds or forms the cluster. The first start of a cluster is static, as etcd's: every initial member has the same list
 * of seeds, the addresses of all of them. Each asks every other who it is until all have answered; the layout is a pure
 * function of the answers, so that all compute the same one, and each makes it durable before it takes part. The
 * identities in it are those of the data directories: a member that comes back without its directory is told the layout
 * as well, but has to wait until the others take its new directory for the one of that member; it takes part without
 * the replicas that it had, since it would vote as if it remembered.
 *
 * <p>Whoever is without a directory may be remembered by members that are no seeds, as they joined later. Those know
 * where it was and look for it there all the time, so it listens for a moment before it offers to form a cluster with
 * the others; and it does not while somebody remembers it.
 *
 * <p>Members that were started with different settings wait, and say so, until whoever is wrong comes back corrected:
 * one mistake must not end those without one. What a member said last counts.
 *
 * <p>Thread-safe; the outcome is told once.
 */
final class Formation {

    private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

    /** RPC method: who are you. */
    static final int METHOD_HELLO = 1;

    /**
     * So long it listens: members look for each other every 300 ms at the latest, and it is asked for 100 ms after
     * that.
     */
    static final int LISTENING_POLLS = 4;

    private static final long HELLO_TIMEOUT_NANOS = 1_000_000_000L;
    private static final long REPORT_EVERY_NANOS = 5_000_000_000L;

    /** Asks whoever listens at an address, as {@link NodeRpc} does. */
    interface Questions {
        /** See {@link NodeRpc#call(PeerAddress, int, byte[], long, RpcCallback)}. */
        void ask(PeerAddress address, int method, byte[] payload, long timeoutNanos, RpcCallback callback);
    }

    private final Hello self;
    /** What it says as long as it does not offer to form a cluster. */
    private final Hello guest;

    private final List<PeerAddress> seeds;
    private final Supplier<List<PeerAddress>> callers;
    private final Predicate<ClusterLayout> left;
    private final Questions questions;
    private final Consumer<ClusterLayout> formed;
    private final Consumer<PeerAddress> givenUp;
    private final Consumer<String> refused;
    /** What those that belong to no cluster said last, by the seed that they are. */
    private final Map<String, Hello> answers = new TreeMap<>();

    /** Why those that belong to a cluster do not let this node in, likewise. */
    private final Map<String, String> strangers = new TreeMap<>();

    /** Those that know this node with another directory, or have given it up, seeds or not. */
    private final Set<String> remembering = new TreeSet<>();

    private @Nullable String disagreement;
    private int polls;
    /** The callers that have said who they are, and those that have not yet. */
    private final Set<PeerAddress> heardCallers = new HashSet<>();

    private Set<PeerAddress> unheard = Set.of();
    private volatile boolean done;
    private long reportAtNanos = System.nanoTime() + REPORT_EVERY_NANOS;

    /**
     * A formation for the node that says {@code self}.
     *
     * @param callers the nodes with data that look for this one now, wherever they know it from
     * @param left whether the node has left this cluster: it does not go back there
     * @param formed told the layout, on a transport thread or within {@link #poll}
     * @param givenUp told that the cluster was formed with this node, has given it up, and would let it join; and by
     *     whom
     * @param refused told why this node can't take part
     */
    Formation(
            Hello self,
            List<PeerAddress> seeds,
            Supplier<List<PeerAddress>> callers,
            Predicate<ClusterLayout> left,
            Questions questions,
            Consumer<ClusterLayout> formed,
            Consumer<PeerAddress> givenUp,
            Consumer<String> refused) {
        this.self = self;
        this.guest = self.asGuest();
        this.seeds = List.copyOf(seeds);
        this.callers = callers;
        this.left = left;
        this.questions = questions;
        this.formed = formed;
        this.givenUp = givenUp;
        this.refused = refused;
        answers.put(self.address().toString(), self);
    }

    /**
     * Asks whoever has not answered yet, or has to be corrected; to be called a few times a second.
     *
     * @return whether it is to be called again
     */
    boolean poll() {
        if (done) {
            return false;
        }
        List<PeerAddress> calling = self.storageless() ? List.of() : callers.get();
        synchronized (this) {
            polls++;
            unheard = calling.stream()
                    .filter(caller -> seeds.stream().noneMatch(caller::isSameAs))
                    .collect(Collectors.toCollection(HashSet::new));
            calling = List.copyOf(unheard);
            unheard.removeAll(heardCallers);
        }
        calling.forEach(caller -> ask(caller, this::heardCaller));
        unsettled().forEach(seed -> ask(seed, this::heard));
        conclude();
        long now = System.nanoTime();
        if (!done && now - reportAtNanos >= 0) {
            reportAtNanos = now + REPORT_EVERY_NANOS;
            LOG.info("node {} is in no cluster yet: {}", self.name(), problem());
        }
        return !done;
    }

    private void ask(PeerAddress address, BiConsumer<PeerAddress, Hello> heard) {
        questions.ask(address, METHOD_HELLO, helloTo(address).encode(), HELLO_TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                try {
                    heard.accept(address, Hello.decode(answer));
                } catch (IllegalArgumentException e) {
                    LOG.warn("the answer of {} cannot be read: {}", address, e.getMessage());
                }
            }

            @Override
            public void failure(RpcFailure failure) {
                // Not up yet, most likely; it is asked again.
            }
        });
    }

    /** Who remembers this node is to recognise it; for the others to count on it, it must be free. */
    private synchronized Hello helloTo(PeerAddress address) {
        return isOffering() || remembering.contains(address.toString()) ? self : guest;
    }

    /** Whether the others may form a cluster with this node, as far as it knows. */
    synchronized boolean isOffering() {
        return polls > LISTENING_POLLS && remembering.isEmpty() && unheard.isEmpty();
    }

    /** Whether a cluster was found that this node belongs to, or did. */
    synchronized boolean isRemembered() {
        return !remembering.isEmpty();
    }

    private synchronized List<PeerAddress> unsettled() {
        return seeds.stream()
                .filter(seed -> !seed.equals(self.address()))
                .filter(seed -> disagreement != null || !answers.containsKey(seed.toString()))
                .toList();
    }

    /** What it waits for. */
    synchronized String problem() {
        if (self.storageless()) {
            return "no cluster was found: none of " + seeds + " says that it belongs to one";
        }
        if (!remembering.isEmpty()) {
            return "the cluster that " + remembering
                    + " belong to knows this node with another data directory, and has not noticed yet that it is gone."
                    + " If that cluster is not wanted any more, stop its nodes and start this one again";
        }
        if (disagreement != null) {
            return "the cluster has not formed: " + disagreement;
        }
        if (!strangers.isEmpty()) {
            return String.join("; ", strangers.values());
        }
        return self.storageless()
                ? "no member of a cluster was found at " + seeds
                : "the cluster has not formed: no answer yet from "
                        + Stream.concat(unsettled().stream(), unheard.stream()).toList();
    }

    /** Another node has asked this one: what it says of itself is as good as its answer. */
    void asked(Hello question) {
        if (seeds.contains(question.address())) {
            heard(question.address(), question);
        }
    }

    /** Takes what another node said of itself. */
    void heard(PeerAddress seed, Hello hello) {
        if (done) {
            return;
        }
        ClusterLayout layout = hello.layout();
        if (layout != null && left.test(layout)) {
            return; // its other members will leave it, too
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
                answers.remove(seed.toString()); // nothing to form with it, or not now
                return;
            }
            strangers.remove(seed.toString());
            answers.put(seed.toString(), hello);
        }
        conclude();
    }

    /**
     * Takes what a node said that looks for this one and is no seed: it matters only if it knows this node from a
     * cluster.
     */
    private void heardCaller(PeerAddress caller, Hello hello) {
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
            heardCallers.add(caller);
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
            finish(() -> givenUp.accept(seed));
        } else if (member == null) {
            estranged(
                    seed,
                    "the cluster " + layout.clusterIdText() + " that node " + from.name() + " at " + from.address()
                            + " belongs to was formed without a member named " + self.name()
                            + ": a node that is no initial member joins it, with join(" + from.address()
                            + ") instead of seeds. If " + from.name()
                            + " is wrong there, start it with the same seeds as this node and an empty directory");
        } else if (!member.isAt(self.address()) && !layout.knows(self.name(), self.nodeId())) {
            finish(() -> refused.accept("address = " + self.address() + ": the cluster knows node " + self.name()
                    + " at " + member.address() + ". A member moves with its data directory;"
                    + " with an empty one start it there, or with a discovery instead of seeds"));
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
                    "node {}: the cluster knows it with another data directory; it comes back with an empty one as"
                            + " soon as the members have noticed that the former is gone",
                    self.name());
        }
        remembering.add(seed.toString());
    }

    /** One seed that formed a cluster without this node may be wrong itself; most of them are not. */
    private void estranged(PeerAddress seed, String why) {
        boolean most;
        synchronized (this) {
            if (!why.equals(strangers.put(seed.toString(), why))) {
                LOG.warn("node {} waits: {}", self.name(), why);
            }
            most = strangers.size() > seeds.size() / 2;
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
                    LOG.warn("node {} waits: {}", self.name(), disagreement);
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

    /** Tells nothing from now on. */
    void stop() {
        done = true;
    }

    /** The seeds as hellos compare them. */
    static List<String> ordered(List<PeerAddress> seeds) {
        TreeSet<String> ordered = new TreeSet<>();
        for (PeerAddress seed : seeds) {
            ordered.add(seed.toString());
        }
        return List.copyOf(ordered);
    }
}
