package io.elastickv.embedded.internal.transport;

/**
 * Decides which messages may cross the network. Tests use a filter to partition a cluster.
 *
 * <p>The filter is consulted twice for each message, including JGroups' own messages: by the sender before sending, and
 * by the receiver after arrival. A rejected message is silently dropped, like a lost packet. Several transport threads
 * may call the filter concurrently.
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
