package io.elastickv.embedded.internal.transport;

/**
 * Decides which messages may cross the network. Tests use a filter to partition a cluster.
 *
 * <p>The sender consults the filter before it sends a message, and the receiver consults it again after the message has
 * arrived. This includes JGroups' own traffic. A rejected message is silently dropped, like a lost packet. The filter
 * is called concurrently on transport threads.
 */
@FunctionalInterface
public interface LinkFilter {
    /** A filter that allows all messages. */
    LinkFilter OPEN = (from, to) -> true;

    /** Returns whether a message from the node at {@code from} to the node at {@code to} is allowed. */
    boolean allows(PeerAddress from, PeerAddress to);

    /** Called when a node has started listening at {@code address}. */
    default void nodeStarted(String nodeName, PeerAddress address) {}
}
