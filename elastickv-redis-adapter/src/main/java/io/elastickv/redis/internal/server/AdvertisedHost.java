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
     * Returns the configured host if there is one, and otherwise the bind address. If the adapter is bound to all
     * interfaces, returns the host of the node's cluster address, or the loopback address as a last resort.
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
