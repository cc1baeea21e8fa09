package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and serves RPCs between nodes. Thread-safe, and no method blocks.
 *
 * <p>A request is sent at most once and is not repeated after a lost connection. Requests may be reordered. A request
 * to the local node takes the same path as any other, but without a socket.
 *
 * <p>Requests and replies travel in the same network frames as the messages of the Raft groups. Normally, a request or
 * reply is sent immediately. A thread that has called {@link ClusterChannel#batchSendsOfThisThread()} sends its
 * requests and replies only when it next calls {@link ClusterChannel#flush()}.
 */
public final class NodeRpc implements NodeChannel.AddressedRpc {
    private static final Logger log = LoggerFactory.getLogger(NodeRpc.class);
    private static final EncodedMessage NOTHING = EncodedMessage.of(new byte[0]);

    private final ClusterChannel channel;
    private final ConcurrentHashMap<Integer, RpcHandler> handlers = new ConcurrentHashMap<>();

    public NodeRpc(ClusterChannel channel) {
        this.channel = channel;
    }

    @Override
    public boolean reaches(String peer) {
        return channel.isConnected(peer);
    }

    @Override
    public void register(int method, RpcHandler handler) {
        if (handlers.putIfAbsent(method, handler) != null) {
            throw new IllegalStateException("method " + method + " already has a handler");
        }
    }

    /**
     * Sends a request to the node with the given name. The payload is copied before this method returns.
     *
     * @param timeoutNanos the timeout, measured from this call; the RPC fails at most about 10 ms after the timeout
     */
    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        call(channel.linkTo(peer), method, EncodedMessage.of(payload), timeoutNanos, callback);
    }

    /**
     * Sends a request to the node at an address, for use before node names are known. The RPC fails with
     * {@link RpcFailure#NOT_SENT} if the host name has not been resolved yet.
     */
    @Override
    public void call(PeerAddress address, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        call(channel.linkTo(address), method, EncodedMessage.of(payload), timeoutNanos, callback);
    }

    private void call(
            @Nullable Link link, int method, EncodedMessage payload, long timeoutNanos, RpcCallback callback) {
        if (payload.size() > channel.config().maxMessageBytes()) {
            throw new IllegalArgumentException("a request for RPC method " + method + " has " + payload.size()
                    + " bytes; the channel takes at most " + channel.config().maxMessageBytes());
        }
        if (link == null || !link.isOpen()) {
            channel.finishLater(callback, RpcFailure.NOT_SENT);
            return;
        }
        long now = channel.nanos();
        long deadline = now + Math.min(Math.max(timeoutNanos, 0), Long.MAX_VALUE / 2);
        PendingCalls.Call call = new PendingCalls.Call(callback, deadline);
        link.pending.add(call);
        link.contact.ask();
        boolean added;
        try {
            added = link.outbox.addRequest(call, method, payload);
        } catch (RuntimeException | Error e) {
            link.pending.remove(call.id);
            throw e;
        }
        if (!added) {
            if (link.pending.remove(call.id) != null) {
                channel.finishLater(callback, RpcFailure.NO_ROOM);
            }
            return;
        }
        channel.monitor().watch(deadline);
        channel.send(link);
        if (channel.isClosed()) {
            // The channel may have been closed just before this RPC was added. Closing fails only the RPCs that were
            // already added, so this RPC must be failed here.
            link.failAll();
        }
    }

    // The following methods are called by the threads that read frames.

    public void request(Link link, String from, long id, int method, ByteBuffer payload) {
        Answer answer = new Answer(link, id, link.incarnation);
        RpcHandler handler = handlers.get(method);
        if (handler == null) {
            answer.send(Frames.STATUS_NO_HANDLER, NOTHING);
            return;
        }
        try {
            handler.handle(from, payload, answer);
        } catch (RejectedExecutionException e) {
            log.debug(
                    "{}: a call of RPC method {} from {} is not answered because this node is closing",
                    channel.nodeName(),
                    method,
                    from,
                    e);
            answer.send(Frames.STATUS_FAILED, NOTHING);
        } catch (RuntimeException | Error e) {
            channel.stats().callbackFailures.increment();
            log.warn("{}: the handler of method {} failed on a call from {}", channel.nodeName(), method, from, e);
            answer.send(Frames.STATUS_FAILED, NOTHING);
        }
    }

    public void response(Link link, long id, byte status, ByteBuffer payload) {
        PendingCalls.Call call = link.pending.remove(id);
        if (call == null) {
            return; // The RPC has already failed, for example by timing out.
        }
        if (status != Frames.STATUS_OK) {
            channel.finish(
                    call.callback, status == Frames.STATUS_NO_HANDLER ? RpcFailure.NOT_SENT : RpcFailure.NO_ANSWER);
            return;
        }
        try {
            call.callback.success(payload);
        } catch (RuntimeException | Error e) {
            channel.callbackFailed(e);
        }
    }

    private final class Answer extends AtomicBoolean implements Responder {
        private static final long serialVersionUID = 1L;
        private final transient Link link;
        private final long id;
        private final long incarnation;

        Answer(Link link, long id, long incarnation) {
            this.link = link;
            this.id = id;
            this.incarnation = incarnation;
        }

        @Override
        public void reply(byte[]... parts) {
            if (parts.length == 1) {
                send(Frames.STATUS_OK, EncodedMessage.of(parts[0]));
            } else {
                send(Frames.STATUS_OK, new Parts(parts));
            }
        }

        @Override
        public boolean offer(byte[] reply) {
            if (get() || link.incarnation != incarnation || !link.isOpen()) {
                reply(reply);
            } else if (link.outbox.addResponse(id, incarnation, Frames.STATUS_OK, EncodedMessage.of(reply))) {
                set(true);
                channel.send(link);
            }
            return get();
        }

        void send(byte status, EncodedMessage m) {
            if (!compareAndSet(false, true)) {
                return;
            }
            if (m.size() > channel.config().maxMessageBytes()) {
                log.warn(
                        "{}: a reply to {} has {} bytes, which exceeds the message size limit; the request fails",
                        channel.nodeName(),
                        link,
                        m.size());
                link.outbox.addResponse(id, incarnation, Frames.STATUS_FAILED, NOTHING);
            } else if (link.incarnation != incarnation) {
                channel.stats().messagesDropped.increment();
                return;
            } else if (!link.outbox.addResponse(id, incarnation, status, m)) {
                channel.stats().messagesDropped.increment();
                // The reply does not fit into the outbox. A short failure reply usually fits, and saves the caller from
                // waiting for its timeout.
                link.outbox.addResponse(id, incarnation, Frames.STATUS_FAILED, NOTHING);
            }
            channel.send(link);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Parts(byte[][] parts) implements EncodedMessage {

        @Override
        public int size() {
            int size = 0;
            for (byte[] part : parts) {
                size += part.length;
            }
            return size;
        }

        @Override
        public void writeTo(ByteBuffer out) {
            for (byte[] part : parts) {
                out.put(part);
            }
        }
    }
}
