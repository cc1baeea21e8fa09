package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.common.NodeNames;
import io.elastickv.embedded.internal.lifecycle.disposable.InstanceDirectory;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.shared.DirectoryInUseException;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.TransportException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Starts a disposable node, after choosing the name, the address and the directory that were not configured. */
final class DisposableStart {

    private static final int MAX_HOST_LENGTH = 54;
    private static final int MAX_ATTEMPTS = 5;

    /** What was configured or chosen for one attempt to start. */
    record Identity(String name, Path dataDirectory, NetworkSettings network) {}

    private DisposableStart() {}

    static ElastickvNode start(
            @Nullable String name,
            @Nullable Path dataDirectory,
            NetworkSettings configured,
            DeploymentSettings deployment,
            Function<Identity, NodeConfig> check) {
        NetworkSettings network = configured.copy();
        if (network.host == null
                && (network.bindAddress == null || SettingChecks.isAnyAddress(network.bindAddress.host()))) {
            network.host = ownHost();
        }
        if (network.join.isEmpty() && !network.seeds.isEmpty() && !isSeed(network)) {
            network.join = network.seeds;
            network.seeds = List.of();
        }
        String newName = name == null ? newName(deployment.environment) : SettingChecks.name(name);
        Path fixed = dataDirectory == null ? null : DataPath.resolve(newName, dataDirectory);
        for (int attempt = 1; ; attempt++) {
            Path directory = InstanceDirectory.choose(deployment.environment, fixed, name, deployment.meetingPlace);
            try {
                NodeDirectory.Stored stored = NodeDirectory.peek(directory);
                String chosen = name == null && stored != null ? stored.name() : newName;
                return Elastickv.startBuiltIn(check.apply(new Identity(chosen, directory, network)));
            } catch (RuntimeException e) {
                if (fixed == null && !NodeDirectory.hasCluster(directory)) {
                    InstanceDirectory.discard(directory);
                } else if (!DataDirectory.hasNode(directory)) {
                    NodeDirectory.forgetArbitration(directory);
                }
                // Another instance on this machine has taken the default port, or the same leftover directory.
                if (network.port < 0
                        && network.bindAddress == null
                        && network.seeds.isEmpty()
                        && e.getCause() instanceof TransportException transport
                        && transport.isPortInUse()) {
                    network.port = 0;
                } else if (fixed != null || attempt >= MAX_ATTEMPTS || !(e instanceof DirectoryInUseException)) {
                    throw e;
                }
            }
        }
    }

    private static boolean isSeed(NetworkSettings network) {
        String host = network.host != null
                ? network.host
                : Objects.requireNonNull(network.bindAddress).host();
        int port = network.port >= 0
                ? network.port
                : network.bindAddress != null ? network.bindAddress.port() : Elastickv.DEFAULT_PORT;
        return network.seeds.stream().anyMatch(new PeerAddress(host, port)::isSameAs);
    }

    /** Returns the machine's name with a random suffix, so that the logs show where a node has run. */
    static String newName(NodeEnvironment environment) {
        String host = environment.hostName().replaceAll("[^A-Za-z0-9._-]", "");
        String prefix = host.substring(0, Math.min(host.length(), MAX_HOST_LENGTH));
        return (NodeNames.isValid(prefix) ? prefix : "node") + "-" + environment.randomHex(4);
    }

    /** Returns an address of this machine that other machines can probably reach. */
    private static String ownHost() {
        List<InetAddress> candidates = new ArrayList<>();
        try {
            for (NetworkInterface card : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (card.isUp()) {
                    candidates.addAll(Collections.list(card.getInetAddresses()));
                }
            }
            candidates.removeIf(address -> address.isLoopbackAddress() || address.isLinkLocalAddress());
            candidates.sort(Comparator.comparing(address -> !(address instanceof Inet4Address)));
            // Container platforms map the host name to the address that other containers use.
            InetAddress named = candidates.size() > 1 ? InetAddress.getLocalHost() : null;
            if (named != null && candidates.contains(named)) {
                candidates.add(0, named);
            }
        } catch (SocketException | UnknownHostException e) {
            // The first address is as good as any other.
        }
        return candidates.isEmpty()
                ? "127.0.0.1"
                : candidates.get(0).getHostAddress().replaceFirst("%.*", "");
    }
}
