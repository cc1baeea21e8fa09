package io.elastickv.embedded;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.shared.Placeholders;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds and validates the network settings of the {@link Elastickv} builder. */
final class NetworkSettings {
    private static final Logger LOG = LoggerFactory.getLogger(NetworkSettings.class);

    @Nullable
    String host;

    int port = -1;

    @Nullable
    PeerAddress bindAddress;

    List<PeerAddress> seeds = List.of();
    List<PeerAddress> join = List.of();
    List<PeerAddress> dns = List.of();

    @Nullable
    Discovery discovery;

    @Nullable
    String founder;

    @Nullable
    Tls tls;

    int probePort;
    LinkFilter linkFilter = LinkFilter.OPEN;

    NetworkSettings copy() {
        NetworkSettings copy = new NetworkSettings();
        copy.host = host;
        copy.port = port;
        copy.bindAddress = bindAddress;
        copy.seeds = seeds;
        copy.join = join;
        copy.dns = dns;
        copy.discovery = discovery;
        copy.founder = founder;
        copy.tls = tls;
        copy.probePort = probePort;
        copy.linkFilter = linkFilter;
        return copy;
    }

    /**
     * Validates the settings, applies the defaults, and returns the node's network configuration.
     *
     * @param directory the data directory, or null if the node is storage-less
     */
    NodeConfig.Network check(@Nullable Path directory) {
        boolean storageless = directory == null;
        checkContactsAreResolved(directory);
        SettingChecks.resolved("bindAddress", bindAddress == null ? null : bindAddress.host());
        PeerAddress address = address(storageless);
        if (directory != null) {
            // Compare the node's address with the seeds and join settings only if the node is new. An existing member
            // may restart at a new address without updating those settings.
            SettingChecks.members(NodeDirectory.hasCluster(directory) ? null : address, seeds, join);
        }
        List<PeerAddress> contacts = storageless
                ? Stream.concat(seeds.stream(), join.stream()).distinct().toList()
                : seeds;
        if (storageless && contacts.isEmpty() && discovery == null) {
            throw new IllegalArgumentException(
                    "seeds = []: a storage-less node needs the address of at least one member;"
                            + " set seeds, join, dns or discovery");
        }
        if (founder != null && (discovery == null || !seeds.isEmpty() || !join.isEmpty())) {
            throw new IllegalArgumentException("founder = " + founder
                    + ": this setting requires dns or discovery, and cannot be combined with seeds or join");
        }
        SettingChecks.range("probePort", probePort, 0, 65_535);
        if (storageless && probePort != 0) {
            throw new IllegalArgumentException(
                    "probePort = " + probePort + ": a storage-less node has no replicas to probe; remove the setting");
        }
        if (tls != null && tls.get() == null) {
            throw new IllegalArgumentException("tls: the supplier returned null instead of an SSLContext");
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

    /**
     * Refuses a placeholder in the settings through which the node finds its cluster. A node that can do without the
     * setting only logs a warning: a member knows its peers, and a storage-less node needs just one address.
     */
    private void checkContactsAreResolved(@Nullable Path directory) {
        boolean dispensable = directory != null
                ? DataDirectory.hasNode(directory)
                : Stream.of(seeds, join, dns).flatMap(List::stream).anyMatch(one -> !Placeholders.occursIn(one.host()));
        BiConsumer<String, String> check = dispensable ? NetworkSettings::warnOfPlaceholder : SettingChecks::resolved;
        seeds.forEach(one -> check.accept("seeds", one.host()));
        join.forEach(one -> check.accept("join", one.host()));
        dns.forEach(one -> check.accept("dns", one.host()));
        if (founder != null) {
            check.accept("founder", founder);
        }
    }

    private static void warnOfPlaceholder(String field, String value) {
        if (Placeholders.occursIn(value)) {
            LOG.warn("{} = {}: the value contains an unresolved placeholder. Define the variable.", field, value);
        }
    }

    /** Returns whether a host of this node, or a source of other nodes' addresses, has been set. */
    boolean hasAddresses() {
        return host != null || bindAddress != null || hasContacts();
    }

    /** Returns whether a source of other nodes' addresses has been set. */
    boolean hasContacts() {
        return !seeds.isEmpty() || !join.isEmpty() || discovery != null;
    }

    private PeerAddress address(boolean storageless) {
        String actualHost = host != null ? host : defaultHost();
        SettingChecks.address(actualHost, port);
        int actualPort =
                port >= 0 ? port : bindAddress != null ? bindAddress.port() : storageless ? 0 : Elastickv.DEFAULT_PORT;
        if (!storageless) {
            checkFreePort(actualPort);
        }
        // If the seed list contains this node's address, possibly written differently, use the form in the list. The
        // other nodes know this node by that form.
        return AddressList.asWritten(seeds, new PeerAddress(actualHost, actualPort));
    }

    /**
     * Checks the settings of a data node that uses port 0 and therefore takes any free port. Rejects settings under
     * which the other nodes could not find the node.
     */
    private void checkFreePort(int actualPort) {
        if (actualPort != 0 && bindAddress != null && bindAddress.port() == 0) {
            throw new IllegalArgumentException("port = " + actualPort + " and bindAddress = " + bindAddress
                    + ": other nodes cannot reach a node that listens on an arbitrary port;"
                    + " set both ports to 0, or set both to fixed ports");
        }
        if (actualPort == 0 && !seeds.isEmpty()) {
            throw new IllegalArgumentException("port = 0 and seeds = " + seeds
                    + ": the seeds list the node's own address, so the node needs a fixed port;"
                    + " with port 0, start the first node without seeds and the other nodes with join");
        }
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
                    "address is not set, and this machine's host name cannot be resolved; set the address: "
                            + e.getMessage(),
                    e);
        }
    }
}
