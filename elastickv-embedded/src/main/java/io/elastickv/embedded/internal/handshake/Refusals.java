package io.elastickv.embedded.internal.handshake;

import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    synchronized HandshakeRefusedException add(String self, Announcement peer, String why) {
        String whole = "no connection with node " + peer.node() + " at "
                + peer.address().getHostString() + ":" + peer.address().getPort() + ": " + why;
        String text = whole.substring(0, Math.min(whole.length(), MAX_LENGTH)).replaceAll("\\p{Cntrl}", " ");
        if (recent().size() < MAX_KEPT
                && kept.putIfAbsent(text, new Refusal(peer.address(), System.nanoTime())) == null) {
            LOG.warn("node {}: {}", self, text);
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
