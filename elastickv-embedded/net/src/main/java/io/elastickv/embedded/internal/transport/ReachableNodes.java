package io.elastickv.embedded.internal.transport;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The nodes that are up, for the services that send a request to every node. Thread-safe. */
public final class ReachableNodes {
    public final String self;
    public final Rpc rpc;
    private volatile Supplier<List<String>> nodes = List::of;

    public ReachableNodes(String self, Rpc rpc) {
        this.self = self;
        this.rpc = rpc;
    }

    /** Sets the source of the names. The source exists only after the services have been created. */
    public void setSource(Supplier<List<String>> source) {
        nodes = source;
    }

    /** Returns the nodes that are up, including this node. */
    public List<String> all() {
        return nodes.get();
    }

    /** Returns the other nodes that are up. */
    public Stream<String> others() {
        return all().stream().filter(node -> !node.equals(self));
    }
}
