package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.handshake.HandshakeRefusedException;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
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
 * The state of the communication with one peer. A link holds the peer's identity, the queue of outgoing messages
 * (outbox), a sender thread, and the RPCs that are waiting for the peer's reply.
 *
 * <p>There are up to two connections to the peer. The <em>fast connection</em> ({@link Wire}) belongs to an event loop,
 * which sends small messages over it in batches called frames. The <em>bulk connection</em> belongs to the JGroups
 * library and carries everything else. While there is no fast connection, the bulk connection carries the small
 * messages too.
 *
 * <p>Only the link's sender thread writes to the bulk connection (the connection for large messages), so a slow peer
 * cannot block any other thread. The sender thread sleeps while there is nothing to send. {@link #signal} wakes the
 * thread, at most once each time the thread sleeps.
 *
 * <p>Small messages are sent in batches called frames, and only one thread at a time sends a peer's frames. After a
 * failure, that thread therefore knows exactly which frames were not sent.
 *
 * <p>While a fast connection ({@link Wire}) to the peer is open, the event loop that owns the connection sends the
 * small messages. At all other times, this link's sender thread sends them. When a fast connection opens, the sender
 * thread finishes its current write before the event loop takes over.
 */
public final class Link {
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

    /**
     * The delay after a refused handshake. A TLS handshake is expensive, and an immediate retry would be refused too.
     */
    private static final long REFUSED_PAUSE_NANOS = 1_000_000_000L;

    private static final long ERROR_PAUSE_NANOS = 100_000_000L;

    /**
     * How often the sender thread checks whether the event loop has finished closing its connection to the peer. The
     * interval is short because the event loop closes the connection within one iteration.
     */
    private static final long CLOSING_NANOS = 100_000L;

    /** How long a stopped link waits for the fast connection to close, in case the event loop hangs. */
    private static final long LAST_WAIT_NANOS = 1_000_000_000L;

    public final IpAddress address;
    public final PeerAddress peerAddress;
    final boolean self;
    public final Outbox outbox;
    public final PendingCalls pending = new PendingCalls();
    public final Assembly assembly;
    final WatchRing.Contact contact = new WatchRing.Contact();

    private final LinkContext context;
    private final Thread sender;

    private volatile boolean parked;
    private volatile boolean wanted;
    private volatile boolean stopped;

    /** The number of the last frame that was passed to a connection. All earlier frames were passed on too. */
    private volatile long sentFrame;

    /** After a failed connection attempt, nothing is sent until this time. */
    private volatile long closedUntilNanos;

    /** Whether the peer's machine refused the last connection attempt and nothing has arrived from the peer since. */
    volatile boolean refused;

    private volatile @Nullable Connection connection;
    private int nextTransferId;

    /**
     * The fast connection over which an event loop sends the small messages, or null while the sender thread sends them
     * over the bulk connection.
     */
    private final AtomicReference<@Nullable Wire> wire = new AtomicReference<>();

    /**
     * A newly opened fast connection ({@link Wire}) that is waiting to take over the sending of small messages from the
     * sender thread.
     */
    private final AtomicReference<@Nullable Wire> offered = new AtomicReference<>();

    /** The state with which {@link Wires} decides when to try opening a fast connection. */
    public final WireAttempts wireAttempts = new WireAttempts();

    /**
     * Whether the sender thread is connecting or writing to the peer. Both operations may block. If the peer becomes
     * unreachable while this field is true, the connection is closed to unblock the sender thread.
     */
    private volatile boolean sending;

    // The identity that the peer reports. Written by LinkTable under its lock.
    volatile @Nullable String name;
    volatile byte[] nameBytes = new byte[0];
    volatile long incarnation = Long.MIN_VALUE;
    volatile boolean storageless;

    /**
     * Whether this peer uses a node name that another running process already has. Messages addressed to that name go
     * to the other process, and not to this peer. This node still answers the peer's requests, so that the peer can
     * learn of the name conflict.
     */
    volatile boolean duplicateName;

    /**
     * The hash that identifies the peer's current process, or 0 until the first frame (batch of messages) has arrived
     * from the peer. Outgoing frames carry this hash as their destination.
     */
    volatile long token;

    /**
     * The {@link #token} of the peer process that has announced its shutdown with a GOODBYE message. Later frames from
     * that process do not make the peer reachable again.
     */
    volatile long leftToken;

    // This node's own information about the peer.
    /** Whether the peer is a configured seed. A seed is pinged even if it is not in the JGroups view. */
    volatile boolean seed;

    /**
     * Whether a higher layer has supplied this link's address as the address of a named node, for example from the
     * cluster's metadata. If true, the peer is pinged even if JGroups does not list the peer as a member.
     */
    volatile boolean learned;

    /** Whether the discovery found the peer. Such a peer is pinged like a seed. */
    volatile boolean discovered;

    volatile boolean inView;
    /** When the last frame arrived, or {@link #NEVER} if none has arrived or the peer is known to be gone. */
    volatile long heardNanos = NEVER;

    volatile long lastSendNanos = NEVER;
    volatile long createdNanos;
    volatile long reconnectedNanos;
    volatile boolean reachable;

    public Link(IpAddress address, boolean self, LinkContext context) {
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

    /** Stops the sender thread and drops the queued items. Does not wait for the thread; see {@link #join}. */
    void stop() {
        stopped = true;
        Wire current = wire.get();
        if (current != null) {
            current.closeSoon();
        }
        LockSupport.unpark(sender);
    }

    void join(long millis) {
        Uninterruptibly.join(sender, millis);
    }

    /** Returns whether a write is in progress, which the peer may be blocking. */
    boolean isSending() {
        Wire current = wire.get();
        return sending || (current != null && current.isStuck());
    }

    /** Triggers the sending of the queued items, by the fast connection, the sender thread or both. */
    public void signal() {
        Wire current = wire.get();
        if (current != null) {
            current.signal();
            if (!outbox.hasMoreThanFrames()) {
                return;
            }
        }
        wakeSender();
    }

    /** Wakes the sender thread. This is cheap if the thread is already awake. */
    private void wakeSender() {
        wanted = true;
        if (parked && PARKED.compareAndSet(this, true, false)) {
            LockSupport.unpark(sender);
        }
    }

    /**
     * Returns whether messages can be sent to the peer. Returns false for a short time after a failed connection
     * attempt.
     */
    public boolean isOpen() {
        long until = closedUntilNanos;
        return until == 0 || context.nanos() >= until;
    }

    /**
     * Returns whether the peer has identified itself and has not announced its shutdown since. Before the peer
     * identifies itself, the node at this link's address may not be the expected node.
     */
    boolean isIdentified() {
        return self || (token != 0 && token != leftToken);
    }

    /**
     * Records that data has arrived from the peer, and ends any reconnect delay. The peer is evidently reachable and
     * may be waiting for a reply.
     */
    public void heard() {
        if (closedUntilNanos != 0 || refused) {
            closedUntilNanos = 0;
            refused = false;
        }
    }

    /** Returns whether all queued items have been passed to a connection. */
    boolean isDrained() {
        return outbox.isEmpty() && !isSending();
    }

    /** Closes all connections to the peer abruptly. This also releases a thread that is blocked writing to the peer. */
    public void disconnect() {
        context.tcp().dropConnection(address);
        Wire current = wire.get();
        if (current != null) {
            current.closeSoon();
        }
    }

    // ---- the fast connection

    public boolean hasWire() {
        return wire.get() != null || offered.get() != null;
    }

    /**
     * Registers a newly opened fast connection. The sender thread later lets that connection take over the sending of
     * small messages.
     */
    public void offer(Wire opened) {
        Wire before = offered.getAndSet(opened);
        if (before != null) {
            before.closeSoon();
        }
        if (stopped) {
            opened.closeSoon();
        }
        wakeSender();
    }

    /** Returns whether the given fast connection currently sends the frames. */
    public boolean sendsOver(Wire asking) {
        return wire.get() == asking;
    }

    /**
     * Prepares a frame that is about to be sent over the fast connection, and records it as sent.
     *
     * @return false if the link filter, which simulates packet loss, drops the frame
     */
    public boolean taken(OutFrame frame) {
        sentFrame = frame.number;
        if (!context.mayReach(this)) {
            return false;
        }
        address(frame.bytes());
        countFrame();
        return true;
    }

    /**
     * Called after a fast connection (the connection for small messages) has closed. At this point, the event loop that
     * owned the connection has stopped sending over it.
     */
    public void wireClosed(Wire closed) {
        if (wire.compareAndSet(closed, null)) {
            failSent();
            if (reachable) {
                // Check immediately whether the peer's process is still alive.
                outbox.addStamp(Frames.PING, context.nanos());
            }
            wakeSender();
        }
    }

    /** Lets a newly opened fast connection, if there is one, take over the sending of small messages. */
    private void takeOffer() {
        Wire next = offered.getAndSet(null);
        if (next == null) {
            return;
        }
        takeFramesBack(Long.MAX_VALUE);
        closedUntilNanos = 0;
        refused = false;
        wire.set(next);
        log.debug("{}: the fast connection to {} is open", context.nodeName(), this);
        if (next.isClosed()) {
            wire.compareAndSet(next, null);
        } else {
            next.signal();
        }
    }

    /**
     * Makes the sender thread responsible for sending small messages again. Returns false if the handover timed out.
     *
     * <p>If an event loop has its own connection to the peer, this method closes that connection and waits until the
     * event loop has stopped sending. The wait is needed because only afterwards can the sender thread tell which
     * messages were not sent.
     */
    private boolean takeFramesBack(long timeoutNanos) {
        Wire current = wire.get();
        if (current == null) {
            return true;
        }
        current.closeSoon();
        long began = context.nanos();
        while (wire.get() == current && context.nanos() - began < timeoutNanos) {
            LockSupport.parkNanos(this, CLOSING_NANOS);
        }
        return wire.get() == null;
    }

    // ---- the sender thread

    /** Sends a ping, so that both sides learn each other's identity. */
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
                // The error may be temporary, for example a lack of memory or threads, so reset the link and continue.
                resetAfterError(e);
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

    private void resetAfterError(Throwable cause) {
        try {
            connection = null; // Abandon the connection, because a message may have been written only partly.
            takeFramesBack(Long.MAX_VALUE);
            context.tcp().dropConnection(address);
            failSent();
            fail(outbox.dropAll(), true);
            log.error(
                    "{}: sending to {} failed; the queued messages were dropped and the link reconnects",
                    context.nodeName(),
                    this,
                    cause);
        } catch (RuntimeException | Error again) {
            // Memory is still exhausted. The pending RPCs fail when they time out.
            context.stats().callbackFailures.increment();
        }
    }

    /**
     * Sends the queued JGroups messages, at most one frame of small messages, and at most one chunk of a large message.
     * Returns whether anything was queued.
     */
    @SuppressWarnings("ReferenceEquality")
    private boolean sendSome() {
        byte[] jgroups = outbox.takeJGroups();
        OutFrame frame = wire.get() == null ? outbox.takeFrame() : null;
        Transfer transfer = outbox.peekTransfer();
        if (jgroups == null && frame == null && transfer == null) {
            return false;
        }
        if (!context.mayReach(this)) {
            // A test's filter drops these messages to simulate packet loss. As with real packet loss, the messages
            // count as sent.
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
                    // Start the large message again, because its earlier chunks may have been lost with the old
                    // connection.
                    transfer.offset = 0;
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
                    // Mark the frame as sent first, because even a failed write may have delivered it.
                    sentFrame = frame.number;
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
        countFrame();
    }

    /** Writes the sender and the destination into the header of a frame. */
    private void address(byte[] frame) {
        byte[] header = context.header();
        System.arraycopy(header, 0, frame, 0, header.length);
        LONG.set(frame, Frames.DESTINATION_OFFSET, token);
    }

    private void countFrame() {
        context.stats().framesSent.increment();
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
        log.debug("{}: cannot connect to {}: {}", context.nodeName(), this, e.toString());
        fail(outbox.dropAll(), true);
        if (e instanceof ConnectException
                && e.getMessage() != null
                && e.getMessage().contains("refused")) {
            // The connection was refused, so the process is gone. A network partition would cause a timeout.
            refused = true;
            markSilent();
        }
    }

    private void writeFailed(@Nullable Transfer transfer, Exception e) {
        connection = null;
        log.debug("{}: lost the connection to {}: {}", context.nodeName(), this, e.toString());
        if (transfer != null && !transfer.done()) {
            Call call = transfer.call;
            if (call == null || call.frame != 0) {
                transfer.offset = 0; // Send the whole item again over the next connection.
            } else {
                // The write failed, but the peer may have received the last chunk of the request, so do not send the
                // request again.
                outbox.endTransfer(transfer);
            }
        }
        failSent();
    }

    /** Makes the failure detector treat the peer as unreachable immediately. */
    public void markSilent() {
        heardNanos = NEVER;
        context.wakeMonitor();
    }

    /** Called when JGroups reports that a bulk connection to this peer was closed. */
    @SuppressWarnings("ReferenceEquality")
    public void connectionClosed(Connection closed) {
        if (closed == connection) {
            connection = null;
            failSent();
            if (reachable) {
                // Check immediately whether the peer's process is still alive.
                greet();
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

    /** Fails all pending RPCs, for example because the peer has restarted or become unreachable. */
    public void failAll() {
        failCalls(pending.removeIf(call -> true), RpcFailure.NO_ANSWER);
    }

    /**
     * Gives up on an unresponsive peer by failing all pending RPCs and dropping the queued messages. The messages would
     * be out of date by the time the peer responds again.
     */
    void abandonPending() {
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

    @Override
    public String toString() {
        String known = name;
        return known == null ? peerAddress.toString() : known + " (" + peerAddress + ")";
    }
}
