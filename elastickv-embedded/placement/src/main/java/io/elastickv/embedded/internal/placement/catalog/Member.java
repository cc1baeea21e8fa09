package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.transport.PeerAddress;

/**
 * A node that stores data.
 *
 * @param name the node's name, which also identifies the node as a voter
 * @param host the host at which other nodes connect to the node
 * @param port the port at which other nodes connect to the node
 * @param nodeId the random identity of the node's data directory; the same name with a different directory counts as a
 *     different node
 * @param since the time at which the node joined, in milliseconds since 1970, or 0 for an initial member
 */
public record Member(String name, String host, int port, String nodeId, long since) {

    /** Creates an initial member of a cluster. */
    public Member(String name, String host, int port, String nodeId) {
        this(name, host, port, nodeId, 0);
    }

    /** Returns the address as {@code host:port}. An IPv6 address is enclosed in brackets. */
    public String address() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }

    /** Returns whether this member has the given address, even if the two addresses are spelled differently. */
    public boolean isAt(PeerAddress other) {
        return new PeerAddress(host, port).isSameAs(other);
    }
}
