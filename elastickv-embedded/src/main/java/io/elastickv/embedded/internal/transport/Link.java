package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.HandshakeRefusedException;
import io.elastickv.embedded.internal.transport.Outbox.OutFrame;
import io.elastickv.embedded.internal.transport.Outbox.Transfer;
import io.elastickv.embedded.internal.transport.PendingCalls.Call;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One peer: its outbox, who empties it, the calls that wait for its answers, and what is known of it.
 *
 * <p>The frames of small items leave over the {@link Wire}, if there is one, by the event loop that owns it. All else,
 * and everything as long as there is no wire, is the sender thread's: only that thread uses JGroups' connection, so
 * only it can block on the peer. It sleeps while there is nothing to send; {@link #signal} wakes it, at most once per
 * sleep.
 *
 * <p>Frames have one sender at a time, as only that one knows what was not sent. The thread gives the role to a wire
 * between two frames, and has it back when the wire is closed.
 */
final class Link {
    private static final Logger log = LoggerFactory.getLogger(Link.class);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle PARKED;

    static {
        try {
            PARKED = MethodHandles.lookup().findVarHandle(Link.class, "parked", boolean.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    static final long NEVER = -1;

    /** A TLS handshake is dear, and what is refused now will be refused in a moment. */
    private static final long REFUSED_PAUSE_NANOS = 1_000_000_000L;

    private static final long ERROR_PAUSE_NANOS = 100_000_000L;

    /** A loop closes a wire within an iteration; this is how often one looks whether it has. */
    private static final long CLOSING_NANOS = 100_000L;

    /** After the end nobody waits for a loop that hangs. */
    private static final long LAST_WAIT_NANOS = 1_000_000_000L;

    final IpAddress address;
    final PeerAddress peerAddress;
    final boolean self;
    final Outbox outbox;
    final PendingCalls pending = new PendingCalls();
    final Assembly assembly;

    private final LinkContext context;
    private final Thread sender;

    private volatile boolean parked;
    private volatile boolean wanted;
    private volatile boolean stopped;

    /** The last frame (and all before it) that was handed to a connection. */
    private volatile long sentFrame;

    /** Until then nothing is sent: the last attempt to connect failed. */
    private volatile long closedUntilNanos;

    /** Nobody listened there when this node tried last, and nothing came from there since. */
    volatile boolean refused;

    private volatile @Nullable Connection connection;
    private int nextTransferId;

    /** Who sends the frames of small items; null while the sender thread does. */
    private final AtomicReference<@Nullable Wire> wire = new AtomicReference<>();

    /** A new connection that the sender thread has not given the frames to yet. */
    private final AtomicReference<@Nullable Wire> offered = new AtomicReference<>();

    /** For {@link Wires}: when another attempt to make a wire makes sense, and since when there is none. */
    final WireAttempts wireAttempts = new WireAttempts();

    /** Whether the sender thread is inside a call that may block, for the monitor. */
    private volatile boolean sending;

    // What the peer says of itself. Written by LinkTable under its lock.
    volatile @Nullable String name;
    volatile byte[] nameBytes = new byte[0];
    volatile long incarnation = Long.MIN_VALUE;
    volatile boolean storageless;

    /**
     * Another process has the name and is alive: this one is answered, so that it can be told what is wrong, but
     * nothing is believed or sent by that name.
     */
    volatile boolean namesake;

    /** What outgoing frames name as their destination; 0 as long as nothing was heard. */
    volatile long token;

    /** The {@link #token} of the life that said goodbye: what still comes from it is no sign of life. */
    volatile long leftToken;

    // What we know of it.
    /** One of the configured seeds: pinged even if it is in no view. */
    volatile boolean seed;

    /** Told by the layers above, for the name that this link has: pinged likewise. */
    volatile boolean learned;

    /** Found by the discovery: pinged likewise. */
    volatile boolean discovered;

    volatile boolean inView;
    /** When the last frame came; {@link #NEVER} also if the peer is known to be gone. */
    volatile long heardNanos = NEVER;

    volatile long lastSendNanos = NEVER;
    volatile long createdNanos;
    volatile long reconnectedNanos;
    volatile boolean reachable;
    volatile long roundTripNanos = -1;

    Link(IpAddress address, boolean self, LinkContext context) {
        this.address = address;
        this.peerAddress = new PeerAddress(address.getIpAddress().getHostAddress(), address.getPort());
        this.self = self;
        this.context = context;
        this.outbox = new Outbox(context.headerBytes(), context.maxOutboxBytes());
        this.assembly = new Assembly(context.maxItemBytes());
        this.createdNanos = context.nanos();
        this.reconnectedNanos = createdNanos;
        this.sender = context.thread("send-" + peerAddress, this::run);
    }

    void start() {
        sender.start();
    }

    /** Stops the sender; what waits is dropped. Does not wait for it: see {@link #join}. */
    void stop() {
        stopped = true;
        Wire current = wire.get();
        if (current != null) {
            current.closeSoon();
        }
        LockSupport.unpark(sender);
    }

    void join(long millis) throws InterruptedException {
        sender.join(millis);
    }

    /** Whether a write is under way, which the peer may be holding up. */
    boolean isSending() {
        Wire current = wire.get();
        return sending || (current != null && current.isStuck());
    }

    /** Sends what waits, or hands it to whoever does. */
    void signal() {
        Wire current = wire.get();
        if (current != null) {
            current.signal();
            if (!outbox.hasMoreThanFrames()) {
                return;
            }
        }
        wakeSender();
    }

    /** Cheap if it is awake. */
    private void wakeSender() {
        wanted = true;
        if (parked && PARKED.compareAndSet(this, true, false)) {
            LockSupport.unpark(sender);
        }
    }

    /** Whether sending makes sense now, or the last attempt to connect has only just failed. */
    boolean isOpen() {
        long until = closedUntilNanos;
        return until == 0 || context.nanos() >= until;
    }

    /**
     * Whether the node of this name is there: it has said who it is, and no goodbye. Before, another may have its
     * address.
     */
    boolean isIdentified() {
        return self || (token != 0 && token != leftToken);
    }

    /** Something came from the peer: who sends can be reached, and may be waiting for an answer. */
    void heard() {
        if (closedUntilNanos != 0 || refused) {
            closedUntilNanos = 0;
            refused = false;
        }
    }

    /** Whether everything that was added has been handed to a connection. */
    boolean isDrained() {
        return outbox.isEmpty() && !isSending();
    }

    /** Closes all connections to the peer, without a word: also frees a thread that is blocked writing to one. */
    void disconnect() {
        context.tcp().dropConnection(address);
        Wire current = wire.get();
        if (current != null) {
            current.closeSoon();
        }
    }

    // ---- the wire

    boolean hasWire() {
        return wire.get() != null || offered.get() != null;
    }

    /** The frames may leave over this connection from now on. */
    void offer(Wire opened) {
        Wire before = offered.getAndSet(opened);
        if (before != null) {
            before.closeSoon();
        }
        if (stopped) {
            opened.closeSoon();
        }
        wakeSender();
    }

    /** Whether that connection is the one that sends the frames. */
    boolean sendsOver(Wire asking) {
        return wire.get() == asking;
    }

    /**
     * A frame is about to be sent over the wire.
     *
     * @return false if the filter, which plays a network that loses packets, has lost it
     */
    boolean taken(OutFrame frame) {
        sentFrame = frame.number;
        if (!context.mayReach(this)) {
            return false;
        }
        address(frame.bytes());
        count(frame.buffer.limit());
        return true;
    }

    /** A wire has ended, and its loop sends nothing more. */
    void wireClosed(Wire closed) {
        if (wire.compareAndSet(closed, null)) {
            failSent();
            if (reachable) {
                // Ask at once whether the process is still there.
                outbox.addStamp(Frames.PING, context.nanos());
            }
            wakeSender();
        }
    }

    /** Lets a new wire send the frames. */
    private void takeOffer() {
        Wire next = offered.getAndSet(null);
        if (next == null) {
            return;
        }
        takeFramesBack(Long.MAX_VALUE);
        closedUntilNanos = 0;
        refused = false;
        wire.set(next);
        log.debug("{}: the event loop exchanges frames with {} itself", context.nodeName(), this);
        if (next.isClosed()) {
            wire.compareAndSet(next, null);
        } else {
            next.signal();
        }
    }

    /**
     * Ends the wire, if there is one, and waits until its loop has let go: only then does this thread know what was not
     * sent.
     */
    private boolean takeFramesBack(long patienceNanos) {
        Wire current = wire.get();
        if (current == null) {
            return true;
        }
        current.closeSoon();
        long began = context.nanos();
        while (wire.get() == current && context.nanos() - began < patienceNanos) {
            LockSupport.parkNanos(this, CLOSING_NANOS);
        }
        return wire.get() == null;
    }

    // ---- the sender thread

    /** Sends a first frame, so that the peer learns who is here and answers who it is. */
    void greet() {
        outbox.addStamp(Frames.PING, context.nanos());
        signal();
    }

    private void run() {
        while (!stopped) {
            try {
                wanted = false;
                takeOffer();
                if (sendSome()) {
                    continue;
                }
                parked = true;
                if (!wanted && !stopped) {
                    LockSupport.park(this);
                }
                parked = false;
            } catch (RuntimeException | Error e) {
                // Such as when there is no memory, or no thread can be made, at the moment.
                beginAnew(e);
                LockSupport.parkNanos(this, ERROR_PAUSE_NANOS);
            }
        }
        Wire late = offered.getAndSet(null);
        if (late != null) {
            late.closeSoon();
        }
        if (takeFramesBack(LAST_WAIT_NANOS)) {
            fail(outbox.dropAll(), false);
        }
    }

    private void beginAnew(Throwable cause) {
        try {
            connection = null; // what was half written must not be continued
            takeFramesBack(Long.MAX_VALUE);
            context.tcp().dropConnection(address);
            failSent();
            fail(outbox.dropAll(), true);
            log.error("{}: sending to {} failed; it is tried again", context.nodeName(), describe(), cause);
        } catch (RuntimeException | Error again) {
            // There is still no memory. What waits ends when its time is up.
            context.stats().callbackFailures.increment();
        }
    }

    /** Sends at most one of each kind. Returns whether there was anything. */
    private boolean sendSome() {
        byte[] jgroups = outbox.takeJGroups();
        OutFrame frame = wire.get() == null ? outbox.takeFrame() : null;
        Transfer transfer = outbox.peekTransfer();
        if (jgroups == null && frame == null && transfer == null) {
            return false;
        }
        if (!context.mayReach(this)) {
            // The filter plays a network that loses packets: they count as sent.
            if (frame != null) {
                sentFrame = frame.number;
                outbox.recycle(frame);
            }
            if (transfer != null) {
                endTransfer(transfer);
            }
            return true;
        }
        if (!isOpen()) {
            takeFramesBack(Long.MAX_VALUE);
            fail(outbox.dropAll(), true);
            return true;
        }
        sending = true;
        try {
            @Nullable Connection current;
            try {
                current = self ? null : context.tcp().connect(address);
            } catch (Exception e) {
                connectFailed(e);
                return true;
            }
            if (current != connection) {
                connection = current;
                if (transfer != null) {
                    transfer.offset = 0; // the chunks before may have been lost with the old connection
                }
            }
            closedUntilNanos = 0;
            refused = false;
            try {
                while (jgroups != null) {
                    if (current != null) {
                        context.tcp().transmit(address, current, jgroups, jgroups.length);
                    }
                    jgroups = outbox.takeJGroups();
                }
                if (frame != null) {
                    sentFrame = frame.number; // before the attempt: if it fails, nobody knows what arrived
                    transmit(current, frame.bytes(), frame.buffer.limit());
                    outbox.recycle(frame);
                }
                if (transfer != null) {
                    sendChunk(current, transfer);
                }
            } catch (Exception e) {
                writeFailed(transfer, e);
            }
        } finally {
            sending = false;
        }
        return true;
    }

    private void transmit(@Nullable Connection current, byte[] bytes, int length) throws Exception {
        address(bytes);
        if (current == null) {
            context.tcp().loopback(bytes, length);
        } else {
            context.tcp().transmit(address, current, bytes, length);
        }
        count(length);
    }

    /** Writes into the header of a frame from whom and for whom it is. */
    private void address(byte[] frame) {
        byte[] header = context.header();
        System.arraycopy(header, 0, frame, 0, header.length);
        LONG.set(frame, Frames.DESTINATION_OFFSET, token);
    }

    private void count(int length) {
        context.stats().framesSent.increment();
        context.stats().bytesSent.add(length);
        lastSendNanos = context.nanos();
    }

    private void sendChunk(@Nullable Connection current, Transfer transfer) throws Exception {
        if (transfer.offset == 0) {
            transfer.id = nextTransferId++;
        }
        byte[] item = transfer.item();
        int length = Math.min(Frames.CHUNK_BYTES, item.length - transfer.offset);
        byte[] bytes = new byte[context.headerBytes() + Frames.CHUNK_HEADER_BYTES + length];
        ByteBuffer chunk = ByteBuffer.wrap(bytes);
        chunk.position(context.headerBytes());
        chunk.put(Frames.CHUNK).putInt(transfer.id).putInt(item.length);
        chunk.putInt(transfer.offset).putInt(length).put(item, transfer.offset, length);
        boolean last = transfer.offset + length == item.length;
        Call call = transfer.call;
        if (last && call != null) {
            call.frame = 0;
        }
        transmit(current, bytes, bytes.length);
        transfer.offset += length;
        if (last) {
            outbox.endTransfer(transfer);
        }
    }

    private void endTransfer(Transfer transfer) {
        Call call = transfer.call;
        if (call != null) {
            call.frame = 0;
        }
        outbox.endTransfer(transfer);
    }

    private void connectFailed(Exception e) {
        connection = null;
        takeFramesBack(Long.MAX_VALUE);
        long pauseNanos = e instanceof HandshakeRefusedException ? REFUSED_PAUSE_NANOS : context.reconnectDelayNanos();
        closedUntilNanos = context.nanos() + pauseNanos;
        if (log.isDebugEnabled()) {
            log.debug("{}: cannot connect to {}: {}", context.nodeName(), describe(), e.toString());
        }
        fail(outbox.dropAll(), true);
        if (e instanceof ConnectException
                && e.getMessage() != null
                && e.getMessage().contains("refused")) {
            // Nobody listens: the process is gone. A silent network would have given a timeout.
            refused = true;
            markSilent();
        }
    }

    private void writeFailed(@Nullable Transfer transfer, Exception e) {
        connection = null;
        if (log.isDebugEnabled()) {
            log.debug("{}: lost the connection to {}: {}", context.nodeName(), describe(), e.toString());
        }
        if (transfer != null && !transfer.done()) {
            Call call = transfer.call;
            if (call == null || call.frame != 0) {
                transfer.offset = 0; // again, over the next connection
            } else {
                outbox.endTransfer(transfer); // its last chunk was on the way
            }
        }
        failSent();
    }

    /** The failure detector is to take the peer for unreachable now. */
    void markSilent() {
        heardNanos = NEVER;
        context.wakeMonitor();
    }

    /** JGroups says that a connection to this peer was closed. */
    void connectionClosed(Connection closed) {
        if (closed == connection) {
            connection = null;
            failSent();
            if (reachable) {
                // Ask at once whether the process is still there.
                outbox.addStamp(Frames.PING, context.nanos());
                signal();
            }
        }
    }

    private void failSent() {
        long sent = sentFrame;
        failCalls(pending.removeIf(call -> call.frame <= sent), RpcFailure.NO_ANSWER);
    }

    private void failNotSent(long upTo) {
        long sent = sentFrame;
        failCalls(pending.removeIf(call -> call.frame > sent && call.frame <= upTo), RpcFailure.NOT_SENT);
    }

    private void fail(Outbox.Dropped dropped, boolean count) {
        if (count && dropped.bytes() > 0) {
            context.stats().messagesDropped.increment();
        }
        failNotSent(dropped.lastFrame());
        for (Transfer transfer : dropped.transfers()) {
            Call call = transfer.call;
            if (call != null && pending.remove(call.id) != null) {
                failCalls(List.of(call), RpcFailure.NOT_SENT);
            }
        }
    }

    /** Ends all calls that wait, such as when the peer restarted or became unreachable. */
    void failAll() {
        failCalls(pending.removeIf(call -> true), RpcFailure.NO_ANSWER);
    }

    /** The peer does not listen: ends all calls and frees what waits. It would be stale by the time it is back. */
    void giveUpWaiting() {
        failAll();
        Outbox.Dropped dropped = outbox.dropAll();
        if (dropped.bytes() > 0) {
            context.stats().messagesDropped.increment();
        }
    }

    void expireCalls(long nowNanos) {
        failCalls(pending.expire(nowNanos), RpcFailure.NO_ANSWER);
    }

    private void failCalls(List<Call> calls, RpcFailure failure) {
        for (Call call : calls) {
            context.finish(call.callback, failure);
        }
    }

    String describe() {
        String known = name;
        return known == null ? peerAddress.toString() : known + " (" + peerAddress + ")";
    }

    @Override
    public String toString() {
        return describe();
    }
}
