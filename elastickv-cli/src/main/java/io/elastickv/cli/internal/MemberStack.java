package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.XmlConfigurator;
import org.jspecify.annotations.Nullable;

/**
 * A member's JGroups configuration, adapted for the tool. The protocols must be those of the members, but the addresses
 * and ports in the file belong to a member, which may run on the same machine. Not thread-safe.
 */
final class MemberStack implements AutoCloseable {

    private final Path file;
    private final List<ProtocolConfiguration> protocols;
    private @Nullable JChannel channel;
    private @Nullable Path copy;

    /**
     * Reads and adapts a configuration.
     *
     * @param host the tool's address, or null to keep the file's address
     * @param seeds the members' addresses, or an empty list to keep the file's discovery
     * @throws IllegalArgumentException if the file cannot be used
     */
    MemberStack(Path location, @Nullable String host, List<String> seeds) {
        file = ConfiguredPaths.resolve("--stack", location);
        if (!Files.exists(file)) {
            throw unusable("the file does not exist", null);
        }
        try (InputStream in = Files.newInputStream(file)) {
            protocols = XmlConfigurator.getInstance(in).getProtocolStack();
        } catch (IOException | RuntimeException e) {
            throw unusable("the file is not a JGroups configuration: " + CommandLines.firstLine(e), e);
        }
        if (protocols.isEmpty()) {
            throw unusable("the file lists no protocols", null);
        }
        Map<String, String> transport = protocols.get(0).getProperties();
        transport.keySet().removeIf(name -> name.startsWith("diag.") || name.equals("external_port"));
        transport.put("diag.enabled", "false");
        transport.put("bind_port", Integer.toString(freePort()));
        transport.put("port_range", "50"); // Another process may take the free port first.
        if (protocols.get(0).getProtocolName().contains("TCP")) {
            transport.put("tcp_nodelay", "true");
        }
        if (host != null) {
            transport.put("bind_addr", host);
            transport.remove("external_addr");
        }
        // CLIENT listens on a fixed port, at which anyone could change the members.
        protocols.removeIf(protocol -> is(protocol, "CLIENT"));
        for (ProtocolConfiguration protocol : protocols) {
            if (is(protocol, "GMS")) {
                // JGroups prints the address to standard output, which is reserved for results.
                protocol.getProperties().put("print_local_addr", "false");
            }
        }
        if (!seeds.isEmpty()) {
            useSeeds(seeds);
        }
    }

    /** Finds a free port. JGroups refuses port 0 in a stack with a fixed list of members. */
    private static int freePort() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot find a free port for --stack: " + e, e);
        }
    }

    private void useSeeds(List<String> seeds) {
        ProtocolConfiguration discovery = protocols.stream()
                .filter(protocol -> is(protocol, "TCPPING"))
                .findFirst()
                .orElseThrow(() -> unusable("the stack finds its members without TCPPING, so remove --seeds", null));
        String hosts = seeds.stream()
                .map(PeerAddress::parse)
                .map(seed -> seed.host() + "[" + seed.port() + "]")
                .collect(Collectors.joining(","));
        discovery.getProperties().put("initial_hosts", hosts);
    }

    private static boolean is(ProtocolConfiguration protocol, String name) {
        return ("." + protocol.getProtocolName()).endsWith("." + name);
    }

    /**
     * Returns the engine with this stack.
     *
     * @param channelName the JGroups cluster of the application's channel, or null if the store has its own channel
     * @param node the name under which the tool appears in the application's view
     */
    JGroupsRaft applyTo(JGroupsRaft engine, @Nullable String channelName, String node) {
        boolean forks = protocols.stream().anyMatch(protocol -> is(protocol, "FORK"));
        if (channelName != null) {
            if (!forks) {
                // The members have added FORK to a channel that they passed before connecting it.
                protocols.add(new ProtocolConfiguration("FORK", Map.of("process_state_events", "false")));
            }
            return engine.channel(connect(channelName, node));
        }
        if (forks) {
            // Without a fork of its own, the tool would send its messages to the application's receiver.
            throw unusable(
                    "the stack contains FORK, so add --channel with the name of the application's JGroups cluster."
                            + " If the members use JGroupsRaft.stack instead, remove FORK from the tool's file",
                    null);
        }
        try {
            Path written = Files.createTempFile("elastickv-stack-", ".xml");
            written.toFile().deleteOnExit();
            copy = written;
            return engine.stack(Files.write(written, xml()).toString());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write a temporary copy of --stack; check java.io.tmpdir", e);
        }
    }

    private JChannel connect(String channelName, String node) {
        try {
            JChannel created = new JChannel(new ByteArrayInputStream(xml()));
            channel = created;
            return created.name(node).connect(channelName);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "--stack " + file + ": the JGroups channel could not connect: " + CommandLines.firstLine(e), e);
        }
    }

    /** Formats the protocols for JGroups' parser, which reads one character per byte and knows no XML entities. */
    private byte[] xml() {
        StringBuilder xml = new StringBuilder("<config>\n");
        for (ProtocolConfiguration protocol : protocols) {
            xml.append('<').append(protocol.getProtocolName());
            protocol.getProperties().forEach((name, value) -> xml.append(" " + name + "=\"" + value + "\""));
            xml.append("/>\n");
        }
        return xml.append("</config>\n").toString().getBytes(ISO_8859_1);
    }

    /** Replaces the name of the temporary copy in a message by the name of the user's file. */
    String inMessage(String message) {
        return copy == null ? message : message.replace(copy.toString(), file.toString());
    }

    private IllegalArgumentException unusable(String reason, @Nullable Exception cause) {
        return new IllegalArgumentException("--stack " + file + ": " + reason, cause);
    }

    @Override
    public void close() {
        if (channel != null) {
            channel.close();
        }
        if (copy != null && copy.toFile().delete()) {
            copy = null;
        }
    }
}
