package io.elastickv.embedded;

import java.util.Collection;

/**
 * Finds the current addresses of a cluster's nodes, for example by querying the Kubernetes API or Consul.
 *
 * <pre>{@code
 * Discovery fromFile = () -> Files.readAllLines(Path.of("/etc/app/nodes"));
 * Elastickv.builder().name(name).dataDirectory(data).discovery(fromFile).founder("app-0").start();
 * }</pre>
 *
 * @see Elastickv#discovery
 */
@FunctionalInterface
public interface Discovery {
    /**
     * Returns the addresses of all nodes that store data, including the calling node and nodes that are not ready yet.
     *
     * <p>The node calls this method on a dedicated thread, so the method may block. While any node of the cluster is
     * missing, the method is called every second. At other times, the method is called every ten seconds.
     *
     * @return addresses of the form {@code host:port}; a host name stands for all of its IP addresses
     * @throws Exception if the addresses are currently unavailable. The node logs the exception and keeps the previous
     *     result.
     */
    Collection<String> addresses() throws Exception;
}
