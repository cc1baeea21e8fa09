package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.PeerSocket;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a node's <em>fast connections</em> ({@link Wire}). A fast connection carries small messages, and an event loop
 * reads and writes it directly. A node has one fast connection to each reachable peer, in addition to the <em>bulk
 * connection</em> that JGroups uses. Both kinds of connection use the same port.
 *
 * <p>Of two nodes, the node with the lower address opens the fast connection. After connecting, that node sends a
 * four-byte greeting, a protocol version byte and its own address. The peer replies with the version byte, and messages
 * can then be sent.
 *
 * <p>A peer that does not support fast connections closes the socket instead of replying. The JGroups connection to
 * that peer then continues to carry all traffic.
 */
public final class Wires {
    private static final Logger log = LoggerFactory.getLogger(Wires.class);

    /**
     * The first bytes that are sent on a {@link Wire} connection. The receiver uses these bytes to tell the connection
     * from a JGroups connection, which starts with "bela".
     */
    private static final byte[] GREETING = {'e', 'k', 'v', 'w'};

    public static final int GREETING_BYTES = 4;
    private static final int VERSION = 1;

    private final LinkContext context;
    private final LinkTable links;

    private final List<WireLoop> loops = new CopyOnWriteArrayList<>();

    public Wires(LinkContext context, LinkTable links) {
        this.context = context;
        this.links = links;
    }

    /**
     * Adds an event loop to those that share the work of serving the {@link Wire} connections. No such connection is
     * opened until the first loop is added.
     */
    void add(WireLoop loop) {
        loops.add(loop);
    }

    /**
     * Opens a {@link Wire} connection to the peer if there is none and the next attempt to connect is due. Called
     * periodically by {@link LinkMonitor}.
     */
    public void keep(Link link, long now) {
        WireAttempts attempts = link.wireAttempts;
        if (link.hasWire()) {
            attempts.satisfied();
            return;
        }
        if (!link.reachable || loops.isEmpty() || !context.mayReach(link)) {
            return;
        }
        boolean first =
                context.tcp().localPhysicalAddress() instanceof IpAddress own && own.compareTo(link.address) < 0;
        if (attempts.due(now, first)) {
            attempts.begin();
            try {
                context.thread("connect", () -> connect(link)).start();
            } catch (OutOfMemoryError e) {
                attempts.failed(now); // No thread can be started at the moment, so try again later.
            }
        }
    }

    private void connect(Link link) {
        WireAttempts attempts = link.wireAttempts;
        PeerSocket socket = null;
        try {
            socket = context.tcp().handshake(link.address);
            greet(socket);
            open(link, socket);
            attempts.succeeded();
        } catch (IOException | RuntimeException | Error e) {
            log.debug(
                    "{}: could not open a fast connection to {}, so its frames use the bulk connection",
                    context.nodeName(),
                    link,
                    e);
            Util.close(socket);
            attempts.failed(context.nanos());
        }
    }

    private void greet(PeerSocket socket) throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.out()));
        out.write(GREETING);
        out.writeByte(VERSION);
        if (!(context.tcp().localPhysicalAddress() instanceof IpAddress own)) {
            throw new IOException("the transport is not running");
        }
        own.writeTo(out);
        out.flush();
        int answer = socket.in().read();
        if (answer != VERSION) {
            throw new IOException("the peer does not support fast connections; its reply was " + answer);
        }
    }

    /** Returns whether a connection that starts with these bytes is a fast connection. */
    public static boolean isGreeting(byte[] first) {
        return Arrays.equals(first, GREETING);
    }

    /** Accepts a fast connection whose greeting has already been read. */
    public void accept(PeerSocket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.in());
        int version = in.readUnsignedByte();
        IpAddress peer = PeerConnection.readAddress(socket, in);
        Link link = loops.isEmpty() ? null : links.to(peer);
        if (link == null || version != VERSION) {
            throw new IOException("cannot accept a fast connection of version " + version + " from " + peer);
        }
        socket.out().write(VERSION);
        open(link, socket);
    }

    private void open(Link link, PeerSocket socket) {
        WireLoop loop = loops.get(Math.floorMod(link.address.hashCode(), loops.size()));
        new Wire(link, socket, loop, context).open();
    }
}
