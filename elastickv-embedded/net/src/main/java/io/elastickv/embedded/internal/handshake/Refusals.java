package io.elastickv.embedded.internal.handshake;

import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a node's rejected connections, and keeps the recent reasons for use in exception messages. Each reason is logged
 * at most once in 30 seconds. Thread-safe.
 */
final class Refusals {
    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
    private static final long KEEP_NANOS = 30_000_000_000L;

    // A reason contains text from an unauthenticated peer. These limits keep such a peer from flooding the log.
    private static final int MAX_KEPT = 16;
    private static final int MAX_LENGTH = 600;

    private record Refusal(InetSocketAddress peer, long nanos) {}

    private final Map<String, Refusal> kept = new LinkedHashMap<>();

    /** Records that the connection with a peer that has announced itself was rejected. */
    HandshakeRefusedException add(String self, Announcement peer, String why) {
        String whole = "no connection with node " + peer.node() + " at " + describe(peer.address()) + ": " + why;
        return add(self, peer.address(), whole, LOG::warn);
    }

    /** Records that connections to an address are closed without a reply, which is normal if a node is down. */
    HandshakeRefusedException addSilent(String self, InetSocketAddress address) {
        String whole = "no connection with " + describe(address) + ": connections are accepted and then closed without"
                + " a reply. Check that a node of a compatible version is running there; a proxy or a service mesh"
                + " also accepts connections for a node that is down";
        return add(self, address, whole, LOG::info);
    }

    /**
     * Records that a peer began a connection like unmodified JGroups.
     *
     * @param conflict the reason why this node cannot talk to a node of release 0.0.1
     */
    HandshakeRefusedException addPlainJGroups(String self, InetSocketAddress address, String conflict) {
        String whole = "no connection with a process at " + address.getHostString() + ": the process uses JGroups"
                + " without the handshake of Elastickv. Either the process has its own JGroups stack and is configured"
                + " with the wrong port, or it runs release 0.0.1, in which case " + conflict;
        return add(self, address, whole, LOG::warn);
    }

    private static String describe(InetSocketAddress address) {
        return address.getHostString() + ":" + address.getPort();
    }

    private synchronized HandshakeRefusedException add(
            String self, InetSocketAddress peer, String whole, Consumer<String> log) {
        String text = whole.substring(0, Math.min(whole.length(), MAX_LENGTH)).replaceAll("\\p{Cntrl}", " ");
        if (recent().size() < MAX_KEPT && kept.putIfAbsent(text, new Refusal(peer, System.nanoTime())) == null) {
            log.accept("node " + self + ": " + text);
        }
        return new HandshakeRefusedException(text);
    }

    synchronized void accepted(Announcement peer) {
        kept.values().removeIf(refusal -> refusal.peer.equals(peer.address()));
    }

    synchronized List<String> recent() {
        kept.values().removeIf(refusal -> System.nanoTime() - refusal.nanos > KEEP_NANOS);
        return List.copyOf(kept.keySet());
    }
}
