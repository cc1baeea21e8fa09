package io.elastickv.embedded.internal.node.membership;

import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Responds to the hello requests of nodes that are looking for their cluster.
 *
 * <p>A node that has ever been a member reports its cluster from the very first response, long before its replicas are
 * recovered. Otherwise, members that have lost their directories would mistake the node for a new node and form an
 * empty cluster in place of the existing one. Thread-safe.
 */
final class Greeting {

    /** This node's view of the cluster's members. */
    interface Members {
        /** Returns the current layout, or null until this node participates in a cluster. */
        @Nullable
        ClusterLayout layout();

        /**
         * Accepts a node with an empty directory as the member that it previously was, if that is allowed. Runs
         * {@code then} afterwards in either case.
         */
        void greet(Hello hello, Runnable then);
    }

    private final Function<@Nullable ClusterLayout, Hello> self;
    private final @Nullable ClusterLayout remembered;
    private final Members members;
    private volatile @Nullable Formation formation;
    private volatile boolean joins;

    /**
     * Creates an instance.
     *
     * @param self returns this node's hello for a given layout
     * @param remembered the layout stored in the data directory, or null if the directory was never in a cluster
     */
    Greeting(Function<@Nullable ClusterLayout, Hello> self, @Nullable ClusterLayout remembered, Members members) {
        this.self = self;
        this.remembered = remembered;
        this.members = members;
    }

    /** Returns the hello that currently describes this node. */
    Hello hello() {
        ClusterLayout known = members.layout();
        Hello hello = self.apply(known == null ? remembered : known);
        Formation forming = formation;
        boolean offers = joins || (forming != null && forming.isOffering());
        return hello.layout() == null && !offers ? hello.asGuest() : hello;
    }

    /**
     * Records that this node is joining a cluster. From then on, the node's hello is not marked as storage-less unless
     * the node really stores no data. The contacted nodes may be seeds that are waiting to form a cluster with this
     * node, and they ignore storage-less nodes.
     */
    void joins() {
        joins = true;
    }

    /** Records that this node is forming a cluster, so that incoming hellos are passed to the formation. */
    void forms(Formation attempt) {
        formation = attempt;
    }

    /** Responds to another node's hello request, possibly asynchronously. */
    void answer(Hello question, Consumer<Hello> answer) {
        Formation forming = formation;
        if (forming != null) {
            forming.asked(question);
        }
        members.greet(question, () -> answer.accept(hello()));
    }
}
