package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.memory.RequestMemory;
import io.elastickv.redis.internal.resp.ProtocolException;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.resp.ReplyWriter;
import io.elastickv.redis.internal.resp.RequestParser;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler of one client connection, which decodes commands and encodes replies. The handler stops reading
 * when the command pipeline is full or the client does not read its replies. TCP flow control then slows the client
 * down, and memory use stays bounded.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed write or close ends the connection, which Netty reports.
final class ClientConnection extends ChannelInboundHandlerAdapter
        implements CommandPipeline.Connection, ClientState.Control {

    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** Limits the delay and the direct memory of the replies that wait in one event loop after {@link #flushSoon}. */
    private static final int MAX_DEFERRED_FLUSHES = 64;

    private final RedisServer server;
    private final RequestMemory.Account requests;
    private final RequestParser parser;
    private final UnparsedInput received = new UnparsedInput();
    private final StallDetector stalls;
    private @Nullable ChannelHandlerContext context;
    private @Nullable ClientState session;
    private @Nullable CommandPipeline pipeline;
    private @Nullable ReplyWriter writer;
    private @Nullable ReplyBacklog backlog;
    /** The command that is waiting for {@code CLIENT PAUSE} to end. Later commands are not read in the meantime. */
    private byte @Nullable [][] held;

    private boolean parsing;
    /** Whether the client has shut down its output. The client may still be waiting for replies. */
    private boolean inputEnded;

    private boolean disconnected;

    ClientConnection(RedisServer server) {
        this.server = server;
        this.requests = server.requestMemory().newAccount(() -> execute(this::parse));
        this.parser = new RequestParser(server.config().limits(), requests::mayReceive);
        this.stalls = new StallDetector(server);
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        context = ctx;
        server.statistics().connections.increment();
        ClientState client = new ClientState(
                server.nextClientId(),
                ctx.channel().remoteAddress(),
                ctx.channel().localAddress(),
                server,
                this);
        session = client;
        authenticated(client.authenticated());
        writer = new ReplyWriter(ctx.alloc(), this::send);
        backlog = new ReplyBacklog(server, ctx, stalls, () -> execute(Objects.requireNonNull(pipeline)::drain));
        pipeline = new CommandPipeline(server, client, this, backlog, requests);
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
        stalls.received(in.readableBytes());
        received.append(in);
        parse();
    }

    /** Parses commands from the received bytes until the bytes are used up or the pipeline is full. */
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
                // Commands that complete immediately free up room in the pipeline.
                commands.drain();
                more &= !received.isEmpty() && held == null && !commands.closing() && !isBusy(commands);
            }
        } finally {
            parsing = false;
        }
        if (commands.closing() || (disconnected && held == null && !isBusy(commands))) {
            dropInput();
        }
        boolean inputFits = commands.kept().setInput(commands.waiting() ? received.size() : 0);
        stalls.watchMemory(Objects.requireNonNull(context), requests);
        if (inputEnded) {
            endAfterReplies(commands);
        } else if (!disconnected) {
            boolean room = held == null && (commands.waiting() ? canBufferMore(inputFits) : !commands.full());
            Objects.requireNonNull(context).channel().config().setAutoRead(room || commands.closing());
            if (commands.full()) {
                stalls.scheduleCheck(Objects.requireNonNull(context), commands);
            }
        }
    }

    /** Drops the input that has not become a command, and releases its memory. */
    private void dropInput() {
        received.release();
        parser.discard();
        requests.received();
    }

    /** Returns whether the pipeline currently accepts no further command. */
    private static boolean isBusy(CommandPipeline commands) {
        return commands.full() || commands.waiting();
    }

    /**
     * Returns whether the connection may keep reading input while a blocking command, such as {@code BLPOP}, is
     * unfinished. The result is false once the buffered input exceeds {@code maxUnreadBytes} or the adapter has no room
     * for it.
     *
     * <p>If the result is false and the blocking command is already waiting for data, this method closes the
     * connection. Merely pausing the reading would be unsafe, because a connection that does not read cannot notice
     * that its client has disconnected. The waiting command could then pop an element that nobody receives.
     */
    private boolean canBufferMore(boolean inputFits) {
        if (inputFits && received.size() <= server.config().maxUnreadBytes()) {
            return true;
        }
        ClientState client = Objects.requireNonNull(session);
        if (client.isBlocked()) {
            LOG.warn(
                    "Redis client {} sent {} bytes while its blocking command was waiting, so its connection"
                            + " was closed. Use a separate connection for blocking commands, or increase"
                            + " maxUnreadBytes and the heap.",
                    client.remoteAddress(),
                    received.size());
            kill();
        }
        return false;
    }

    /** Records that no more input will arrive, which ends a command that waits for data. */
    private void hangUp() {
        if (session != null) {
            session.hangUp();
            if (pipeline != null && pipeline.waiting()) {
                server.blocked().hangUp(session.id());
            }
        }
    }

    @Override
    public void startedWaiting() {
        execute(this::parse);
    }

    /**
     * Handles a client that shuts down its output and then waits for replies, as {@code nc -N} and shell scripts do.
     */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            hangUp();
            ctx.channel().config().setAutoRead(false); // Otherwise, Netty would read the end of the stream repeatedly.
            if (pipeline != null) {
                endAfterReplies(pipeline);
            }
        }
        ctx.fireUserEventTriggered(event);
    }

    private void endAfterReplies(CommandPipeline commands) {
        if (!disconnected && !commands.closing() && held == null && (received.isEmpty() || !isBusy(commands))) {
            dropInput(); // Any unparsed bytes are part of a command that can never be completed.
            commands.closeAfterReplies();
        }
    }

    /** Submits the received commands to the pipeline. Returns true if parsing stopped because the pipeline is busy. */
    private boolean takeCommands(CommandPipeline commands) {
        ByteBuf in = received.bytes();
        if (in == null) {
            return false;
        }
        try {
            // With TLS, more input can arrive after a held command has stopped the reading.
            while (held == null && !commands.closing()) {
                if (isBusy(commands)) {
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
            LOG.debug(
                    "Redis client {} violated the protocol: {}",
                    Objects.requireNonNull(session).remoteAddress(),
                    e.getMessage());
            commands.abort("ERR Protocol error: " + e.getMessage());
        }
        if (!in.isReadable()) {
            received.release();
        }
        return false;
    }

    /** Submits the command that {@code CLIENT PAUSE} has delayed, unless another {@code CLIENT PAUSE} now delays it. */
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

    /** Resumes reading if the pipeline has room again. */
    private void resume() {
        CommandPipeline commands = pipeline;
        if (commands == null || parsing || held != null) {
            return;
        }
        if (commands.full()) {
            stalls.scheduleCheck(Objects.requireNonNull(context), commands);
            return;
        }
        if (!received.isEmpty()) {
            parse();
        } else if (!disconnected && !inputEnded) {
            Objects.requireNonNull(context).channel().config().setAutoRead(true);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        stalls.writabilityChanged();
        CommandPipeline commands = pipeline;
        if (commands != null && ctx.channel().isWritable()) {
            Objects.requireNonNull(backlog).becameWritable();
            commands.writeReplies();
            commands.client().subscriber().sendMessages();
            resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        disconnected = true;
        hangUp();
        if (session != null) {
            server.remove(session);
            session.subscriber().close();
        }
        if (backlog != null) {
            backlog.close();
        }
        if (pipeline != null) {
            pipeline.kept().close();
            // Execute the commands that were already received, because a client may disconnect without waiting for
            // replies.

            pipeline.writeReplies();
            if (!pipeline.closing()) {
                resume();
            }
        }
        if (pipeline == null || pipeline.closing() || (received.isEmpty() && held == null)) {
            dropInput();
        }
        if (writer != null) {
            writer.discard();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("Lost the connection to a Redis client: {}", cause.toString());
        } else {
            LOG.error("Closing the connection to a Redis client after an unexpected error", cause);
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
            LOG.debug("Dropped the reply to a command that completed after the Redis adapter was closed");
        }
    }

    @Override
    public boolean writable() {
        return disconnected || Objects.requireNonNull(context).channel().isWritable();
    }

    @Override
    public void write(Reply reply, boolean resp3) {
        if (!disconnected) {
            Objects.requireNonNull(writer).write(reply, resp3);
        }
    }

    @Override
    public void flush() {
        if (!disconnected) {
            Objects.requireNonNull(writer).flush();
            Objects.requireNonNull(context).flush();
        }
    }

    @Override
    public void flushSoon() {
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        if (!disconnected
                && ctx.executor() instanceof SingleThreadEventExecutor loop
                && loop.pendingTasks() < MAX_DEFERRED_FLUSHES) {
            Objects.requireNonNull(writer).flush();
            loop.execute(ctx::flush);
        } else {
            flush();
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
}
