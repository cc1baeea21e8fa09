package io.elastickv.redis.internal.server;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.redis.internal.topology.Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Chooses the host that the adapter advertises to clients. */
final class AdvertisedHost {

    private AdvertisedHost() {}

    /**
     * Returns the host that the adapter advertises to clients. The result is the first of these options that is
     * available:
     *
     * <ul>
     *   <li>the configured host
     *   <li>the bind address, unless the adapter is bound to all interfaces
     *   <li>the host of the node's cluster address
     *   <li>the loopback address
     * </ul>
     */
    static String choose(@Nullable String configured, InetSocketAddress bound, ElastickvNode node) {
        if (configured != null) {
            return Address.withoutBrackets(configured);
        }
        InetAddress address = bound.getAddress();
        if (!address.isAnyLocalAddress()) {
            return address.getHostAddress();
        }
        for (NodeInfo info : node.cluster().nodes()) {
            if (info.name().equals(node.name())) {
                Address known = Address.parse(info.address());
                if (known != null && usable(known.host())) {
                    return known.host();
                }
            }
        }
        return InetAddress.getLoopbackAddress().getHostAddress();
    }

    private static boolean usable(String host) {
        try {
            return !host.isEmpty() && !InetAddress.getByName(host).isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
