package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.resp.ProtocolException;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.resp.ReplyWriter;
import io.elastickv.redis.internal.resp.RequestParser;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection: bytes to commands, replies to bytes. When the pipeline is full, or the client does not take
 * its replies, nothing more is read, so that the client is slowed down by TCP and memory stays bounded.
 */
@SuppressWarnings(
        "FutureReturnValueIgnored") // A write or close that fails ends the connection, which is told otherwise.
final class ClientConnection extends ChannelInboundHandlerAdapter
        implements CommandPipeline.Connection, Session.Control {

    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    private final RedisServer server;
    private final RequestParser parser;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Session session;
    private @Nullable CommandPipeline pipeline;
    private @Nullable ReplyWriter writer;
    private @Nullable ByteBuf received;
    /** A command that waits until {@code CLIENT PAUSE} is over; those after it are not read. */
    private byte @Nullable [][] held;

    private boolean parsing;
    /** The client has sent all that it will, and may still wait for replies. */
    private boolean inputEnded;
    /** Whether somebody looks after a client that does not read. */
    private boolean watched;

    private long writableTimes;

    private boolean gone;

    ClientConnection(RedisServer server) {
        this.server = server;
        this.parser = new RequestParser(server.parserLimits());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        context = ctx;
        server.statistics().connections.increment();
        Session client = new Session(
                server.nextClientId(),
                ctx.channel().remoteAddress(),
                ctx.channel().localAddress(),
                server.users(),
                this);
        session = client;
        authenticated(client.authenticated());
        writer = new ReplyWriter(ctx.alloc(), this::send);
        CommandTable table = server.table();
        pipeline = new CommandPipeline(
                table,
                server.statistics(),
                client,
                server.store(),
                this,
                server.maxCallsPerClient(),
                server.maxUnreadBytes());
        if (!server.admit(client)) {
            server.statistics().rejectedConnections.increment();
            pipeline.abort("ERR max number of clients reached");
            pipeline.drain();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        server.statistics().bytesIn.add(in.readableBytes());
        if (pipeline == null || pipeline.closing()) {
            in.release();
            return;
        }
        if (received == null) {
            received = in;
        } else {
            append(received, in, ctx.alloc());
        }
        parse();
    }

    /** On the heap: of direct memory, which sockets read into, many containers have less than one large value. */
    private void append(ByteBuf before, ByteBuf in, ByteBufAllocator allocator) {
        try {
            ByteBuf all = before;
            if (before.isDirect()) {
                all = allocator.heapBuffer(before.readableBytes() + in.readableBytes());
                all.writeBytes(before);
                received = all;
                before.release();
            } else {
                all.discardSomeReadBytes(); // or it would grow as long as no read ends with the end of a command
            }
            all.writeBytes(in);
        } finally {
            in.release();
        }
    }

    /** Takes commands out of what was received until it is used up or the pipeline is full. */
    private void parse() {
        if (parsing) {
            return;
        }
        parsing = true;
        CommandPipeline commands = Objects.requireNonNull(pipeline);
        try {
            boolean more = true;
            while (more) {
                more = takeCommands(commands);
                // Replies that are ready at once make room again.
                commands.drain();
                more &= received != null && held == null && !commands.closing() && !commands.full();
            }
        } finally {
            parsing = false;
        }
        if (commands.closing() || (gone && held == null && !commands.full())) {
            releaseReceived();
        }
        if (inputEnded) {
            endAfterReplies(commands);
        } else if (!gone) {
            boolean room = !commands.full() && held == null;
            Objects.requireNonNull(context).channel().config().setAutoRead(room || commands.closing());
            if (commands.full()) {
                watchReader(commands);
            }
        }
    }

    /** As {@code nc -N} and shell scripts do it. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            ctx.channel().config().setAutoRead(false); // the end would be read again and again
            if (pipeline != null) {
                endAfterReplies(pipeline);
            }
        }
        ctx.fireUserEventTriggered(event);
    }

    private void endAfterReplies(CommandPipeline commands) {
        if (!gone && !commands.closing() && held == null && (received == null || !commands.full())) {
            releaseReceived(); // at most a part of a command
            commands.closeAfterReplies();
        }
    }

    /** Returns whether it stopped because the pipeline is full. */
    private boolean takeCommands(CommandPipeline commands) {
        ByteBuf in = received;
        if (in == null) {
            return false;
        }
        try {
            while (!commands.closing()) {
                if (commands.full()) {
                    return true;
                }
                byte @Nullable [][] request = parser.next(in);
                if (request == null) {
                    break;
                }
                if (server.holds(request, this::endPause)) {
                    held = request;
                    return false;
                }
                commands.submit(request);
            }
        } catch (ProtocolException e) {
            LOG.debug("Client {}: {}", Objects.requireNonNull(session).remoteAddress(), e.getMessage());
            commands.abort("ERR Protocol error: " + e.getMessage());
        }
        if (!in.isReadable()) {
            releaseReceived();
        }
        return false;
    }

    /** The command that waited comes to its turn, unless another pause has begun. */
    private void endPause() {
        execute(() -> {
            byte @Nullable [][] request = held;
            if (request != null && !server.holds(request, this::endPause)) {
                held = null;
                CommandPipeline commands = Objects.requireNonNull(pipeline);
                commands.submit(request);
                commands.drain();
            }
        });
    }

    private void releaseReceived() {
        ByteBuf in = received;
        if (in != null) {
            received = null;
            in.release();
        }
    }

    /** Goes on reading if there is room again. */
    private void resume() {
        CommandPipeline commands = pipeline;
        if (commands == null || parsing || held != null) {
            return;
        }
        if (commands.full()) {
            watchReader(commands);
            return;
        }
        if (received != null) {
            parse();
        } else if (!gone && !inputEnded) {
            Objects.requireNonNull(context).channel().config().setAutoRead(true);
        }
    }

    /**
     * Many a client sends all that it has before it reads. If that is more than is kept for it, both sides would wait
     * for ever.
     */
    private void watchReader(CommandPipeline commands) {
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        if (watched || gone || ctx.channel().isWritable()) {
            return;
        }
        watched = true;
        List<Long> before = sent(ctx.channel());
        ScheduledFuture<?> unused = ctx.executor()
                .schedule(
                        () -> {
                            watched = false;
                            if (gone || !commands.full() || ctx.channel().isWritable()) {
                                return;
                            }
                            if (!sent(ctx.channel()).equals(before)) {
                                watchReader(commands);
                                return;
                            }
                            LOG.warn(
                                    "Client {} sends commands and has not read its replies for {}: connection closed. A"
                                            + " pipeline whose replies have more than {} bytes must be read while it is"
                                            + " sent, or needs a larger maxUnreadBytes.",
                                    Objects.requireNonNull(session).remoteAddress(),
                                    server.readPatience(),
                                    server.maxUnreadBytes());
                            ctx.close();
                        },
                        server.readPatience().toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    /**
     * Changes when the client reads, if by some hundred kilobytes at a time: how often it could be sent more, what is
     * left, and how much of the first part went.
     */
    private List<Long> sent(Channel channel) {
        ChannelOutboundBuffer out = channel.unsafe().outboundBuffer();
        return out == null ? List.of() : List.of(writableTimes, out.totalPendingWriteBytes(), out.currentProgress());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        writableTimes++;
        CommandPipeline commands = pipeline;
        if (commands != null && ctx.channel().isWritable()) {
            commands.writeReplies();
            resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        gone = true;
        if (session != null) {
            server.remove(session);
        }
        if (pipeline != null && !pipeline.closing()) {
            // What was received still counts: a client may send and leave without waiting.
            pipeline.writeReplies();
            resume();
        }
        if (pipeline == null || pipeline.closing()) {
            releaseReceived();
        }
        if (writer != null) {
            writer.discard();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("Connection to a client lost: {}", cause.toString());
        } else {
            LOG.error("Connection to a client failed", cause);
        }
        ctx.close();
    }

    private void send(ByteBuf bytes) {
        server.statistics().bytesOut.add(bytes.readableBytes());
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        boolean large = !server.tls() && !bytes.isDirect() && bytes.readableBytes() > HeapRegion.MIN_BYTES;
        ctx.write(large ? new HeapRegion(bytes) : bytes, ctx.voidPromise());
    }

    @Override
    public boolean inLoop() {
        return Objects.requireNonNull(context).executor().inEventLoop();
    }

    @Override
    public void execute(Runnable task) {
        try {
            Objects.requireNonNull(context).executor().execute(() -> {
                task.run();
                resume();
            });
        } catch (java.util.concurrent.RejectedExecutionException e) {
            LOG.debug("A command ended after the adapter was closed");
        }
    }

    @Override
    public boolean writable() {
        return gone || Objects.requireNonNull(context).channel().isWritable();
    }

    @Override
    public void write(Reply reply, boolean resp3) {
        if (!gone) {
            Objects.requireNonNull(writer).write(reply, resp3);
        }
    }

    @Override
    public void flush() {
        if (!gone) {
            Objects.requireNonNull(writer).flush();
            Objects.requireNonNull(context).flush();
        }
    }

    @Override
    public void close() {
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        ctx.writeAndFlush(ctx.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void closeAfterReplies() {
        Objects.requireNonNull(pipeline).closeAfterReplies();
    }

    @Override
    public void kill() {
        Objects.requireNonNull(context).close();
    }

    @Override
    public void authenticated(boolean value) {
        parser.authenticated(value);
        OutputLimits.apply(Objects.requireNonNull(context).channel(), value);
    }

    @Override
    public int unfinished() {
        return pipeline == null ? 0 : pipeline.unfinished();
    }
}
