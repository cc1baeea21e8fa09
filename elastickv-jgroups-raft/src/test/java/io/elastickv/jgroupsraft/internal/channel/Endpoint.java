package io.elastickv.jgroupsraft.internal.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.core.ConditionFactory;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.stack.Protocol;

/** A channel that has a recording protocol in place of the Raft protocols, and serves two RPC methods. */
final class Endpoint implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Replies with the request. */
    static final int ECHO = 1;

    /** Never replies. */
    static final int SILENT = 2;

    final String name;
    final RaftChannel channel;
    final Recorder top = new Recorder();

    /** Records what the Raft protocols would receive. */
    static final class Recorder extends Protocol {
        final Queue<Message> messages = new ConcurrentLinkedQueue<>();
        final Queue<Object> signsOfLife = new ConcurrentLinkedQueue<>();
        volatile View view;
        private boolean joinsPatiently;

        @Override
        public void start() {
            if (joinsPatiently) {
                RAFT.<GMS>findProtocol(GMS.class, this, true).setJoinTimeout(PATIENCE.toMillis());
            }
        }

        @Override
        public Object up(Message message) {
            return messages.add(message);
        }

        @Override
        public Object up(Event event) {
            if (event.getType() == Event.VIEW_CHANGE) {
                view = event.getArg();
            } else if (event.getType() == Event.USER_DEFINED) {
                signsOfLife.add(event.getArg());
            }
            return up_prot.up(event);
        }
    }

    Endpoint(String name, NodeConfig.Network network, long electionTimeoutMillis, StackSource source) {
        this.name = name;
        this.channel = new RaftChannel(name, network, electionTimeoutMillis, source, "test");
        channel.rpc().register(ECHO, (from, payload, responder) -> responder.reply(bytes(payload)));
        channel.rpc().register(SILENT, (from, payload, responder) -> {});
    }

    /** Creates an endpoint on the default stack that does not give up on a silent peer during a test. */
    Endpoint(String name, NodeConfig.Network network) {
        this(name, network, 60_000, StackSource.DEFAULT);
    }

    Endpoint(String name, StackSource source) {
        this(name, network(1, List.of()), 1_000, source);
    }

    static PeerAddress address(int port) {
        return new PeerAddress("127.0.0.1", port);
    }

    static NodeConfig.Network network(int port, List<Integer> seeds) {
        return network(port, seeds, null, LinkFilter.OPEN);
    }

    static NodeConfig.Network network(int port, List<Integer> seeds, TlsPolicy tls, LinkFilter filter) {
        List<PeerAddress> addresses = seeds.stream().map(Endpoint::address).toList();
        return new NodeConfig.Network(
                address(port),
                address(port),
                new NodeConfig.Contacts(addresses, List.of(), null, null),
                tls,
                0,
                filter);
    }

    static ConditionFactory eventually() {
        return await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10));
    }

    /** Waits until each endpoint sees exactly the given endpoints. */
    static void awaitTogether(Endpoint... endpoints) {
        String[] names = Arrays.stream(endpoints).map(each -> each.name).toArray(String[]::new);
        eventually().untilAsserted(() -> {
            for (Endpoint endpoint : endpoints) {
                assertThat(endpoint.channel.members()).as(endpoint.name).containsExactlyInAnyOrder(names);
            }
        });
    }

    static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    /**
     * Makes this endpoint keep waiting if the JGroups coordinator is slow to answer its join request. By default, the
     * endpoint would create a view of its own, which would have to be merged later.
     */
    Endpoint joiningPatiently() {
        top.joinsPatiently = true;
        return this;
    }

    Endpoint connect() {
        channel.connect(top);
        return this;
    }

    /** Returns a future of the reply's bytes or the {@link RpcFailure}. */
    CompletableFuture<Object> call(String peer, int method, byte[] payload, Duration timeout) {
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        channel.rpc().call(peer, method, payload, timeout.toNanos(), new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                outcome.complete(bytes(answer));
            }

            @Override
            public void failure(RpcFailure failure) {
                outcome.complete(failure);
            }
        });
        return outcome;
    }

    /** Starts a call that only a reply or the loss of the peer can end. */
    CompletableFuture<Object> callWithoutTimeout(String peer, int method, byte[] payload) {
        return call(peer, method, payload, Duration.ofDays(1));
    }

    Object echo(String peer, byte[] payload) {
        return call(peer, ECHO, payload, PATIENCE).join();
    }

    @Override
    public void close() {
        channel.close();
    }
}
