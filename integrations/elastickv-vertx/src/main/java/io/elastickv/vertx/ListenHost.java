package io.elastickv.vertx;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Chooses the host on which the event bus listens by default. */
final class ListenHost {
    private ListenHost() {}

    /**
     * Returns the address of the public host if this machine has that address, and otherwise the node's bind host. The
     * node's secret and TLS settings do not protect the event bus, so the event bus follows a wildcard only where it
     * has no other choice, for example behind NAT. This method may block while it resolves the public host.
     */
    static String choose(String publicHost, String bindHost) {
        if (publicHost.equals(bindHost)) {
            return bindHost;
        }
        try (Socket socket = new Socket()) {
            InetAddress address = InetAddress.getByName(publicHost);
            socket.bind(new InetSocketAddress(address, 0));
            return address.getHostAddress();
        } catch (IOException notLocal) {
            return bindHost;
        }
    }
}
