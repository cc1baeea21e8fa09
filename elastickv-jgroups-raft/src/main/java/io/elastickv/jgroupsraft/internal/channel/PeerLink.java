package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.transport.PendingCalls;
import io.elastickv.jgroupsraft.internal.channel.frame.Frame;
import io.elastickv.jgroupsraft.internal.channel.frame.Item;
import io.elastickv.jgroupsraft.internal.channel.frame.ItemQueue;
import io.elastickv.jgroupsraft.internal.channel.frame.ItemReader;
import io.elastickv.jgroupsraft.internal.channel.frame.ItemWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jgroups.Address;
import org.jgroups.util.ExtendedUUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outgoing stream of Raft messages and RPCs from this node to one peer. A restarted peer gets a new stream. A
 * dedicated thread packs the queued messages into frames and passes the frames down the JGroups stack. If the peer is
 * slow or paused, only this thread has to wait.
 *
 * <p>JGroups keeps each sent message in memory until the peer has received it. To limit that memory, the link stops
 * sending while {@link #WINDOW_BYTES} are unacknowledged. The link's queue then fills up and refuses further messages.
 */
final class PeerLink {
    static final int WINDOW_BYTES = 2 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);
    private static final int ACKNOWLEDGE_BYTES = WINDOW_BYTES / 8;

    /**
     * How long sending may be blocked by unacknowledged bytes before this node asks the peer to acknowledge again. The
     * peer's earlier acknowledgement may have been lost.
     */
    private static final long REMINDER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Passes frames down the stack. */
    interface Sender {
        void send(PeerLink link, Frame.Kind kind, Frame.Position start, Frame.Position acknowledged, ByteBuffer body);
    }

    final String name;
    final UUID incarnation;

    /** The peer's address in the JGroups channel. */
    final Address channelAddress;

    /** The peer's address for the Raft protocols. */
    final ExtendedUUID raftAddress;

    final ItemReader reader;
    final PendingCalls calls = new PendingCalls();

    /**
     * A random offset that is added to the IDs of {@link #calls} when they are sent. Each link has a different offset.
     * A late reply to a request that was sent over an earlier link therefore cannot match a request of this link.
     */
    final long callIdOffset = UUID.randomUUID().getMostSignificantBits();

    private final long stream;
    private final Sender sender;
    private final ItemQueue queue = new ItemQueue(MemoryLimits.HERE.outboxBytes());
    private final ItemWriter writer = new ItemWriter(this::sendWithinWindow, queue::pollRaft);
    private final Thread thread;

    /** The number of body bytes sent. Only the link's thread uses this field. */
    private long sentBytes;

    /** The position in the outgoing stream just after the most recently sent bytes of a large Raft message. */
    private volatile long largeMessageSentBytes;

    private volatile long acknowledgedBytes;
    private volatile Frame.Position lastAcknowledgement = Frame.Position.NONE;

    /**
     * The time of the first request that this node has sent since the peer's last reply, or -1 if this node has sent no
     * request since then.
     */
    private volatile long unansweredSinceNanos = -1;

    private volatile boolean answerDue;
    private volatile boolean waitingForWindow;
    private volatile boolean leaving;
    private volatile boolean closed;

    PeerLink(
            Frame first,
            Address channelAddress,
            ItemReader reader,
            long stream,
            Sender sender,
            ChannelThreads threads) {
        this.name = first.name();
        this.incarnation = first.sender();
        this.channelAddress = channelAddress;
        this.raftAddress = StoreLinks.raftAddress(incarnation, name);
        this.reader = reader;
        this.stream = stream;
        this.sender = sender;
        this.thread = threads.peerThread(name, this::run);
    }

    /** Starts the thread, which first announces this node to the peer. */
    void start() {
        answerDue = true;
        thread.start();
    }

    /** Queues an item, and returns false if there is no room. The item may wait until {@link #flush} is called. */
    boolean offer(Item item) {
        return queue.offer(item);
    }

    /** Records a request to the peer. The time must not be negative. */
    void requestSent(long nowNanos) {
        if (unansweredSinceNanos < 0) {
            unansweredSinceNanos = nowNanos;
        }
    }

    void replyReceived() {
        unansweredSinceNanos = -1;
    }

    /**
     * Returns how long the peer has left all requests unanswered, measured from the first request after the peer's last
     * reply.
     */
    long unansweredNanos(long nowNanos) {
        long since = unansweredSinceNanos;
        return since < 0 ? 0 : nowNanos - since;
    }

    /** Makes the link's thread send the queued items. Does not block. */
    void flush() {
        if (!queue.isEmpty()) {
            LockSupport.unpark(thread);
        }
    }

    /**
     * Updates the flow control after {@link #reader} has read a frame.
     *
     * @return whether the transfer of a large Raft message to or from the peer has made notable progress
     */
    synchronized boolean received(Frame frame) {
        boolean wake = false;
        boolean progress = false;
        int bodyBytes = frame.body().limit();
        Frame.Position acknowledged = frame.acknowledged();
        if (acknowledged.stream() == stream && acknowledged.offset() > acknowledgedBytes) {
            progress = acknowledgedBytes < largeMessageSentBytes;
            acknowledgedBytes = acknowledged.offset();
            wake = waitingForWindow;
        }
        Frame.Position read = reader.position();
        Frame.Position reported = lastAcknowledgement;
        if (frame.kind() == Frame.Kind.HELLO
                || read.offset() - (read.stream() == reported.stream() ? reported.offset() : 0) >= ACKNOWLEDGE_BYTES) {
            answerDue = true;
            wake = true;
        }
        if (wake) {
            LockSupport.unpark(thread);
        }
        int arrived = reader.partialRaftBytes();
        return progress || arrived / ACKNOWLEDGE_BYTES > (arrived - bodyBytes) / ACKNOWLEDGE_BYTES;
    }

    private void run() {
        while (!closed) {
            try {
                boolean last = leaving;
                for (Item item = queue.poll(); item != null; item = queue.poll()) {
                    writer.add(item);
                }
                writer.flush();
                if (last) {
                    return;
                }
                answerIfDue();
                // Check for work again before parking. Sending may itself have parked this thread, and thereby used up
                // an unpark() call that announced new work.
                if (queue.isEmpty() && !answerDue && !leaving && !closed) {
                    LockSupport.park(this);
                }
            } catch (IOException | RuntimeException | Error e) {
                if (!closed) {
                    LOG.warn("A message to node {} could not be sent and is dropped.", name, e);
                }
            }
        }
    }

    private void sendWithinWindow(ByteBuffer body) throws IOException {
        if (isWindowFull()) {
            awaitWindow();
        }
        if (closed) {
            throw new IOException("the link is closed");
        }
        if (writer.partialRaftBytes() >= ACKNOWLEDGE_BYTES) {
            largeMessageSentBytes = sentBytes + body.remaining();
        }
        send(Frame.Kind.DATA, body);
    }

    private boolean isWindowFull() {
        return sentBytes - acknowledgedBytes >= WINDOW_BYTES;
    }

    private void awaitWindow() {
        waitingForWindow = true;
        long reminder = System.nanoTime() + REMINDER_NANOS;
        while (isWindowFull() && !closed) {
            long remaining = reminder - System.nanoTime();
            if (remaining <= 0) {
                send(Frame.Kind.HELLO, Frame.NO_BODY);
                reminder = System.nanoTime() + REMINDER_NANOS;
            } else if (!answerIfDue()) { // The peer may itself be waiting for an acknowledgement.
                LockSupport.parkNanos(this, remaining);
            }
        }
        waitingForWindow = false;
    }

    private boolean answerIfDue() {
        boolean due = answerDue;
        if (due) {
            send(Frame.Kind.DATA, Frame.NO_BODY);
        }
        return due;
    }

    private void send(Frame.Kind kind, ByteBuffer body) {
        answerDue = false;
        Frame.Position read = reader.position();
        lastAcknowledgement = read;
        Frame.Position start = new Frame.Position(stream, sentBytes);
        sentBytes += body.remaining();
        sender.send(this, kind, start, read, body);
    }

    /** Lets the link's thread send the queued items and end. Waits for the thread, but not beyond the deadline. */
    void drain(long deadlineNanos) {
        leaving = true;
        LockSupport.unpark(thread);
        ChannelThreads.join(thread, deadlineNanos);
    }

    /** Discards the queued items and stops the thread. Does not block. */
    void close() {
        closed = true;
        queue.close();
        reader.discardPartialItems();
        LockSupport.unpark(thread);
    }

    boolean isClosed() {
        return closed;
    }
}
