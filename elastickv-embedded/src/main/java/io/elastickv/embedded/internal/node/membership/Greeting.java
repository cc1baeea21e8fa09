package io.elastickv.embedded.internal.node.membership;

import io.elastickv.embedded.internal.node.directory.Hello;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers the hello of nodes that look for their cluster. Whoever has ever been a member of one says so from the first
 * answer on, long before its replicas are there: otherwise members that have lost their directories would take it for a
 * new one too, and form an empty cluster in the place of the one that it remembers. Thread-safe.
 */
final class Greeting {

    /** The members as the node knows them. */
    interface Members {
        /** The layout as known now; null until the node takes part. */
        @Nullable
        ClusterLayout layout();

        /** Takes a node that comes with an empty directory for the member that it was, if it may; then goes on. */
        void greet(Hello hello, Runnable then);
    }

    private final Function<@Nullable ClusterLayout, Hello> self;
    private final @Nullable ClusterLayout remembered;
    private final Members members;
    private volatile @Nullable Formation formation;
    private volatile boolean joins;

    /**
     * @param self what the node says if it knows this layout
     * @param remembered what its directory says of its cluster; null if it was never part of one
     */
    Greeting(Function<@Nullable ClusterLayout, Hello> self, @Nullable ClusterLayout remembered, Members members) {
        this.self = self;
        this.remembered = remembered;
        this.members = members;
    }

    /** What the node says of itself now. */
    Hello hello() {
        ClusterLayout known = members.layout();
        Hello hello = self.apply(known == null ? remembered : known);
        Formation forming = formation;
        boolean offers = joins || (forming != null && forming.isOffering());
        return hello.layout() == null && !offers ? hello.asGuest() : hello;
    }

    /** The node looks for a cluster to join, and may find it in seeds that wait for it. */
    void joins() {
        joins = true;
    }

    /** The node is forming a cluster: to those that ask it, it listens as well. */
    void forms(Formation way) {
        formation = way;
    }

    /** Answers another node's question, perhaps later. */
    void answer(Hello question, Consumer<Hello> answer) {
        Formation forming = formation;
        if (forming != null) {
            forming.asked(question);
        }
        members.greet(question, () -> answer.accept(hello()));
    }
}
