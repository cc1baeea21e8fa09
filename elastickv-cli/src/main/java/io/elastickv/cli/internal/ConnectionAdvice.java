package io.elastickv.cli.internal;

import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.stream.Stream;

/** Says what to check if the tool has not entered the cluster, depending on how far the tool has got. */
final class ConnectionAdvice {

    /** The library's words for a node that has explained itself, and for a handshake that has failed for a reason. */
    private static final List<String> EXPLAINED = List.of(" has answered: ", "no connection with node ");

    private static final int CONNECT_MILLIS = 500;

    private ConnectionAdvice() {}

    /**
     * Returns the message with advice, unless the message already names the cause.
     *
     * @param foundSeeds whether the seeds are from the meeting place, which only the built-in engine has
     */
    static String addTo(String message, ToolSession.Settings settings, boolean foundSeeds) {
        if (EXPLAINED.stream().anyMatch(message::contains)) {
            return message;
        }
        // A stack can name its own members, and need not use TCP.
        if (settings.engine().stack() == null && seeds(settings).noneMatch(ConnectionAdvice::listens)) {
            return message + ". No seed accepts connections. Check that the cluster is running, and "
                    + (foundSeeds ? "that this machine can reach its instances" : "check --seeds");
        }
        return message + ". "
                + (settings.engine().stack() == null
                        ? "A seed accepts connections, but does not answer. Check that its process is not frozen,"
                                + " and that its port is the node's own, not a Redis or HTTP port. "
                        : "")
                + (foundSeeds
                        ? "Check that the instances can reach this machine at --host"
                        : settings.engine().advice());
    }

    private static Stream<String> seeds(ToolSession.Settings settings) {
        return (settings.seeds().isEmpty() ? List.of(ToolSession.DEFAULT_SEEDS) : settings.seeds())
                .stream().flatMap(list -> Stream.of(list.split(",")));
    }

    private static boolean listens(String seed) {
        try (Socket socket = new Socket()) {
            PeerAddress address = PeerAddress.parse(seed.strip());
            socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }
}
