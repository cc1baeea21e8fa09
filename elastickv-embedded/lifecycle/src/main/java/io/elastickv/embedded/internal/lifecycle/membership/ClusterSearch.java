package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.transport.Discovered;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches for a cluster among the nodes that the discovery returns.
 *
 * <p>If none of the discovered nodes is in a cluster, the node that is configured as the founder creates a new cluster.
 * The founder first waits until every discovered node has responded. Without the wait, a founder that has lost its data
 * could create a second cluster while a silent node still holds the existing cluster's data.
 *
 * <p>The result of the search is reported once. Thread-safe.
 */
final class ClusterSearch {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);
    private static final int REPORT_EVERY_POLLS = 50;

    private final Hello self;
    private final @Nullable String founder;
    private final Supplier<Discovered> discovery;
    private final Predicate<ClusterLayout> left;
    private final RpcSender<PeerAddress> questions;
    private final Consumer<@Nullable ClusterLayout> outcome;
    private final Set<PeerAddress> inNoCluster = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean done = new AtomicBoolean();
    private int polls;

    /**
     * Creates a search.
     *
     * @param left tests whether this node has left the given cluster, which it then does not enter again
     * @param outcome receives the cluster that was found, or null if this node should found a cluster
     */
    ClusterSearch(
            Hello self,
            @Nullable String founder,
            Supplier<Discovered> discovery,
            Predicate<ClusterLayout> left,
            RpcSender<PeerAddress> questions,
            Consumer<@Nullable ClusterLayout> outcome) {
        this.self = self;
        this.founder = founder;
        this.discovery = discovery;
        this.left = left;
        this.questions = questions;
        this.outcome = outcome;
    }

    /** Queries the discovered nodes. One thread must call this method a few times per second until it returns false. */
    boolean poll() {
        if (done.get()) {
            return false;
        }
        Discovered found = discovery.get();
        inNoCluster.retainAll(found.others());
        if (isFounder() && gap(found) == null) {
            finish(null);
            return false;
        }
        found.others().forEach(this::ask);
        if (++polls % REPORT_EVERY_POLLS == 0) {
            LOG.info("node {} is in no cluster yet: {}", self.name(), problem());
        }
        return true;
    }

    private boolean isFounder() {
        return !self.storageless() && self.name().equals(founder);
    }

    private @Nullable String gap(Discovered found) {
        List<PeerAddress> silent = found.others().stream()
                .filter(other -> !inNoCluster.contains(other))
                .toList();
        return silent.isEmpty() ? found.gap() : "no answer from " + silent;
    }

    private void ask(PeerAddress address) {
        Formation.HELLO.call(
                questions,
                address,
                self.asGuest().encode(),
                reply -> reply.answer()
                        .ifPresentOrElse(hello -> heard(address, hello), () -> inNoCluster.remove(address)));
    }

    private void heard(PeerAddress address, Hello hello) {
        ClusterLayout layout = hello.layout();
        if (layout != null && !left.test(layout)) {
            finish(layout);
        } else if (!hello.name().equals(self.name())) {
            // If two nodes with the founder's name counted each other's answers, each would found its own cluster.
            inNoCluster.add(address);
        }
    }

    private void finish(@Nullable ClusterLayout found) {
        if (done.compareAndSet(false, true)) {
            outcome.accept(found);
        }
    }

    /** Describes why the search has not finished. */
    String problem() {
        Discovered found = discovery.get();
        String gap = gap(found);
        String seen = "no cluster was found among " + found.others() + (gap == null ? "" : "; " + gap);
        if (self.storageless()) {
            return seen;
        }
        if (isFounder()) {
            return seen
                    + ". This node founds a cluster once all discovered nodes have answered"
                    + " and none of them has this node's name";
        }
        return seen
                + (founder == null
                        ? ". To start a new cluster, designate one node with founder(...)"
                        : ". This node is waiting for node " + founder + " to found the cluster");
    }

    /** Stops the search without reporting an outcome. */
    void stop() {
        done.set(true);
    }
}
