package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.resp.Reply;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the unread replies of one connection to the adapter's {@link ReplyMemory}, and decides whether the
 * connection's commands must wait for memory. Used only on the connection's event loop.
 *
 * <p>A large reply counts until its last byte has been sent. Small replies are reported in bulk, and only while the
 * channel does not accept them, so they normally touch no shared state. The channel's own buffer for small replies is
 * outside the heap, and is limited by {@link OutputLimits}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed write or close ends the connection.
final class ReplyBacklog {

    /** Applications may configure their logging by name, so the warning uses the logger of the connection. */
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** The bytes of memory that one command in the pipeline occupies, not counting the arguments and the reply. */
    static final int CALL_BYTES = 128;

    private static final long MAX_ARRIVED_BYTES = 1 << 20;

    private static final Reply DROPPED =
            Reply.error("ERR the reply was dropped, because the connection is being closed");

    /** How long commands wait for a client that reads nothing. */
    private static final long PATIENCE_MILLIS = 1000;

    private final RedisServer server;
    private final ReplyMemory memory;
    private final ReplyMemory.Account account;
    private final ChannelHandlerContext ctx;
    private final StallDetector stalls;
    private final Runnable resume;

    /** The large replies that have been written to the channel since the last call of {@link #report}. */
    private final List<Reply> written = new ArrayList<>();

    /** The large replies that have arrived, but that the event loop has not taken over yet. */
    private final AtomicLong arrivedBytes = new AtomicLong();

    private long smallBytes;
    private long reportedSmallBytes;
    private boolean checkScheduled;
    /** Whether the client has read nothing while its commands were waiting. */
    private boolean stalled;

    /** @param resume continues the commands that {@link #mustWait} has delayed */
    ReplyBacklog(RedisServer server, ChannelHandlerContext ctx, StallDetector stalls, Runnable resume) {
        this.server = server;
        this.memory = server.replyMemory();
        this.account = new ReplyMemory.Account(this::disconnectLater);
        this.ctx = ctx;
        this.stalls = stalls;
        this.resume = resume;
    }

    /**
     * Counts a large reply as soon as it exists, because a busy event loop may take the reply over much later. May be
     * called from any thread.
     *
     * @param bytes the memory that the command and its reply occupy
     * @return the reply, or a short substitute if the client will never receive the reply
     */
    Reply arrived(Reply reply, long bytes) {
        if (bytes < ReplyMemory.LARGE_BYTES) {
            return reply;
        }
        arrivedBytes.addAndGet(bytes);
        return memory.add(account, reply) ? reply : DROPPED;
    }

    /**
     * Returns whether the event loop should take over the replies that have arrived before it accepts more commands.
     */
    boolean hasManyArrived() {
        return arrivedBytes.get() > MAX_ARRIVED_BYTES;
    }

    /** Takes over a reply that has {@link #arrived}. */
    void add(long bytes) {
        if (bytes < ReplyMemory.LARGE_BYTES) {
            smallBytes += bytes;
        } else {
            arrivedBytes.addAndGet(-bytes);
        }
    }

    /** Records that a reply has left the pipeline. The arguments must be those that were passed to {@link #arrived}. */
    void written(Reply reply, long bytes) {
        if (bytes < ReplyMemory.LARGE_BYTES) {
            smallBytes -= bytes;
        } else {
            written.add(reply);
        }
    }

    /** Updates the adapter's total. Must be called after the written replies have been flushed. */
    void report() {
        long rounded = smallBytes - smallBytes % ReplyMemory.LARGE_BYTES;
        if (rounded != reportedSmallBytes) {
            memory.adjust(account, rounded - reportedSmallBytes);
            reportedSmallBytes = rounded;
        }
        if (!written.isEmpty()) {
            List<Reply> sending = List.copyOf(written);
            written.clear();
            // An encrypted reply is a copy, even if the original is shared with other replies.
            long copyBytes =
                    server.tls() ? sending.stream().mapToLong(Reply::weight).sum() : 0;
            if (copyBytes > 0) {
                sending.forEach(reply -> memory.remove(account, reply));
                memory.adjust(account, copyBytes);
                whenSent(() -> memory.adjust(account, -copyBytes));
            } else {
                whenSent(() -> sending.forEach(reply -> memory.remove(account, reply)));
            }
        }
    }

    private void whenSent(Runnable action) {
        ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> action.run());
    }

    /**
     * Returns whether further commands must wait until the client has read its replies, because memory is scarce.
     *
     * <p>Many clients read no reply until they have sent all their commands, and such a client would wait forever. The
     * commands therefore wait only as long as the client keeps reading.
     */
    boolean mustWait() {
        Channel channel = ctx.channel();
        if (channel.isWritable() || stalled || !memory.isScarce() || !channel.isActive()) {
            return false;
        }
        if (!checkScheduled) {
            checkScheduled = true;
            List<Long> before = stalls.sent(channel);
            Runnable check = () -> {
                checkScheduled = false;
                stalled = !channel.isWritable() && stalls.sent(channel).equals(before);
                resume.run();
            };
            ctx.executor().schedule(check, PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        }
        return true;
    }

    /** Records that the client has read enough for the channel to accept replies again. */
    void becameWritable() {
        stalled = false;
    }

    /** Stops counting the connection's replies. */
    void close() {
        memory.close(account);
    }

    /** Closes the connection. This method may be called from any thread. */
    private void disconnectLater() {
        try {
            ctx.executor().execute(this::disconnect);
        } catch (RejectedExecutionException e) {
            LOG.debug("The Redis adapter has already closed the connection of a slow client");
        }
    }

    private void disconnect() {
        if (ctx.channel().isActive()) {
            server.statistics().evictedClients.increment();
            LOG.warn(
                    "The unread replies of all Redis clients exceeded {} bytes, including the replies being"
                            + " built, so the connection of client {} was"
                            + " closed, which had gone longest without reading a whole reply. Read replies sooner,"
                            + " request less data at a time, or increase the heap.",
                    memory.limit(),
                    ctx.channel().remoteAddress());
            // Bypass the TLS handler, which would keep the replies while it tries to send a closing message.
            ctx.pipeline().firstContext().close();
        }
    }
}
