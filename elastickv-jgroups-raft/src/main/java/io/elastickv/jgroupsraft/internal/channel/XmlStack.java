package io.elastickv.jgroupsraft.internal.channel;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.conf.XmlConfigurator;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.CLIENT;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.protocols.raft.election.BaseElection;
import org.jgroups.stack.Configurator;
import org.jgroups.stack.Protocol;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A JGroups stack that is built from the application's XML configuration. If the XML lists protocols of jgroups-raft,
 * they are removed before the stack is created, because the node supplies its own versions of these protocols.
 */
final class XmlStack extends OwnedStack {
    private static final Logger LOG = LoggerFactory.getLogger(XmlStack.class);

    /**
     * The protocols that are removed from the application's configuration. They include NO_DUPES, which rejects
     * duplicate node names and would therefore reject a node that restarts quickly. {@link ChannelPeers} handles
     * duplicate names instead.
     */
    private static final Set<Class<?>> REPLACED =
            Set.of(ELECTION.class, ELECTION2.class, RAFT.class, REDIRECT.class, NO_DUPES.class);

    private final String location;
    private final List<ProtocolConfiguration> kept = new ArrayList<>();
    private final List<Protocol> top = new ArrayList<>();

    /**
     * Reads the configuration.
     *
     * @throws IllegalArgumentException if the configuration is missing or cannot be used
     */
    XmlStack(String node, String clusterName, String location) {
        super(node, clusterName);
        this.location = location;
        List<Class<?>> types = new ArrayList<>();
        try (InputStream in = open()) {
            for (ProtocolConfiguration protocol :
                    XmlConfigurator.getInstance(in).getProtocolStack()) {
                Class<?> type = protocol.loadProtocolClass(XmlStack.class);
                types.add(type);
                add(node, protocol, type);
            }
        } catch (Exception e) {
            throw unusable(e.getMessage(), e);
        }
        if (types.isEmpty() || !TP.class.isAssignableFrom(types.get(0))) {
            throw unusable("the first protocol must be a transport, such as TCP", null);
        }
        if (types.stream().noneMatch(GMS.class::isAssignableFrom)) {
            throw unusable("the stack needs the protocol pbcast.GMS", null);
        }
        // JGroups' diagnostics are on by default, and would let anyone on the network invoke removeServer.
        if (kept.get(0).getProperties().keySet().stream().noneMatch(name -> name.startsWith("diag."))) {
            kept.get(0).getProperties().put("diag.enabled", "false");
        }
    }

    private InputStream open() throws IOException {
        Path file = Path.of(location);
        InputStream in = Files.isRegularFile(file)
                ? Files.newInputStream(file)
                : Util.getResourceAsStream(location, XmlStack.class);
        if (in == null) {
            throw new IOException("there is no such file or class path resource");
        }
        return in;
    }

    private void add(String node, ProtocolConfiguration protocol, Class<?> type) throws Exception {
        if (REPLACED.contains(type)) {
            if (!protocol.getProperties().isEmpty()) {
                LOG.info(
                        "node {}: the attributes {} of {} in {} are ignored, because the builder configures Raft",
                        node,
                        protocol.getProperties().keySet(),
                        protocol.getProtocolName(),
                        location);
            }
        } else if (type == CLIENT.class) {
            MemberChangeClient client = new MemberChangeClient();
            protocol.substituteVariables();
            Configurator.initializeAttrs(client, protocol, Util.getIpStackType());
            top.add(client);
        } else if (isRaftProtocol(type)) {
            throw new IllegalArgumentException(
                    type.getName() + " extends a protocol of jgroups-raft, but the node supplies its own. Remove it");
        } else {
            kept.add(protocol);
        }
    }

    /** Returns whether a protocol is, or extends, one of the protocols with which jgroups-raft replicates. */
    static boolean isRaftProtocol(Class<?> type) {
        return Stream.of(BaseElection.class, RAFT.class, REDIRECT.class, CLIENT.class)
                .anyMatch(stock -> stock.isAssignableFrom(type));
    }

    private IllegalArgumentException unusable(@Nullable String reason, @Nullable Exception cause) {
        return new IllegalArgumentException(
                "The JGroups configuration \"" + location + "\" cannot be used: " + reason + ".", cause);
    }

    @Override
    public List<Protocol> topProtocols() {
        return top;
    }

    @Override
    JChannel createChannel() {
        JChannel channel = configure();
        // This channel carries only the store's traffic, so the node is free to change two default settings of the
        // transport. TransportWarnings explains why these defaults harm the store.
        if (channel.getProtocolStack().getTransport() instanceof BasicTCP tcp) {
            tcp.tcpNodelay(true);
            Field single = TransportWarnings.singleSenderThreadField(tcp.getBundler());
            if (single != null) {
                Util.setField(single, tcp.getBundler(), false);
            }
        }
        return channel;
    }

    private JChannel configure() {
        try {
            return new JChannel(new ProtocolStackConfigurator() {
                @Override
                public String getProtocolStackString() {
                    return location;
                }

                @Override
                public List<ProtocolConfiguration> getProtocolStack() {
                    return kept;
                }
            });
        } catch (Exception e) {
            throw unusable(e.getMessage(), e);
        }
    }
}
