package io.elastickv.embedded;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the builder was told about the network, and its checks. */
final class NetworkSettings {
    @Nullable
    String host;

    int port = -1;

    @Nullable
    PeerAddress bindAddress;

    List<PeerAddress> seeds = List.of();
    List<PeerAddress> join = List.of();

    @Nullable
    Discovery discovery;

    @Nullable
    String founder;

    @Nullable
    Tls tls;

    int probePort;
    LinkFilter linkFilter = LinkFilter.OPEN;

    /** @param directory null if the node is storage-less */
    NodeConfig.Network check(@Nullable Path directory) {
        boolean storageless = directory == null;
        PeerAddress address = address(storageless);
        if (directory != null) {
            // A member may be started elsewhere with the lists that it had.
            SettingChecks.members(NodeDirectory.hasCluster(directory) ? null : address, seeds, join);
        }
        List<PeerAddress> contacts = storageless
                ? Stream.concat(seeds.stream(), join.stream()).distinct().toList()
                : seeds;
        if (storageless && contacts.isEmpty() && discovery == null) {
            throw new IllegalArgumentException("seeds = []: a storage-less node needs the address of some member");
        }
        if (founder != null && (discovery == null || !seeds.isEmpty() || !join.isEmpty())) {
            throw new IllegalArgumentException(
                    "founder = " + founder + ": goes with dns or discovery, and with neither seeds nor join");
        }
        SettingChecks.range("probePort", probePort, 0, 65_535);
        if (storageless && probePort != 0) {
            throw new IllegalArgumentException(
                    "probePort = " + probePort + ": a storage-less node has no replicas to show");
        }
        if (tls != null && tls.get() == null) {
            throw new IllegalArgumentException("tls: the supplier gives no SSLContext");
        }
        Discovery source = discovery;
        return new NodeConfig.Network(
                address,
                bindAddress == null ? address : bindAddress,
                new NodeConfig.Contacts(
                        contacts,
                        storageless ? List.of() : join,
                        source == null ? null : () -> AddressList.parse("discovery", source.addresses()),
                        founder),
                tls == null ? null : tls.policy(),
                probePort,
                linkFilter);
    }

    private PeerAddress address(boolean storageless) {
        String actualHost = host != null ? host : defaultHost();
        SettingChecks.address(actualHost, port);
        int actualPort =
                port >= 0 ? port : bindAddress != null ? bindAddress.port() : storageless ? 0 : Elastickv.DEFAULT_PORT;
        if (!storageless && (actualPort == 0 || (bindAddress != null && bindAddress.port() == 0))) {
            throw new IllegalArgumentException("port = 0: a node that stores data needs a port that others know");
        }
        // The others know this node as the seeds write it.
        return AddressList.asWritten(seeds, new PeerAddress(actualHost, actualPort));
    }

    private String defaultHost() {
        if (bindAddress != null && !SettingChecks.isAnyAddress(bindAddress.host())) {
            return bindAddress.host();
        }
        try {
            return discovery == null && bindAddress == null
                    ? "127.0.0.1"
                    : InetAddress.getLocalHost().getHostAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "address is not set, and this machine does not know its own: " + e.getMessage(), e);
        }
    }
}
