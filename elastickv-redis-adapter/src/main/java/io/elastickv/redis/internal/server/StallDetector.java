package io.elastickv.redis.internal.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Disconnects a client that has stopped reading its replies. Used only on the connection's event loop. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed close also ends the connection.
final class StallDetector {

    /** Applications may configure their logging by name, so the warning uses the logger of the connection. */
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    private final RedisServer server;
    private boolean checkScheduled;
    private long writableTimes;

    StallDetector(RedisServer server) {
        this.server = server;
    }

    /** Records that the channel has become writable or unwritable. */
    void writabilityChanged() {
        writableTimes++;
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
        ScheduledFuture<?> unused = ctx.executor()
                .schedule(
                        () -> {
                            checkScheduled = false;
                            if (!ctx.channel().isActive()
                                    || !commands.full()
                                    || ctx.channel().isWritable()) {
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
                                    server.readTimeout(),
                                    server.maxUnreadBytes());
                            ctx.close();
                        },
                        server.readTimeout().toMillis(),
                        TimeUnit.MILLISECONDS);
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
