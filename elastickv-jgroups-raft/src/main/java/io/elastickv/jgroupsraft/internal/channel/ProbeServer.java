package io.elastickv.jgroupsraft.internal.channel;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.JChannelProbeHandler;
import org.jgroups.logging.LogFactory;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.util.DefaultSocketFactory;

/**
 * Answers the requests of probe, JGroups' diagnostic tool, on a TCP port of the loopback interface. The tool needs no
 * credentials. It can read and write every attribute, and invoke every operation, of every protocol in the stack.
 */
final class ProbeServer implements AutoCloseable {
    private static final String MEMBER_ADDRESSES = "member-addrs";
    private static final int REQUEST_MILLIS = 500;

    private final DiagnosticsHandler handler;

    /**
     * Starts answering.
     *
     * @throws IllegalStateException if the port cannot be used
     */
    public ProbeServer(String node, JChannel channel, int port, ChannelThreads threads) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        handler = new DiagnosticsHandler(LogFactory.getLog(DiagnosticsHandler.class), new SocketsWithTimeout(), threads)
                .printHeaders(verbose -> "local_addr=" + node + "\n")
                .enableUdp(false)
                .enableTcp(true)
                .setBindAddress(loopback)
                .setPort(port)
                .setPortRange(0)
                .registerProbeHandler(new JChannelProbeHandler(channel) {
                    @Override
                    public Map<String, String> handleProbe(String... requests) {
                        Map<String, String> answers = super.handleProbe(requests);
                        // A probe run has two steps. The tool first asks for the addresses of the members, and then
                        // sends the actual query to each address.
                        if (Arrays.asList(requests).contains(MEMBER_ADDRESSES)) {
                            answers.put(MEMBER_ADDRESSES, loopback.getHostAddress() + ":" + port);
                        }
                        return answers;
                    }
                });
        try {
            handler.start();
        } catch (Exception e) {
            throw new IllegalStateException(
                    "probePort = " + port + ": cannot be used (" + e.getMessage() + "); choose another", e);
        }
    }

    /** Sets a read timeout, because a single thread serves all requests and would wait forever for a silent client. */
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

    @Override
    public void close() {
        handler.stop();
    }
}
