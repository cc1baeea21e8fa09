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
 * Makes the {@link Wire}s of a node: one to each peer that is reachable, to the port where the peer listens anyway.
 *
 * <p>Of two nodes the one with the lower address connects. After the handshake it greets with {@code greeting(4)
 * version(1) its address}; the other answers with the version, and frames may flow. A peer that knows no wires takes
 * the greeting for that of a stranger and closes the connection: then JGroups' connection goes on carrying everything.
 */
final class Wires {
    private static final Logger log = LoggerFactory.getLogger(Wires.class);

    /** Where JGroups' own connections begin with "bela". */
    private static final byte[] GREETING = {'e', 'k', 'v', 'w'};

    static final int GREETING_BYTES = 4;
    private static final int VERSION = 1;

    private final LinkContext context;
    private final LinkTable links;

    private final List<WireLoop> loops = new CopyOnWriteArrayList<>();

    Wires(LinkContext context, LinkTable links) {
        this.context = context;
        this.links = links;
    }

    /** From now on wires are made, and shared out among the loops. */
    void add(WireLoop loop) {
        loops.add(loop);
    }

    /** Makes a wire to a peer if there should be one. The monitor's thread calls it every now and then. */
    void keep(Link link, long now) {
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
                attempts.failed(now); // no thread can be made at the moment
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
            log.debug("{}: no wire to {}, its frames go over JGroups' connection", context.nodeName(), link, e);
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
            throw new IOException("the peer knows no wires: " + answer);
        }
    }

    /** Whether a connection that begins with these bytes is to be a wire. */
    static boolean isGreeting(byte[] first) {
        return Arrays.equals(first, GREETING);
    }

    /** Takes a connection of which the greeting has been read. */
    void accept(PeerSocket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.in());
        int version = in.readUnsignedByte();
        IpAddress peer = PeerConnection.readAddress(socket, in);
        Link link = loops.isEmpty() ? null : links.to(peer);
        if (link == null || version != VERSION) {
            throw new IOException("no wire of version " + version + " to " + peer + " here");
        }
        socket.out().write(VERSION);
        open(link, socket);
    }

    private void open(Link link, PeerSocket socket) {
        WireLoop loop = loops.get(Math.floorMod(link.address.hashCode(), loops.size()));
        new Wire(link, socket, loop, context).open();
    }
}
