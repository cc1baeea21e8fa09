package io.elastickv.jgroupsraft.internal.channel;

import static io.elastickv.jgroupsraft.internal.channel.Endpoint.ECHO;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.PATIENCE;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.SILENT;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.raft.util.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests RPCs and Raft messages between three nodes on the default stack. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ChannelRpcTest {
    private static final byte[] HELLO = {1, 2, 3};

    private static Endpoint a;
    private static Endpoint b;
    private static Endpoint c;

    @BeforeAll
    static void startThreeNodesAtOnce() {
        List<Integer> ports = FreePorts.choose(3);
        a = new Endpoint("a", Endpoint.network(ports.get(0), ports));
        b = new Endpoint("b", Endpoint.network(ports.get(1), ports));
        c = new Endpoint("c", Endpoint.network(ports.get(2), ports));
        List.of(a, b, c).stream()
                .map(each -> CompletableFuture.runAsync(each::connect, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        Endpoint.awaitTogether(a, b, c);
    }

    @AfterAll
    static void stop() {
        List.of(a, b, c).forEach(Endpoint::close);
    }

    private static long messagesSent(Endpoint endpoint) {
        UNICAST3 unicasts = endpoint.channel.jgroups().getProtocolStack().findProtocol(UNICAST3.class);
        return ((LongAdder) unicasts.getValue("num_msgs_sent")).sum();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void eachOutcomeOfACallIsReported(String peer) {
        (peer.equals("a") ? a : b).channel.rpc().register(10, (from, payload, responder) -> {
            throw new IllegalStateException("expected by the test");
        });

        assertThat(a.echo(peer, HELLO)).isEqualTo(HELLO);
        assertThat(a.call(peer, 99, HELLO, PATIENCE).join()).isEqualTo(RpcFailure.NOT_SENT);
        assertThat(a.callWithoutTimeout(peer, 10, HELLO))
                .succeedsWithin(PATIENCE)
                .isEqualTo(RpcFailure.NO_ANSWER);
        assertThat(a.call(peer, SILENT, HELLO, Duration.ofMillis(30)))
                .succeedsWithin(PATIENCE)
                .isEqualTo(RpcFailure.NO_ANSWER);
        assertThat(a.channel.rpc().pendingCalls()).isZero();
    }

    @Test
    void requestsAreServedWithoutAThreadSwitch() {
        b.channel
                .rpc()
                .register(
                        13,
                        (from, payload, responder) ->
                                responder.reply(Thread.currentThread().getName().getBytes(UTF_8)));

        eventually()
                .untilAsserted(() -> assertThat(new String(
                                (byte[]) a.call("b", 13, HELLO, PATIENCE).join(), UTF_8))
                        .startsWith("elastickv-b-net-receive"));
    }

    @Test
    void aCallToAnUnknownNodeIsNotSent() {
        assertThat(a.channel.rpc().reaches("z")).isFalse();
        assertThat(a.echo("z", HELLO)).isEqualTo(RpcFailure.NOT_SENT);
    }

    @Test
    void theLargestMessagesCrossInBothDirectionsAtOnce() {
        byte[] large = new byte[ChannelConfig.DEFAULT_MAX_MESSAGE_BYTES];
        new Random(1).nextBytes(large);
        CompletableFuture<Object> toB = a.call("b", ECHO, large, PATIENCE);
        CompletableFuture<Object> toA = b.call("a", ECHO, large, PATIENCE);

        assertThat(Arrays.equals((byte[]) toB.join(), large)).isTrue();
        assertThat(Arrays.equals((byte[]) toA.join(), large)).isTrue();
        assertThatIllegalArgumentException().isThrownBy(() -> a.echo("b", new byte[large.length + 1]));
    }

    @Test
    void theRequestsOfOneFlushShareAMessage() {
        long before = messagesSent(c);
        List<CompletableFuture<Object>> calls = CompletableFuture.supplyAsync(
                        () -> {
                            c.channel.rpc().batchSendsOfThisThread();
                            List<CompletableFuture<Object>> started = IntStream.range(0, 1_000)
                                    .mapToObj(i -> c.call("a", ECHO, new byte[] {(byte) i}, PATIENCE))
                                    .toList();
                            c.channel.rpc().flush();
                            return started;
                        },
                        task -> new Thread(task).start())
                .join();

        for (int i = 0; i < calls.size(); i++) {
            assertThat(calls.get(i).join()).isEqualTo(new byte[] {(byte) i});
        }
        assertThat(messagesSent(c) - before).isLessThan(10);
    }

    @Test
    void aPeerThatStopsReadingCostsBoundedMemoryAndDelaysNoOtherPeer() {
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        c.channel.rpc().register(11, (from, payload, responder) -> resumed.join());
        c.channel.rpc().register(12, (from, payload, responder) -> responder.reply());
        byte[] megabyte = new byte[1 << 20];
        int maxAccepted = ((MemoryLimits.HERE.outboxBytes() + PeerLink.WINDOW_BYTES) >> 20) + 2;
        List<CompletableFuture<Object>> calls = new ArrayList<>();
        try {
            CompletableFuture<Object> unused = a.call("c", 11, HELLO, Duration.ofMillis(1));
            for (int i = 0; i < 200; i++) {
                calls.add(a.call("c", 12, megabyte, PATIENCE));
            }
            assertThat(a.echo("b", megabyte)).isEqualTo(megabyte);
            // The link's thread may make room in the queue at any time, so even the last request may be accepted.
            eventually()
                    .untilAsserted(() -> assertThat(calls)
                            .filteredOn(call -> call.getNow(null) == RpcFailure.NO_ROOM)
                            .hasSizeGreaterThanOrEqualTo(calls.size() - maxAccepted));
        } finally {
            resumed.complete(null);
        }

        List<Object> outcomes = calls.stream().map(CompletableFuture::join).toList();
        assertThat(outcomes).doesNotContain(RpcFailure.NO_ANSWER);
        assertThat(outcomes).filteredOn(byte[].class::isInstance).hasSizeBetween(1, maxAccepted);
    }

    @Test
    void raftMessagesArriveInOrderFromAddressesWithRaftIds() {
        a.top.down(new BytesMessage(b.top.getAddress(), new byte[200_000]));
        a.top.down(new BytesMessage(null, HELLO));

        eventually()
                .until(() -> List.of(1, 2, 1)
                        .equals(Stream.of(a, b, c)
                                .map(each -> each.top.messages.size())
                                .toList()));
        assertThat(b.top.messages).extracting(Message::getLength).containsExactly(200_000, 3);
        assertThat(b.top.messages).extracting(Message::getDest).containsExactly(b.top.getAddress(), null);
        assertThat(Utils.extractRaftId(b.top.messages.peek().getSrc())).isEqualTo("a");
        assertThat(b.top.view.getMembers()).isEqualTo(c.top.view.getMembers()).contains(a.top.getAddress());
    }

    /**
     * This test runs last, because it disturbs the shared cluster. Afterwards, the nodes suspect each other of having
     * failed, and the JGroups view may change a moment later.
     */
    @Test
    @Order(Integer.MAX_VALUE)
    void callsSurviveTheLossOfAllConnections() {
        PeerTcp transport = (PeerTcp) a.channel.jgroups().getProtocolStack().getTransport();
        transport.clearConnections(false);

        eventually().untilAsserted(() -> assertThat(a.echo("b", HELLO)).isEqualTo(HELLO));
        Endpoint.awaitTogether(a, b, c);
    }
}
