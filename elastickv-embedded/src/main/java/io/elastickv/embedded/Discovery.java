package io.elastickv.embedded;

import java.util.Collection;

/**
 * Says where the nodes of a cluster are now, such as by asking the Kubernetes API or Consul.
 *
 * @see Elastickv#discovery
 */
@FunctionalInterface
public interface Discovery {
    /**
     * The addresses of the nodes that store data, {@code host:port} each: ready or not, the asking one included. A host
     * name stands for all its IP addresses. Called on a thread of its own, every second while a node is missing and
     * every ten otherwise; may block.
     *
     * @throws Exception if there is no answer now: it is logged, and the last answer stays
     */
    Collection<String> addresses() throws Exception;
}
