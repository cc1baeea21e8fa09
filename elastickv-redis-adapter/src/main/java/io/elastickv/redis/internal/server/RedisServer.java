package io.elastickv.redis.internal.server;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.shared.JdkTimer;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.shared.SlotScans;
import io.elastickv.redis.internal.blocking.BlockedClients;
import io.elastickv.redis.internal.blocking.BlockingCall;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerConfig;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.Statistics;
import io.elastickv.redis.internal.command.TlsSettings;
import io.elastickv.redis.internal.command.pipeline.CommandUnits;
import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.memory.RequestMemory;
import io.elastickv.redis.internal.resp.Reply;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Netty server that accepts Redis clients for one node. Thread-safe. */
public final class RedisServer implements Server, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RedisServer.class);
    private static final int BACKLOG = 511;

    static {
        NettyVersions.initializeWithoutLeak();
    }

    private final ElastickvNode node;
    private final ServerConfig config;
    private final CommandRunner runner;
    private final @Nullable CommandUnits units;
    private final Statistics statistics = new Statistics();
    private final CommandTable table;
    private final AtomicLong clientIds = new AtomicLong();
    private final AtomicInteger clientCount = new AtomicInteger();
    private final ConcurrentNavigableMap<Long, ClientState> clients = new ConcurrentSkipListMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final RefusalLog refusals = new RefusalLog(System::nanoTime);

    /** Running commands get half of the node's default limit on pending operations, so they wait instead of failing. */
    private final RequestMemory requestMemory =
            new RequestMemory(Math.min(128L << 20, HeapLimits.FREE_BYTES / 16), HeapLimits.FREE_BYTES / 4);

    private final ReplyMemory replyMemory;
    private final ExecutorService blocking;
    /**
     * Limits the number of concurrent TLS handshakes. A separate limit is needed, because a connection counts toward
     * the limit on clients only after its handshake has finished.
     */
    private final Semaphore handshakes;

    private final AdapterThreads threads;
    private final EventLoopGroup loops;
    private final Pause pause;
    private final BlockedClients blocked;
    private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final Channel listener;
    private final InetSocketAddress address;
    private final String advertisedHost;
    private volatile ClusterListener.@Nullable Registration settingUpdates;

    /**
     * Binds the port and publishes the adapter's address to the cluster.
     *
     * @throws UncheckedIOException if the address cannot be bound
     */
    public RedisServer(ElastickvNode node, ServerConfig config) {
        JdkTimer.start();
        this.node = node;
        this.config = config;
        if (config.mode() == ServerMode.CLUSTER && SlotScans.find(node).isEmpty()) {
            throw new IllegalArgumentException("mode = CLUSTER: needs the node that Elastickv created, not a wrapper");
        }
        if (config.tls() != null) {
            config.tls().check();
        }
        this.handshakes = new Semaphore(Math.max(BACKLOG, config.maxClients()));
        this.replyMemory = config.maxTotalUnreadBytes() == ReplyMemory.HEAP.maxBytes()
                ? ReplyMemory.HEAP
                : new ReplyMemory(config.maxTotalUnreadBytes(), System::nanoTime);
        this.table = Commands.table(this);
        this.threads = new AdapterThreads(node.name());
        this.blocking = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
        this.loops = threads.callOnNewThread(() -> NettyVersions.eventLoops(config.threads(), threads));
        this.runner = new CommandRunner(this, table, loops);
        this.pause = new Pause(loops);
        this.units = config.orderAcrossKeys() ? new CommandUnits(runner, loops) : null;
        this.blocked = new BlockedClients(
                loops.next(), (key, version) -> NodeInternals.of(node).awaitChange(key, version));
        table.blockingHandler(call -> BlockingCall.start(call, table.resolve(call.arguments()), blocked));
        this.listener = threads.callOnNewThread(this::bind);
        this.address = (InetSocketAddress) listener.localAddress();
        this.advertisedHost = AdvertisedHost.choose(config.advertisedHost(), address, node);
        try {
            node.cluster().setAttribute(addressAttribute(), advertised());
            MessageBus.find(node).ifPresent(this::followKeyspaceEvents);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
        LOG.info(
                "Redis adapter of node {} listens on {}{}, advertised as {}:{}",
                node.name(),
                address,
                tls() ? " with TLS" : "",
                advertisedHost,
                advertisedPort());
    }

    /**
     * Reads the cluster's setting for keyspace notifications now, and again whenever a node connects or disconnects.
     * Changes of the setting are announced only to connected nodes, so this node may have missed an announcement.
     */
    private void followKeyspaceEvents(MessageBus bus) {
        settingUpdates = node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeReachable || event instanceof ClusterEvent.NodeUnreachable) {
                bus.refreshKeyspaceEvents();
            }
        });
        bus.refreshKeyspaceEvents();
    }

    private String advertised() {
        return advertisedHost + ":" + advertisedPort();
    }

    private Channel bind() {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.MESSAGE_SIZE_ESTIMATOR, HeapRegion.SIZES)
                .childOption(ChannelOption.ALLOCATOR, NettyVersions.allocator())
                .childOption(NettyVersions.READ_SIZES, UnparsedInput.readSizes(config.maxClients()))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channels.add(channel);
                        channel.pipeline().addLast(firstHandler(), new ClientConnection(RedisServer.this));
                    }
                });
        ChannelFuture future = bootstrap.bind(config.host(), config.port()).awaitUninterruptibly();
        if (!future.isSuccess()) {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
            String where = "bind = " + config.host() + ":" + config.port();
            Throwable cause = future.cause();
            throw new UncheckedIOException(
                    where + ": " + cause.getMessage(),
                    cause instanceof IOException io ? io : new IOException(where, cause));
        }
        return future.channel();
    }

    private ChannelInboundHandlerAdapter firstHandler() {
        TlsSettings tls = config.tls();
        return tls == null ? new PlaintextGuard(refusals) : new TlsHandshakeHandler(tls, handshakes, refusals);
    }

    /** Returns the address that the adapter listens on. */
    public InetSocketAddress address() {
        return address;
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        ClusterListener.Registration registration = settingUpdates;
        if (registration != null) {
            registration.close();
        }
        if (node.cluster().attribute(node.name(), addressAttribute()).equals(Optional.of(advertised()))) {
            // Withdraw this adapter's published address, so that the other nodes stop directing clients to this
            // adapter.
            node.cluster().setAttribute(addressAttribute(), "");
        }
        threads.callOnNewThread(() -> {
            listener.close().awaitUninterruptibly();
            // A pop that is in flight gets a short time to finish, so that its element still reaches the client.
            blocked.close(Duration.ofSeconds(2)).join();
            channels.close().awaitUninterruptibly();
            return loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
        });
        blocking.shutdownNow();
    }

    boolean admit(ClientState client) {
        if (clientCount.incrementAndGet() > config.maxClients()) {
            clientCount.decrementAndGet();
            return false;
        }
        clients.put(client.id(), client);
        return true;
    }

    void remove(ClientState client) {
        if (clients.remove(client.id()) != null) {
            clientCount.decrementAndGet();
        }
    }

    BlockedClients blocked() {
        return blocked;
    }

    @Override
    public int blockedClients(boolean onlyWithTimeout) {
        return onlyWithTimeout ? blocked.countWithTimeout() : blocked.count();
    }

    @Override
    public CompletableFuture<Boolean> unblock(long clientId, @Nullable Reply error) {
        return blocked.unblock(clientId, error);
    }

    long nextClientId() {
        return clientIds.incrementAndGet();
    }

    CommandTable table() {
        return table;
    }

    /** Returns the object that runs pipelined commands together, or null if commands are ordered only by key. */
    @Nullable
    CommandUnits units() {
        return units;
    }

    RequestMemory requestMemory() {
        return requestMemory;
    }

    ReplyMemory replyMemory() {
        return replyMemory;
    }

    @Override
    public CompletableFuture<?> whenRoomForReply(long bytes, Duration maxWait) {
        // A busy event loop may not have counted the earlier replies yet, so let every loop catch up first.
        List<CompletableFuture<?>> caughtUp = new ArrayList<>();
        loops.forEach(loop -> caughtUp.add(CompletableFuture.runAsync(() -> {}, loop)));
        return CompletableFuture.allOf(caughtUp.toArray(CompletableFuture<?>[]::new))
                .thenCompose(counted -> replyMemory.whenRoomFor(bytes))
                .completeOnTimeout(false, maxWait.toNanos(), TimeUnit.NANOSECONDS)
                .thenRunAsync(() -> {}, loops);
    }

    @Override
    public ServerConfig config() {
        return config;
    }

    @Override
    public ElastickvNode node() {
        return node;
    }

    @Override
    public CommandRunner runner() {
        return runner;
    }

    @Override
    public String advertisedHost() {
        return advertisedHost;
    }

    @Override
    public int port() {
        return address.getPort();
    }

    @Override
    public int advertisedPort() {
        return config.advertisedPort() == 0 ? address.getPort() : config.advertisedPort();
    }

    @Override
    public void authenticationFailed(ClientState client, String detail) {
        refusals.refused(client.remoteAddress(), Refusal.WRONG_PASSWORD, detail);
    }

    @Override
    public <T> CompletableFuture<T> offLoop(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, blocking);
    }

    @Override
    public Collection<ClientState> clients() {
        return Collections.unmodifiableCollection(clients.values());
    }

    @Override
    public void pause(long millis, boolean all) {
        pause.begin(millis, all);
    }

    @Override
    public void unpause() {
        pause.end();
    }

    /**
     * Returns whether a request must wait because of {@code CLIENT PAUSE}. If so, {@code resume} is run when the pause
     * ends.
     */
    boolean holds(byte[][] request, Runnable resume) {
        return pause.active() && pause.holds(table.find(request), resume);
    }

    @Override
    public Statistics statistics() {
        return statistics;
    }
}
