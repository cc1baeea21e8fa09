package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Responds to the hello requests of nodes that are looking for their cluster.
 *
 * <p>If this node has ever been a member of a cluster, every response names that cluster. The rule applies even right
 * after a restart, while the node is still recovering its replicas. Thread-safe.
 *
 * <p>Naming the cluster protects its data. Suppose that some members have lost their data directories, and a restarting
 * member answered them without naming the cluster. They would take that member for a new node, and would form a new,
 * empty cluster in place of the existing one.
 */
final class Greeting {

    /** This node's view of the cluster's members. */
    interface Members {
        /** Returns the current layout, or null until this node participates in a cluster. */
        @Nullable
        ClusterLayout layout();

        /**
         * If the sender of {@code hello} is a member that has returned with an empty data directory, tries to accept
         * that directory in place of the lost one. Always runs {@code then} afterwards.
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
     * Records that this node is joining a cluster. From then on, the node's {@link Hello} messages state that the node
     * stores data.
     *
     * <p>Other nodes can form a cluster with this node only if it says that it stores data. A node normally hides that
     * fact until it is in a cluster or is ready to form one.
     *
     * <p>A joining node must not hide that it stores data. The nodes that it contacts may still be forming their
     * cluster. If they need the joining node as a member, they would keep waiting for it.
     */
    void joins() {
        joins = true;
    }

    /**
     * Records that this node is trying to form a cluster. Incoming {@link Hello} requests are then passed to
     * {@code attempt}.
     */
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
