package io.elastickv.embedded.internal.transport.diagnostics;

import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.TransportThreads;
import io.elastickv.embedded.internal.transport.ViewTracker;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.View;
import org.jgroups.logging.LogFactory;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.util.DefaultSocketFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exposes the replicas of a node through JMX and, if enabled, to JGroups' probe tool. Thread-safe. */
public final class RaftDiagnostics implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RaftDiagnostics.class);
    private static final String REQUEST = "jmx=RAFT";
    private static final int REQUEST_MILLIS = 500;

    private record Shown(ObjectName name, RaftMBean bean) {}

    private final String node;
    private final ClusterChannel channel;
    private final Map<String, Shown> groups = new ConcurrentSkipListMap<>();
    private @Nullable DiagnosticsHandler probe;
    private boolean closed;

    public RaftDiagnostics(String node, ClusterChannel channel) {
        this.node = node;
        this.channel = channel;
    }

    /**
     * Exposes a replica until the returned object is closed.
     *
     * @param status returns the replica's status; may be called on any thread and must not block
     */
    public synchronized AutoCloseable show(String group, Supplier<GroupDiagnosis> status) {
        RaftMBean bean = new RaftMBean(node, status, this::isInView);
        try {
            if (!closed) {
                // Include the address, because one JVM may run nodes with the same name in different clusters.
                String address = ObjectName.quote(channel.localAddress().toString());
                ObjectName name = new ObjectName(
                        "io.elastickv:protocol=RAFT,node=" + node + ",address=" + address + ",group=" + group);
                ManagementFactory.getPlatformMBeanServer().registerMBean(bean, name);
                groups.put(group, new Shown(name, bean));
            }
        } catch (JMException | SecurityException e) {
            LOG.warn("node {}: {} could not be registered in JMX; the replica runs without its MBean", node, group, e);
        }
        return () -> hide(group);
    }

    private synchronized void hide(String group) {
        Shown shown = groups.remove(group);
        try {
            if (shown != null) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(shown.name);
            }
        } catch (JMException e) {
            LOG.debug("node {}: the MBean of {} was already unregistered", node, group, e);
        }
    }

    private boolean isInView(String name) {
        JChannel main = channel.jgroups();
        View view = main == null ? null : main.getView();
        List<Address> members = view == null ? List.of() : view.getMembers();
        return members.stream().anyMatch(member -> ViewTracker.nameOf(member).equals(name));
    }

    /**
     * Starts answering probe requests on a TCP port of the loopback interface. The JGroups channel's own handler stays
     * disabled, because it uses multicast and lets any client call any method of any protocol.
     *
     * @throws IllegalStateException if the port cannot be used
     */
    public synchronized void answerProbe(int port) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        DiagnosticsHandler handler = new DiagnosticsHandler(
                LogFactory.getLog(DiagnosticsHandler.class), new SocketsWithTimeout(), new TransportThreads(node));
        handler.enableUdp(false)
                .enableTcp(true)
                .setBindAddress(loopback)
                .setPort(port)
                .setPortRange(0);
        handler.registerProbeHandler(new Answers(loopback.getHostAddress() + ":" + port));
        try {
            probe = handler.start();
        } catch (Exception e) {
            throw new IllegalStateException(
                    "probePort = " + port + ": cannot be used (" + e.getMessage() + "); choose another", e);
        }
    }

    /**
     * Sets a read timeout on accepted sockets. A single thread serves all requests, and would otherwise wait forever
     * for a silent client.
     */
    private static final class SocketsWithTimeout extends DefaultSocketFactory {
        @Override
        public ServerSocket createServerSocket(String service) throws IOException {
            return new ServerSocket() {
                @Override
                public Socket accept() throws IOException {
                    Socket client = super.accept();
                    client.setSoTimeout(REQUEST_MILLIS);
                    return client;
                }
            };
        }
    }

    private final class Answers implements DiagnosticsHandler.ProbeHandler {
        private final String address;

        Answers(String address) {
            this.address = address;
        }

        @Override
        public Map<String, String> handleProbe(String... requests) {
            Map<String, String> answer = new TreeMap<>();
            for (String request : requests) {
                if (request.equals("member-addrs")) {
                    // JGroups' probe tool first asks for the members' addresses, and then sends the user's query to
                    // each address in the answer.
                    answer.put(request, address);
                } else if (request.equals(REQUEST) || request.startsWith(REQUEST + ".")) {
                    String[] names = attributes(request);
                    groups.forEach((group, shown) -> answer.put(
                            "RAFT." + group, shown.bean.getAttributes(names).toString()));
                } else {
                    answer.put(request, "not known; ask for " + REQUEST);
                }
            }
            return answer;
        }

        /** Returns the requested attribute names. As in JGroups, a prefix of a name is enough. */
        private String[] attributes(String request) {
            List<String> wanted = List.of(request.substring(Math.min(request.length(), REQUEST.length() + 1))
                    .split(","));
            return RaftMBean.NAMES.stream()
                    .filter(name -> wanted.stream().anyMatch(name::startsWith))
                    .toArray(String[]::new);
        }

        @Override
        public String[] supportedKeys() {
            return new String[] {REQUEST};
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        groups.keySet().forEach(this::hide);
        if (probe != null) {
            probe.stop();
        }
    }
}
