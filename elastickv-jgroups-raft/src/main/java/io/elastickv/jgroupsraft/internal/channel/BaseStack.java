package io.elastickv.jgroupsraft.internal.channel;

import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.stack.Protocol;

/** The JGroups protocols below {@link StoreLinks}: transport, discovery, failure detection and group membership. */
interface BaseStack {

    /** Returns the protocols that the application's configuration wants above REDIRECT. */
    default List<Protocol> topProtocols() {
        return List.of();
    }

    /**
     * Puts protocols on top of this stack, starts them, and waits for the first view.
     *
     * @param protocols {@code links} and the protocols above it, from the bottom up
     * @return a channel whose protocol stack contains {@code protocols}, for the management tools
     */
    JChannel connect(StoreLinks links, List<Protocol> protocols) throws Exception;

    /** Returns the known reasons why this stack may not reach other nodes. */
    default List<String> problems() {
        return List.of();
    }

    /** Stops and destroys the protocols that belong to the node. May be called after {@link #connect} has failed. */
    void close();
}
