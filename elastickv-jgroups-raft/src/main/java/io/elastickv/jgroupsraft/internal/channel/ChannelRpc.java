package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.engine.BatchingRpc;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.PendingCalls;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.jgroupsraft.internal.channel.frame.Item;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and serves RPCs over a {@link RaftChannel}. A peer is addressed by its node name, which is also its raft ID. If
 * several requests and replies are queued for the same peer, they are sent together in one JGroups message.
 *
 * <p>Handlers and callbacks run on network threads. This class is thread-safe, and its public methods do not block.
 */
public final class ChannelRpc implements BatchingRpc {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelRpc.class);
    private static final int MAX_MESSAGE_BYTES = ChannelConfig.DEFAULT_MAX_MESSAGE_BYTES;
    private static final long TIMEOUT_CHECK_MILLIS = 10;
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /**
     * How long a peer may go without replying before it counts as unreachable. A healthy peer replies more often,
     * because nodes exchange their status every second.
     */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final String node;
    private final StoreLinks links;
    private final ChannelThreads threads;
    private final Map<Integer, RpcHandler> handlers = new ConcurrentHashMap<>();
    private final long originNanos = System.nanoTime();

    /** Runs the timeouts, the failure callbacks and the calls of this node to itself. */
    private final ScheduledThreadPoolExecutor executor;

    private final AtomicBoolean timeoutCheckScheduled = new AtomicBoolean();
    private final PendingCalls localCalls = new PendingCalls();
    private final AtomicLong localQueuedBytes = new AtomicLong();
    private volatile @Nullable Thread batchingThread;
    private volatile boolean closed;

    ChannelRpc(String node, StoreLinks links, ChannelThreads threads) {
        this.node = node;
        this.links = links;
        this.threads = threads;
        this.executor = new ScheduledThreadPoolExecutor(1, task -> threads.thread("rpc", task));
    }

    @Override
    public void register(int method, RpcHandler handler) {
        if (handlers.putIfAbsent(method, handler) != null) {
            throw new IllegalStateException("method " + method + " already has a handler");
        }
    }

    /**
     * {@inheritDoc} A peer that answers no requests counts as unreachable, even if the peer is in the JGroups view. The
     * view alone proves too little: JGroups keeps two members in one view as long as the view's coordinator reaches
     * both, even if they cannot reach each other.
     */
    @Override
    public boolean reaches(String peer) {
        PeerLink link = links.linkTo(peer);
        return !closed && (peer.equals(node) || (link != null && link.unansweredNanos(nanos()) < SILENCE_NANOS));
    }

    @Override
    public void batchSendsOfThisThread() {
        batchingThread = Thread.currentThread();
    }

    @Override
    public void flush() {
        for (PeerLink link : links.links()) {
            link.flush();
        }
    }

    /** Returns the number of RPCs that are waiting for a reply. */
    public int pendingCalls() {
        return localCalls.size()
                + links.links().stream().mapToInt(link -> link.calls.size()).sum();
    }

    /**
     * {@inheritDoc} The payload is not copied, so the caller must not modify it afterwards.
     *
     * @throws IllegalArgumentException if the payload has more than 32 MB
     */
    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        if (payload.length > MAX_MESSAGE_BYTES) {
            throw new IllegalArgumentException("a request for RPC method " + method + " has " + payload.length
                    + " bytes; the channel takes at most " + MAX_MESSAGE_BYTES);
        }
        PeerLink link = links.linkTo(peer);
        if (link == null && !peer.equals(node)) {
            failLater(callback, RpcFailure.NOT_SENT);
            return;
        }
        PendingCalls calls = link == null ? localCalls : link.calls;
        long now = nanos();
        if (link != null) {
            link.requestSent(now);
        }
        long deadline = now + Math.min(Math.max(timeoutNanos, 0), Long.MAX_VALUE / 2);
        long id = calls.add(callback, deadline);
        Item.Request request =
                new Item.Request(link == null ? id : id + link.callIdOffset, method, ByteBuffer.wrap(payload));
        // The call is already registered at this point. If the link closes after the request is queued, the thread that
        // closes the link therefore finds the call and fails it.
        if (link == null ? callThisNode(request) : send(link, request)) {
            scheduleTimeoutCheck();
        } else if (calls.remove(id) != null) {
            failLater(callback, closed || (link != null && link.isClosed()) ? RpcFailure.NOT_SENT : RpcFailure.NO_ROOM);
        }
    }

    private long nanos() {
        return System.nanoTime() - originNanos;
    }

    private boolean send(PeerLink link, Item item) {
        boolean queued = link.offer(item);
        if (queued && !Thread.currentThread().equals(batchingThread)) {
            link.flush();
        }
        return queued;
    }

    private boolean callThisNode(Item.Request request) {
        if (closed || localQueuedBytes.get() >= MemoryLimits.HERE.outboxBytes()) {
            return false;
        }
        localQueuedBytes.addAndGet(request.weight());
        later(() -> {
            localQueuedBytes.addAndGet(-request.weight());
            serve(null, request);
        });
        return true;
    }

    /** Runs the handler for a request that arrived on {@code link}, or from this node if the link is null. */
    void serve(@Nullable PeerLink link, Item.Request request) {
        Answer answer = new Answer(link, request.id());
        String from = link == null ? node : link.name;
        RpcHandler handler = handlers.get(request.method());
        if (handler == null) {
            answer.send(Item.Reply.NO_HANDLER, NOTHING);
            return;
        }
        try {
            handler.handle(from, request.payload().asReadOnlyBuffer(), answer);
        } catch (RejectedExecutionException e) {
            LOG.debug("node {} is closing and does not serve a request from node {}", node, from, e);
            answer.send(Item.Reply.FAILED, NOTHING);
        } catch (RuntimeException | Error e) {
            LOG.warn("node {}: the handler of method {} failed on a call from {}", node, request.method(), from, e);
            answer.send(Item.Reply.FAILED, NOTHING);
        }
    }

    private void complete(PendingCalls.@Nullable Call call, Item.Reply reply) {
        if (call == null) {
            return; // The RPC has already failed, for example by timing out.
        }
        if (reply.status() != Item.Reply.OK) {
            fail(call.callback, reply.status() == Item.Reply.NO_HANDLER ? RpcFailure.NOT_SENT : RpcFailure.NO_ANSWER);
            return;
        }
        try {
            call.callback.success(reply.payload().asReadOnlyBuffer());
        } catch (RuntimeException | Error e) {
            callbackFailed(e);
        }
    }

    private void fail(RpcCallback callback, RpcFailure failure) {
        try {
            callback.failure(failure);
        } catch (RuntimeException | Error e) {
            callbackFailed(e);
        }
    }

    private void callbackFailed(Throwable failure) {
        if (failure instanceof RejectedExecutionException) {
            LOG.debug("node {} is closing and drops the result of an RPC", node, failure);
        } else {
            LOG.warn("node {}: the callback of an RPC failed", node, failure);
        }
    }

    private void failLater(RpcCallback callback, RpcFailure failure) {
        later(() -> fail(callback, failure));
    }

    private void failUnanswered(List<PendingCalls.Call> calls) {
        calls.forEach(call -> failLater(call.callback, RpcFailure.NO_ANSWER));
    }

    private void later(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            // The channel is closed, but a caller may still be waiting for its callback.
            threads.thread("rpc", task).start();
        }
    }

    private void scheduleTimeoutCheck() {
        if (timeoutCheckScheduled.get() || !timeoutCheckScheduled.compareAndSet(false, true)) {
            return;
        }
        try {
            Future<?> _ = executor.schedule(this::checkTimeouts, TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            timeoutCheckScheduled.set(false);
            failUnanswered(localCalls.removeIf(call -> true));
        }
    }

    private void checkTimeouts() {
        timeoutCheckScheduled.set(false);
        try {
            long now = nanos();
            failUnanswered(localCalls.expire(now));
            links.links().forEach(link -> failUnanswered(link.calls.expire(now)));
        } finally {
            if (pendingCalls() > 0) {
                scheduleTimeoutCheck();
            }
        }
    }

    /** Completes the RPC that a reply answers. Runs on a network thread. */
    void replyReceived(PeerLink from, Item.Reply reply) {
        from.replyReceived();
        complete(from.calls.remove(reply.id() - from.callIdOffset), reply);
    }

    /** Fails the RPCs of a link that was closed, because no replies will arrive on it. */
    void linkClosed(PeerLink link) {
        failUnanswered(link.calls.removeIf(call -> true));
    }

    /**
     * Fails the pending calls that this node has made to itself. Calls to other nodes need no handling here, because
     * they failed when the links to those nodes were closed.
     */
    void close() {
        closed = true;
        failUnanswered(localCalls.removeIf(call -> true));
        executor.shutdown();
    }

    private final class Answer implements Responder {
        private final AtomicBoolean sent = new AtomicBoolean();
        private final @Nullable PeerLink link;
        private final long id;

        Answer(@Nullable PeerLink link, long id) {
            this.link = link;
            this.id = id;
        }

        @Override
        public void reply(byte[]... parts) {
            long size = 0;
            for (byte[] part : parts) {
                size += part.length;
            }
            if (size > MAX_MESSAGE_BYTES) {
                LOG.warn("node {}: a reply has {} bytes, which exceeds the size limit; the request fails", node, size);
                send(Item.Reply.FAILED, NOTHING);
            } else {
                ByteBuffer payload = ByteBuffer.allocate((int) size);
                for (byte[] part : parts) {
                    payload.put(part);
                }
                send(Item.Reply.OK, payload.flip());
            }
        }

        @Override
        public boolean offer(byte[] reply) {
            if (sent.get() || link == null || link.isClosed()) {
                reply(reply);
            } else {
                sent.set(ChannelRpc.this.send(link, new Item.Reply(id, Item.Reply.OK, ByteBuffer.wrap(reply))));
            }
            return sent.get();
        }

        void send(int status, ByteBuffer payload) {
            if (!sent.compareAndSet(false, true)) {
                return;
            }
            Item.Reply reply = new Item.Reply(id, status, payload);
            if (link == null) {
                later(() -> complete(localCalls.remove(id), reply));
            } else if (!ChannelRpc.this.send(link, reply)) {
                // The reply could not be sent, so try to send a failure reply instead. A failure reply is short and
                // usually fits, and it saves the caller from waiting for its timeout.
                ChannelRpc.this.send(link, new Item.Reply(id, Item.Reply.FAILED, NOTHING));
            }
        }
    }
}
