package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.memory.RequestMemory;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects a client that has stopped reading its replies or sending a command. Used only on the connection's event
 * loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed close also ends the connection.
final class StallDetector {

    /** Applications may configure their logging by name, so the warning uses the logger of the connection. */
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** While others wait for its memory, a client must send {@link #MIN_PROGRESS_BYTES} in this time. */
    private static final long PATIENCE_MILLIS = 2000;

    private static final long MIN_PROGRESS_BYTES = 8 * 1024;

    private final RedisServer server;
    private boolean checkScheduled;
    private long writableTimes;
    private boolean watchingMemory;
    private long receivedBytes;

    StallDetector(RedisServer server) {
        this.server = server;
    }

    /** Records that the channel has become writable or unwritable. */
    void writabilityChanged() {
        writableTimes++;
    }

    /** Records that input has arrived. */
    void received(int bytes) {
        receivedBytes += bytes;
    }

    /**
     * Watches a connection for as long as it holds memory for a large command, and closes the connection if the client
     * stalls while other clients wait for that memory. A client stalls if it stops in the middle of the command, or if
     * the command cannot start because the client reads no replies.
     */
    void watchMemory(ChannelHandlerContext ctx, RequestMemory.Account memory) {
        Channel channel = ctx.channel();
        if (watchingMemory || !channel.isActive() || !(memory.isReceiving() || memory.hasTurn())) {
            return;
        }
        watchingMemory = true;
        long receivedBefore = receivedBytes;
        List<Long> sentBefore = sent(channel);
        boolean wasExpected = memory.isReceiving() && !memory.mustWait();
        long reservationBefore = memory.reservations();
        Runnable check = () -> {
            watchingMemory = false;
            boolean silent = wasExpected
                    && memory.isReceiving()
                    && memory.reservations() == reservationBefore
                    && channel.config().isAutoRead()
                    && receivedBytes - receivedBefore < MIN_PROGRESS_BYTES;
            boolean deaf = !channel.isWritable() && sent(channel).equals(sentBefore);
            if ((silent || (deaf && memory.hasTurn())) && channel.isActive() && memory.isContended()) {
                server.statistics().evictedClients.increment();
                LOG.warn(
                        "Redis client {} stalled during a large command while other clients were waiting"
                                + " for memory, so its connection was closed. Send smaller commands, or increase"
                                + " the heap.",
                        channel.remoteAddress());
                ctx.pipeline().firstContext().close();
            } else {
                watchMemory(ctx, memory);
            }
        };
        var _ = ctx.executor().schedule(check, PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Schedules a check that disconnects the client if the client reads no replies within the read timeout. The check
     * breaks a deadlock. The adapter stops reading commands when the unread replies exceed the buffer limit. Many
     * clients, in turn, read no reply until they have sent all their commands, so both sides would wait forever.
     */
    void scheduleCheck(ChannelHandlerContext ctx, CommandPipeline commands) {
        if (checkScheduled || !ctx.channel().isActive() || ctx.channel().isWritable()) {
            return;
        }
        checkScheduled = true;
        List<Long> before = sent(ctx.channel());
        Runnable check = () -> {
            checkScheduled = false;
            if (!ctx.channel().isActive() || !commands.full() || ctx.channel().isWritable()) {
                return;
            }
            if (!sent(ctx.channel()).equals(before)) {
                scheduleCheck(ctx, commands);
                return;
            }
            LOG.warn(
                    "Redis client {} has not read its replies for {}, so its connection was"
                            + " closed. If the replies to a pipeline exceed {} bytes, read them"
                            + " while sending the pipeline, or increase maxUnreadBytes.",
                    ctx.channel().remoteAddress(),
                    server.config().readTimeout(),
                    server.config().maxUnreadBytes());
            ctx.close();
        };
        ctx.executor().schedule(check, server.config().readTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Returns counters that change when the client reads replies. If two calls return equal results, the client counts
     * as stalled. The counters may change only after the client has read several hundred kilobytes. The three counters
     * are:
     *
     * <ul>
     *   <li>the number of times that the channel's writability has changed
     *   <li>the number of unsent bytes
     *   <li>the number of bytes already sent from the first pending message
     * </ul>
     */
    List<Long> sent(Channel channel) {
        ChannelOutboundBuffer out = channel.unsafe().outboundBuffer();
        return out == null ? List.of() : List.of(writableTimes, out.totalPendingWriteBytes(), out.currentProgress());
    }
}
