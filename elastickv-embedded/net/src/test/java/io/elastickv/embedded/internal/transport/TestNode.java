package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.FreePorts;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A channel with a listener that records all events and messages. */
public final class TestNode implements ChannelListener, AutoCloseable {
    /**
     * A timeout that does not expire during a test. The test can then rule out the timeout as the cause of an event.
     */
    public static final Duration NEVER = Duration.ofHours(1);

    private static final AtomicLong INCARNATIONS = new AtomicLong(System.currentTimeMillis());

    public final ClusterChannel channel;
    public final String name;
    public final Queue<String> groupMessages = new ConcurrentLinkedQueue<>();
    public final Queue<String> reachability = new ConcurrentLinkedQueue<>();
    public final Queue<String> views = new ConcurrentLinkedQueue<>();
    public final AtomicLong groupCount = new AtomicLong();
    public volatile GroupHook hook = (from, group, payload) -> {};

    public interface Names {
        InetAddress resolve(String host) throws UnknownHostException;
    }

    public interface GroupHook {
        void message(String from, int group, ByteBuffer payload);
    }

    /** Serves the fast connections. Null for a node without fast connections, like a node of release 0.0.1. */
    private final LoopThread loop;

    private volatile Set<String> view = Set.of();

    public TestNode(ChannelConfig config) {
        this(config, true);
    }

    public TestNode(ChannelConfig config, boolean wired) {
        this.name = config.nodeName();
        this.channel = new ClusterChannel(config, this);
        this.loop = wired ? new LoopThread(channel) : null;
    }

    public TestNode(ChannelConfig config, Names names) {
        this.name = config.nodeName();
        this.channel = new ClusterChannel(config, this, host -> List.of(names.resolve(host)), 100_000_000L);
        this.loop = new LoopThread(channel);
    }

    static TestNode started(ChannelConfig config) throws TransportException {
        TestNode node = new TestNode(config);
        node.channel.start();
        return node;
    }

    /**
     * Returns channel settings with generous timeouts. A node stays reachable even if one of its threads stalls for a
     * few seconds.
     */
    public static ChannelConfig.Builder config(String name, PeerAddress address, List<PeerAddress> seeds) {
        return ChannelConfig.builder("test", name, address, INCARNATIONS.incrementAndGet())
                .seeds(seeds)
                .timeouts(unreachableAfter(Duration.ofSeconds(5)));
    }

    /** Returns the default timeouts, except that the failure detector tolerates silence for the given time. */
    public static ChannelConfig.Timeouts unreachableAfter(Duration silence) {
        ChannelConfig.Timeouts usual = ChannelConfig.Timeouts.DEFAULT;
        return new ChannelConfig.Timeouts(
                usual.pingIntervalMillis(),
                Math.toIntExact(silence.toMillis()),
                usual.connectTimeoutMillis(),
                usual.reconnectDelayMillis(),
                usual.joinTimeoutMillis(),
                usual.verifySuspectMillis(),
                usual.mergeMinMillis(),
                usual.mergeMaxMillis(),
                usual.heartbeatMillis(),
                usual.heartbeatTimeoutMillis());
    }

    /** Returns loopback addresses with free ports. */
    public static List<PeerAddress> addresses(int count) {
        return FreePorts.choose(count).stream()
                .map(port -> new PeerAddress("127.0.0.1", port))
                .toList();
    }

    /** Returns the names of the members of the latest JGroups view. */
    public Set<String> view() {
        return view;
    }

    long incarnationOf(String peer) {
        return channel.links().named(peer).incarnation;
    }

    long outboxBytes(String peer) {
        Link link = channel.links().named(peer);
        return link == null ? 0 : link.outbox.waitingBytes();
    }

    int pendingCalls() {
        return channel.links().all().stream()
                .mapToInt(link -> link.pending.size())
                .sum();
    }

    public byte[] call(String peer, int method, byte[] payload) throws Exception {
        return callAsync(peer, method, payload, TimeUnit.SECONDS.toNanos(10)).get(15, TimeUnit.SECONDS);
    }

    /** Sends an RPC. If the RPC fails, the returned future fails with {@link CallFailed}. */
    public CompletableFuture<byte[]> callAsync(String peer, int method, byte[] payload, long timeoutNanos) {
        FutureCallback callback = new FutureCallback();
        channel.rpc().call(peer, method, payload, timeoutNanos, callback);
        return callback.future;
    }

    public static final class CallFailed extends Exception {
        private static final long serialVersionUID = 1L;
        public final RpcFailure failure;

        CallFailed(RpcFailure failure) {
            super(failure.name());
            this.failure = failure;
        }
    }

    public static final class FutureCallback implements RpcCallback {
        public final CompletableFuture<byte[]> future = new CompletableFuture<>();

        @Override
        public void success(ByteBuffer answer) {
            byte[] bytes = new byte[answer.remaining()];
            answer.get(bytes);
            if (!future.complete(bytes)) {
                throw new AssertionError("a call ended twice");
            }
        }

        @Override
        public void failure(RpcFailure failure) {
            if (!future.completeExceptionally(new CallFailed(failure))) {
                throw new AssertionError("a call ended twice");
            }
        }
    }

    @Override
    public void groupMessage(String from, int groupId, ByteBuffer payload) {
        groupCount.incrementAndGet();
        hook.message(from, groupId, payload);
        if (payload.remaining() < 100) {
            byte[] bytes = new byte[payload.remaining()];
            payload.get(bytes);
            groupMessages.add(from + "/" + groupId + "/" + new String(bytes, java.nio.charset.StandardCharsets.UTF_8));
        }
    }

    @Override
    public void viewChanged(Set<String> joined, Set<String> left, Set<String> members) {
        views.add("+" + joined + " -" + left);
        view = members;
    }

    @Override
    public void peerReachable(String peer, boolean reachable) {
        reachability.add((reachable ? "+" : "-") + peer);
    }

    @Override
    public void close() {
        channel.close();
        if (loop != null) {
            loop.close();
        }
    }
}
