package io.elastickv.jgroupsraft.internal.channel;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLServerSocket;
import org.jgroups.protocols.AUTH;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.Bundler;
import org.jgroups.protocols.PerDestinationBundler;
import org.jgroups.protocols.SSL_KEY_EXCHANGE;
import org.jgroups.protocols.SYM_ENCRYPT;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.TransferQueueBundler;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.Protocol;
import org.jgroups.util.SocketFactory;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * Finds settings of a JGroups transport that harm the store. Applications rarely choose these settings on purpose. The
 * settings usually come from JGroups' defaults and sample configurations.
 */
final class TransportWarnings {

    private TransportWarnings() {}

    /** Describes each harmful setting and its remedy. */
    static List<String> of(TP transport) {
        List<String> warnings = new ArrayList<>();
        DiagnosticsHandler diagnostics = transport.getDiagnosticsHandler();
        if (diagnostics != null && diagnostics.isEnabled() && diagnostics.getPasscode() == null) {
            warnings.add("JGroups' diagnostics are on without a passcode, so anyone who reaches their port can remove"
                    + " members of the store, even if the stack is encrypted. Set diag.enabled=\"false\" or"
                    + " diag.passcode on the transport");
        }
        if (transport instanceof BasicTCP tcp && !tcp.tcpNodelay()) {
            warnings.add("the JGroups transport delays small messages, which can add 40 ms to each request. Set"
                    + " tcp_nodelay=\"true\" on the transport");
        }
        if (transport instanceof TCP tcp && !tcp.nonBlockingSends() && hasOneSenderThread(tcp.getBundler())) {
            warnings.add("the JGroups transport sends to all members on one thread, so one paused member can stop the"
                    + " store until the failure detector removes that member. Set bundler_type=\"per-destination\" on"
                    + " the transport, and bundler.use_single_sender_thread=\"false\" if your version of JGroups has"
                    + " that attribute");
        }
        return warnings;
    }

    /** Returns a warning if an application's stack listens beyond loopback, and has no known authentication. */
    static Optional<String> openPort(TP transport) {
        InetAddress address = transport.getBindAddr();
        if (address == null || address.isLoopbackAddress()) {
            return Optional.empty();
        }
        for (Protocol protocol = transport; protocol != null; protocol = protocol.getUpProtocol()) {
            // ASYM_ENCRYPT alone hands its key to every node that asks.
            if (protocol instanceof AUTH || protocol instanceof SYM_ENCRYPT || protocol instanceof SSL_KEY_EXCHANGE) {
                return Optional.empty();
            }
        }
        return transport instanceof TCP && mayUseTls(transport)
                ? Optional.empty()
                : Optional.of("the JGroups stack listens on " + address.getHostAddress()
                        + " without authentication, so anyone who reaches its port can read and change"
                        + " all data. Configure TLS with client certificates, SYM_ENCRYPT, or"
                        + " ASYM_ENCRYPT with SSL_KEY_EXCHANGE");
    }

    private static boolean mayUseTls(TP transport) {
        SocketFactory factory = transport.getSocketFactory();
        try {
            ServerSocket unbound = factory.createServerSocket("jgroups.tcp.server");
            factory.close(unbound);
            return unbound instanceof SSLServerSocket;
        } catch (IOException | RuntimeException e) {
            return true; // The application's factory need not support unbound sockets.
        }
    }

    private static boolean hasOneSenderThread(Bundler bundler) {
        Field single = singleSenderThreadField(bundler);
        return single != null
                ? Boolean.TRUE.equals(Util.getField(single, bundler))
                : bundler instanceof TransferQueueBundler;
    }

    /**
     * Returns the field that makes JGroups' per-destination bundler use a single sender thread for all destinations, or
     * null if the bundler has no such field. The field is accessed directly because its getter and setter differ
     * between the supported versions of JGroups.
     */
    static @Nullable Field singleSenderThreadField(Bundler bundler) {
        return bundler instanceof PerDestinationBundler
                ? Util.getField(bundler.getClass(), "use_single_sender_thread")
                : null;
    }
}
