package io.elastickv.embedded.internal.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.internal.common.Slowdown;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("slow")
class ClusterChannelTest {
    private static final int ECHO = 1;
    private final List<TestNode> nodes = new ArrayList<>();
    private final PartitionableNetwork network = new PartitionableNetwork();
    private volatile boolean linksMayRest;

    @AfterEach
    void closeAll() {
        for (TestNode node : nodes) {
            node.close();
        }
        await().atMost(Duration.ofSeconds(10))
                .untilAsserted(() -> assertThat(networkThreads()).isEmpty());
    }

    private static List<String> networkThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("elastickv-") && name.contains("-net-"))
                .sorted()
                .toList();
    }

    private TestNode start(ChannelConfig.Builder config) throws TransportException {
        TestNode node = new TestNode(config.linkFilter(network).build());
        nodes.add(node);
        node.channel.rpc().register(ECHO, (from, payload, responder) -> {
            byte[] bytes = new byte[payload.remaining()];
            payload.get(bytes);
            responder.reply(bytes);
        });
        node.channel.start();
        return node;
    }

    /** Starts nodes that never give up on a silent peer, so that a busy machine cannot make a call fail. */
    private List<TestNode> startCluster(int count) throws Exception {
        return startCluster(count, TestNode.unreachableAfter(TestNode.NEVER));
    }

    private List<TestNode> startCluster(int count, ChannelConfig.Timeouts timeouts) throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(count);
        List<Thread> starters = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ChannelConfig.Builder config = TestNode.config("n" + (i + 1), addresses.get(i), addresses)
                    .timeouts(timeouts)
                    .linksMayRest(() -> linksMayRest);
            TestNode node = new TestNode(config.linkFilter(network).build());
            node.channel.rpc().register(ECHO, (from, payload, responder) -> {
                byte[] bytes = new byte[payload.remaining()];
                payload.get(bytes);
                responder.reply(bytes);
            });
            nodes.add(node);
            Thread starter = new Thread(() -> {
                try {
                    node.channel.start();
                } catch (TransportException e) {
                    throw new IllegalStateException(e);
                }
            });
            starter.start();
            starters.add(starter);
        }
        for (Thread starter : starters) {
            starter.join();
        }
        awaitConnected(nodes);
        return nodes;
    }

    private static void awaitConnected(List<TestNode> all) {
        await().atMost(Duration.ofSeconds(10)).untilAsserted(() -> {
            for (TestNode one : all) {
                for (TestNode other : all) {
                    assertThat(one.channel.isConnected(other.name))
                            .as(one.name + " to " + other.name)
                            .isTrue();
                }
            }
        });
    }

    private static RpcFailure failureOf(CompletableFuture<byte[]> call) {
        try {
            call.get(20, TimeUnit.SECONDS);
            throw new AssertionError("the call was answered");
        } catch (ExecutionException e) {
            return ((TestNode.CallFailed) e.getCause()).failure;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static long seconds(int seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void linksRestInALargeClusterUntilANeighborRaisesAnAlarm() throws Exception {
        linksMayRest = true;
        startCluster(6, TestNode.unreachableAfter(Duration.ofSeconds(2)));
        TestNode first = nodes.get(0);
        Link opposite = first.channel.links().named("n4");
        FD_ALL3 heartbeats = first.channel.jgroups().getProtocolStack().findProtocol(FD_ALL3.class);
        await("a silence that outlasts the timeout")
                .atMost(Duration.ofSeconds(40))
                .until(() -> first.channel.nanos() - opposite.heardNanos > seconds(3)
                        && opposite.reachable
                        && first.view().size() == 6
                        && !heartbeats.isHeartbeatSenderRunning());

        // Without an alarm, the link would rest for five timeouts.
        long heard = opposite.heardNanos;
        network.drop("n5", "n6");
        await().atMost(Duration.ofSeconds(5)).until(() -> opposite.heardNanos > heard);
        network.heal();

        network.partition("n4");
        await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
            assertThat(first.reachability).contains("-n4");
            assertThat(first.view()).containsExactlyInAnyOrder("n1", "n2", "n3", "n5", "n6");
        });
    }

    @Test
    void aPeerThatReportsItsSlowdownMayBeSilentForLonger() throws Exception {
        Slowdown slowdown = new Slowdown();
        Slowdown.Meter loop = slowdown.newMeter();
        for (int i = 0; i < 100; i++) {
            loop.record(seconds(1), seconds(i));
        }
        List<PeerAddress> addresses = TestNode.addresses(2);
        ChannelConfig.Timeouts timeouts = TestNode.unreachableAfter(Duration.ofMillis(600));
        TestNode healthy =
                start(TestNode.config("n1", addresses.get(0), addresses).timeouts(timeouts));
        start(TestNode.config("n2", addresses.get(1), addresses)
                .timeouts(timeouts)
                .slowdown(slowdown));
        awaitConnected(nodes);
        Link link = healthy.channel.links().named("n2");
        long connected = link.heardNanos;
        await("a further ping").until(() -> link.heardNanos > connected + seconds(1));

        network.partition("n2");
        await().atMost(Duration.ofSeconds(30)).until(() -> !link.reachable);

        assertThat(healthy.channel.nanos() - link.heardNanos).isGreaterThan(seconds(5));
    }

    @Test
    void aLongerTimeoutDoesNotBringBackALostPeer() throws Exception {
        Slowdown slowdown = new Slowdown();
        List<PeerAddress> addresses = TestNode.addresses(2);
        ChannelConfig.Timeouts timeouts = TestNode.unreachableAfter(Duration.ofMillis(600));
        TestNode survivor = start(TestNode.config("n1", addresses.get(0), addresses)
                .timeouts(timeouts)
                .slowdown(slowdown));
        start(TestNode.config("n2", addresses.get(1), addresses).timeouts(timeouts));
        awaitConnected(nodes);
        Link link = survivor.channel.links().named("n2");
        network.partition("n2");
        await().until(() -> !link.reachable);

        Slowdown.Meter loop = slowdown.newMeter();
        for (int i = 0; i < 100; i++) {
            loop.record(seconds(1), seconds(i));
        }

        await().during(Duration.ofSeconds(1)).atMost(Duration.ofSeconds(3)).until(() -> !link.reachable);
        network.heal();
        await().atMost(Duration.ofSeconds(30)).until(() -> link.reachable);
    }

    @Test
    void threeNodesStartedAtOnceReachOneAnotherAndShareAView() throws Exception {
        long start = System.nanoTime();
        startCluster(3);
        long connected = System.nanoTime();
        await().atMost(Duration.ofSeconds(15)).untilAsserted(() -> {
            for (TestNode node : nodes) {
                assertThat(node.view()).isEqualTo(Set.of("n1", "n2", "n3"));
            }
        });
        System.out.printf(
                "connected after %d ms, one view after %d ms%n",
                (connected - start) / 1_000_000, (System.nanoTime() - start) / 1_000_000);
        assertThat(nodes.get(0).call("n2", ECHO, "hello".getBytes(UTF_8))).isEqualTo("hello".getBytes(UTF_8));
        assertThat(nodes.get(0).call("n1", ECHO, "self".getBytes(UTF_8))).isEqualTo("self".getBytes(UTF_8));
    }

    /**
     * A sender thread must keep working after an {@link Error}. Such an error occurs if the process is briefly out of
     * memory, or cannot start a thread for a new connection.
     */
    @Test
    void aSenderThreadSurvivesAnError() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        start(TestNode.config("n2", addresses.get(1), addresses));
        AtomicInteger errors = new AtomicInteger();
        TestNode one = new TestNode(TestNode.config("n1", addresses.get(0), addresses)
                .linkFilter((from, to) -> {
                    if (from.equals(addresses.get(0)) && errors.getAndDecrement() > 0) {
                        throw new OutOfMemoryError("thrown by a test");
                    }
                    return true;
                })
                .build());
        nodes.add(one);
        one.channel.start();
        awaitConnected(nodes);
        errors.set(2);
        await().until(() -> errors.get() <= 0);
        await().ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(one.call("n2", ECHO, new byte[] {1})).isEqualTo(new byte[] {1}));
    }

    @Test
    void groupMessagesArriveWithSenderAndGroup() throws Exception {
        startCluster(2);
        TestNode one = nodes.get(0);
        for (int i = 0; i < 5; i++) {
            one.channel.sendGroup("n2", 100 + i, EncodedMessage.of(("m" + i).getBytes(UTF_8)));
        }
        one.channel.flush();
        await().untilAsserted(() -> assertThat(nodes.get(1).groupMessages)
                .contains("n1/100/m0", "n1/101/m1", "n1/102/m2", "n1/103/m3", "n1/104/m4"));
    }

    @Test
    void messagesQueuedForOnePeerShareFrames() throws Exception {
        startCluster(2);
        TestNode one = nodes.get(0);
        long before = one.channel.stats().framesSent.sum();
        for (int i = 0; i < 300; i++) {
            one.channel.sendGroup("n2", i, EncodedMessage.of(new byte[100]));
        }
        one.channel.flush();
        await().untilAsserted(() -> assertThat(nodes.get(1).groupCount.get()).isEqualTo(300));
        assertThat(one.channel.stats().framesSent.sum() - before).isLessThan(20);
    }

    @Test
    void aMessageOfSeventeenMegabytesPassesAndSmallOnesOvertakeIt() throws Exception {
        startCluster(2);
        byte[] large = new byte[17 << 20];
        new Random(1).nextBytes(large);
        List<Long> order = new CopyOnWriteArrayList<>();
        nodes.get(1).hook = (from, group, payload) -> {
            if (payload.remaining() == large.length) {
                byte[] got = new byte[large.length];
                payload.get(got);
                order.add(Arrays.equals(got, large) ? 1L : -1L);
            } else {
                order.add(2L);
            }
        };
        nodes.get(0).channel.sendGroup("n2", 1, EncodedMessage.of(large));
        nodes.get(0).channel.sendGroup("n2", 2, EncodedMessage.of(new byte[10]));
        nodes.get(0).channel.flush();
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(order).containsExactly(2L, 1L));
        assertThat(nodes.get(0).call("n2", ECHO, large)).isEqualTo(large);
        assertThat(nodes.get(0).outboxBytes("n2")).isLessThan(1000);
    }

    /**
     * Each RPC method number may have only one handler. If two protocols could register the same number, one protocol
     * would receive the other protocol's requests.
     */
    @Test
    void aMethodHasOneHandler() throws Exception {
        startCluster(1);
        NodeRpc rpc = nodes.get(0).channel.rpc();
        assertThatThrownBy(() -> rpc.register(ECHO, (from, payload, responder) -> {}))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("already has a handler");
    }

    @Test
    void aCallToAnUnknownPeerWasNotSent() throws Exception {
        startCluster(1);
        assertThat(failureOf(nodes.get(0).callAsync("nobody", ECHO, new byte[1], seconds(5))))
                .isEqualTo(RpcFailure.NOT_SENT);
    }

    @Test
    void aCallOfAnUnknownMethodWasNotSent() throws Exception {
        startCluster(2);
        assertThat(failureOf(nodes.get(0).callAsync("n2", 77, new byte[1], seconds(5))))
                .isEqualTo(RpcFailure.NOT_SENT);
    }

    @Test
    void aCallToAClosingNodeHasNoAnswerAndCountsNoCallbackFailure() throws Exception {
        startCluster(2);
        nodes.get(1).channel.rpc().register(2, (from, payload, responder) -> {
            throw new RejectedExecutionException("the loop has ended");
        });
        CompletableFuture<byte[]> call = nodes.get(0).callAsync("n2", 2, new byte[1], seconds(10));
        assertThat(failureOf(call)).isEqualTo(RpcFailure.NO_ANSWER);
        assertThat(nodes.get(1).channel.stats().callbackFailures.sum()).isZero();
    }

    @Test
    void anUnansweredCallFailsAtItsTimeout() throws Exception {
        startCluster(2);
        nodes.get(1).channel.rpc().register(2, (from, payload, responder) -> {});
        long start = System.nanoTime();
        assertThat(failureOf(nodes.get(0).callAsync("n2", 2, new byte[1], TimeUnit.MILLISECONDS.toNanos(60))))
                .isEqualTo(RpcFailure.NO_ANSWER);
        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(60));
        assertThat(nodes.get(0).pendingCalls()).isZero();
    }

    @Test
    void aPeerThatClosesIsUnreachableAtOnceAndItsCallsEnd() throws Exception {
        startCluster(2);
        nodes.get(1).channel.rpc().register(2, (from, payload, responder) -> {});
        CompletableFuture<byte[]> call = nodes.get(0).callAsync("n2", 2, new byte[1], TestNode.NEVER.toNanos());
        await().untilAsserted(() -> assertThat(nodes.get(0).pendingCalls()).isOne());
        nodes.get(1).close();
        assertThat(failureOf(call)).isEqualTo(RpcFailure.NO_ANSWER);
        await().untilAsserted(() -> assertThat(nodes.get(0).reachability).containsExactly("+n2", "-n2"));
        assertThat(failureOf(nodes.get(0).callAsync("n2", ECHO, new byte[1], seconds(5))))
                .isEqualTo(RpcFailure.NOT_SENT);
    }

    /**
     * When a container restarts, its host name can go through three stages. The name is first unknown, then resolves to
     * an outdated address, and finally resolves to the right address.
     */
    @Test
    void aPeerIsFoundWhereverItsNameLeads() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        int port = addresses.get(1).port();
        start(TestNode.config("n2", addresses.get(1), List.of()));
        AtomicInteger asked = new AtomicInteger();
        TestNode one = new TestNode(
                TestNode.config("n1", addresses.get(0), List.of(new PeerAddress("n2.test", port)))
                        .build(),
                host -> {
                    if (!host.equals("n2.test")) {
                        return InetAddress.getByName(host);
                    }
                    return switch (asked.getAndIncrement()) {
                        case 0 -> throw new UnknownHostException(host);
                        case 1 -> InetAddress.getByName("127.0.0.77");
                        case 2 -> throw new IllegalStateException("what no name service should do");
                        default -> InetAddress.getLoopbackAddress();
                    };
                });
        nodes.add(one);
        one.channel.start();
        await().atMost(Duration.ofSeconds(40))
                .untilAsserted(() -> assertThat(one.reachability).containsExactly("+n2"));
        TCPPING discovery =
                Objects.requireNonNull(one.channel.jgroups()).getProtocolStack().findProtocol(TCPPING.class);
        await().untilAsserted(() -> assertThat(discovery.getInitialHosts())
                .contains(new IpAddress("127.0.0.1", port))
                .doesNotContain(new IpAddress("127.0.0.77", port)));
    }

    @Test
    void aRestartedPeerIsUnreachableThenReachableAndRejoins() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses));
        TestNode two = start(TestNode.config("n2", addresses.get(1), addresses));
        awaitConnected(nodes);
        two.close();
        TestNode again = start(TestNode.config("n2", addresses.get(1), addresses));
        await().untilAsserted(() -> assertThat(one.reachability).containsExactly("+n2", "-n2", "+n2"));
        assertThat(one.call("n2", ECHO, new byte[] {1})).isEqualTo(new byte[] {1});
        await().atMost(Duration.ofSeconds(15)).untilAsserted(() -> {
            assertThat(one.view()).isEqualTo(Set.of("n1", "n2"));
            assertThat(again.view()).isEqualTo(Set.of("n1", "n2"));
        });
    }

    @Test
    void theFirstNodeDoesNotWaitForSeedsThatAreDown() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        int joinTimeoutMillis = (int) TestNode.NEVER.toMillis();
        ChannelConfig.Timeouts timeouts =
                new ChannelConfig.Timeouts(200, 1_000, 1_000, 100, joinTimeoutMillis, 200, 300, 1_000, 1_000, 4_000);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses).timeouts(timeouts));
        await().untilAsserted(() -> assertThat(one.view()).isEqualTo(Set.of("n1")));
    }

    /**
     * Each start of a node has a number (the incarnation) that should exceed the previous one. A node without a data
     * directory, or with a lost directory, takes that number from the clock alone. Setting the clock back then lowers
     * the number.
     */
    @Test
    void aPeerWhoseClockWasSetBackIsHeardAgain() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses));
        TestNode two = start(TestNode.config("n2", addresses.get(1), addresses));
        awaitConnected(nodes);
        two.close();
        start(ChannelConfig.builder("test", "n2", addresses.get(1), 1).seeds(addresses));
        await().untilAsserted(() -> assertThat(one.reachability).containsExactly("+n2", "-n2", "+n2"));
        assertThat(one.call("n2", ECHO, new byte[] {1})).isEqualTo(new byte[] {1});
    }

    @Test
    void aPartitionedPeerBecomesUnreachableAndReturns() throws Exception {
        startCluster(3, TestNode.unreachableAfter(Duration.ofSeconds(3)));
        network.partition("n3");
        await().untilAsserted(() -> {
            assertThat(nodes.get(0).channel.isConnected("n3")).isFalse();
            assertThat(nodes.get(2).channel.isConnected("n1")).isFalse();
        });
        assertThat(nodes.get(0).channel.isConnected("n2")).isTrue();
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(nodes.get(0).view()).isEqualTo(Set.of("n1", "n2")));
        network.heal();
        awaitConnected(nodes);
        assertThat(nodes.get(2).call("n1", ECHO, new byte[] {1})).isEqualTo(new byte[] {1});
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(nodes.get(2).view()).isEqualTo(Set.of("n1", "n2", "n3")));
    }

    @Test
    void aPeerIsReachableAfterAPartitionBeforeTheViewsHaveMerged() throws Exception {
        int never = (int) TestNode.NEVER.toMillis();
        var timeouts = new ChannelConfig.Timeouts(200, 1_000, 1_000, 100, 10_000, 200, never / 2, never, 500, 3_000);
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses).timeouts(timeouts));
        TestNode two = start(TestNode.config("n2", addresses.get(1), addresses).timeouts(timeouts));
        awaitConnected(nodes);
        network.partition("n2");
        await().atMost(Duration.ofSeconds(20))
                .until(() -> one.view().size() == 1
                        && two.view().size() == 1
                        && !one.channel.isConnected("n2")
                        && !two.channel.isConnected("n1"));
        network.heal();
        awaitConnected(nodes);
    }

    @Test
    void aStoragelessMemberCallsByAddressAndByName() throws Exception {
        startCluster(2);
        PeerAddress seed = nodes.get(0).channel.localAddress();
        TestNode client = start(TestNode.config("c1", new PeerAddress("127.0.0.1", 0), List.of(seed))
                .storageless(true));
        TestNode.FutureCallback byAddress = new TestNode.FutureCallback();
        client.channel.rpc().call(seed, ECHO, "a".getBytes(UTF_8), seconds(5), byAddress);
        assertThat(byAddress.future.get(10, TimeUnit.SECONDS)).isEqualTo("a".getBytes(UTF_8));
        await().untilAsserted(() -> assertThat(client.channel.isConnected("n1")).isTrue());
        await().untilAsserted(() ->
                assertThat(nodes.get(0).channel.isStorageless("c1")).isTrue());
        assertThat(nodes.get(0).call("c1", ECHO, new byte[] {7})).isEqualTo(new byte[] {7});
        assertThat(client.channel.localAddress().port()).isPositive();
    }

    @Test
    void aPortInUseIsNamed() throws Exception {
        startCluster(1);
        PeerAddress taken = nodes.get(0).channel.localAddress();
        TestNode other = new TestNode(TestNode.config("n9", taken, List.of()).build());
        assertThatThrownBy(other.channel::start)
                .isInstanceOf(TransportException.class)
                .hasMessageContaining(taken.toString())
                .hasMessageContaining("in use");
        other.close();
    }

    private static ChannelConfig.Timeouts quick(int unreachableAfterMillis) {
        return new ChannelConfig.Timeouts(50, unreachableAfterMillis, 1_000, 100, 500, 200, 300, 1_000, 100, 500);
    }

    @Test
    void aNodeThatIsLearntOfComesIntoTheView() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), List.of()));
        TestNode two = start(TestNode.config("n2", addresses.get(1), List.of()));
        one.channel.learnPeer("n2", addresses.get(1));
        await().atMost(Duration.ofSeconds(15)).untilAsserted(() -> {
            assertThat(one.view()).isEqualTo(Set.of("n1", "n2"));
            assertThat(two.view()).isEqualTo(Set.of("n1", "n2"));
        });
    }

    @Test
    void aNodeThatJoinsThroughAnyMemberIsInTheViewImmediately() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        TestNode first = start(TestNode.config("n1", addresses.get(0), List.of()));
        TestNode second = start(TestNode.config("n2", addresses.get(1), addresses.subList(0, 1)));
        awaitConnected(List.of(first, second));
        await().atMost(Duration.ofSeconds(30))
                .until(() -> first.view().size() == 2 && second.view().size() == 2);
        // If a node's search for the JGroups coordinator times out, the node creates a JGroups view that contains only
        // itself.
        var patient = new ChannelConfig.Timeouts(200, 5_000, 5_000, 100, 8_000, 200, 300, 1_000, 1_000, 4_000);
        TestNode third = start(
                TestNode.config("n3", addresses.get(2), addresses.subList(1, 2)).timeouts(patient));
        await().until(() -> !third.views.isEmpty());
        assertThat(third.views.peek()).contains("n1", "n2", "n3");
    }

    @Test
    void nothingIsSentAgainToAMemberThatIsGone() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses).timeouts(quick(1_000)));
        start(TestNode.config("n2", addresses.get(1), addresses).timeouts(quick(1_000)));
        await().atMost(Duration.ofSeconds(15))
                .untilAsserted(() -> assertThat(one.view()).isEqualTo(Set.of("n1", "n2")));
        JChannel channel = Objects.requireNonNull(one.channel.jgroups());
        Address other = channel.getView().getMembers().stream()
                .filter(member -> !member.equals(channel.getAddress()))
                .findFirst()
                .orElseThrow();
        network.partition("n2");
        channel.send(other, "lost");
        UNICAST3 unicast = channel.getProtocolStack().findProtocol(UNICAST3.class);
        assertThat(unicast.printConnections()).contains("n2");
        await().atMost(Duration.ofSeconds(10))
                .untilAsserted(() -> assertThat(unicast.printConnections()).doesNotContain("n2"));
        assertThat(one.view()).isEqualTo(Set.of("n1"));
        network.heal();
        await().atMost(Duration.ofSeconds(15))
                .untilAsserted(() -> assertThat(one.view()).isEqualTo(Set.of("n1", "n2")));
    }

    @Test
    void viewsThatMergeAndPortsThatAnySystemMayChooseAreNotWarnedOf() throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        ListAppender<ILoggingEvent> appender = new ListAppender<>();
        appender.setContext(root.getLoggerContext());
        appender.list = new CopyOnWriteArrayList<>();
        appender.start();
        root.addAppender(appender);
        try {
            startCluster(3); // The nodes start concurrently, so each begins with a view of its own.
            await().atMost(Duration.ofSeconds(15)).untilAsserted(() -> {
                for (TestNode node : nodes) {
                    assertThat(node.view()).isEqualTo(Set.of("n1", "n2", "n3"));
                }
            });
            PeerAddress seed = nodes.get(0).channel.localAddress();
            start(TestNode.config("c1", new PeerAddress("127.0.0.1", 0), List.of(seed))
                    .storageless(true));
            closeAll();
        } finally {
            root.detachAppender(appender);
        }
        assertThat(appender.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .noneMatch(message -> message.contains("bind_port"))
                .noneMatch(message -> message.contains("dropped message from non-member"));
    }

    @Test
    void framesOfAnotherClusterAreDropped() throws Exception {
        startCluster(2, ChannelConfig.Timeouts.DEFAULT);
        byte[] a = new byte[16];
        a[0] = 1;
        byte[] b = new byte[16];
        b[0] = 2;
        nodes.get(0).channel.setClusterId(a);
        assertThat(nodes.get(0).call("n2", ECHO, new byte[1])).hasSize(1);
        nodes.get(1).channel.setClusterId(b);
        assertThat(failureOf(nodes.get(0).callAsync("n2", ECHO, new byte[1], seconds(1))))
                .isEqualTo(RpcFailure.NO_ANSWER);
        await().until(() -> nodes.get(1).channel.stats().framesOfOtherClusters.sum() > 0);
        await().untilAsserted(
                        () -> assertThat(nodes.get(0).channel.isConnected("n2")).isFalse());
    }

    @Test
    void aOneWayCutSilencesOneSideOnly() throws Exception {
        startCluster(2, TestNode.unreachableAfter(Duration.ofSeconds(2)));
        network.dropOneWay("n1", "n2");
        await().untilAsserted(
                        () -> assertThat(nodes.get(1).channel.isConnected("n1")).isFalse());
        assertThat(nodes.get(0).channel.isConnected("n2")).isTrue();
        assertThat(failureOf(nodes.get(0).callAsync("n2", ECHO, new byte[1], seconds(1) / 2)))
                .isEqualTo(RpcFailure.NO_ANSWER);
        network.heal();
        awaitConnected(nodes);
        assertThat(nodes.get(0).call("n2", ECHO, new byte[1])).hasSize(1);
    }

    @Test
    void framesForThePreviousNodeAtAnAddressAreDropped() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), addresses));
        TestNode two = start(TestNode.config("n2", addresses.get(1), addresses));
        awaitConnected(nodes);
        network.drop("n1", "n2"); // so that n1 does not receive the GOODBYE
        two.close();
        TestNode other = start(TestNode.config("n3", addresses.get(1), List.of()));
        one.channel.sendGroup("n2", 1, EncodedMessage.of(new byte[10]));
        one.channel.flush();
        CompletableFuture<byte[]> call = one.callAsync("n2", ECHO, new byte[1], seconds(2));
        network.heal();
        assertThat(call).failsWithin(Duration.ofSeconds(20));
        await().untilAsserted(() -> assertThat(one.channel.isConnected("n3")).isTrue());
        assertThat(one.channel.isConnected("n2")).isFalse();
        assertThat(one.call("n3", ECHO, new byte[] {1})).hasSize(1);
        assertThat(other.groupCount.get()).isZero();
    }

    @Test
    void everyCallEndsOnceWhateverTheNetworkDoes() throws Exception {
        startCluster(3);
        long seed = System.nanoTime();
        Random random = new Random(seed);
        AtomicInteger ended = new AtomicInteger();
        AtomicInteger twice = new AtomicInteger();
        AtomicInteger answered = new AtomicInteger();
        int calls = 0;
        long end = System.nanoTime() + seconds(5);
        while (System.nanoTime() < end) {
            switch (random.nextInt(40)) {
                case 0 -> network.partition("n" + (1 + random.nextInt(3)));
                case 1 -> network.dropOneWay("n" + (1 + random.nextInt(3)), "n" + (1 + random.nextInt(3)));
                case 2, 3, 4 -> network.heal();
                case 5 -> nodes.get(random.nextInt(3)).channel.tcp().clearConnections(false);
                default -> {}
            }
            for (int i = 0; i < 20; i++) {
                int from = random.nextInt(3);
                byte[] payload = new byte[random.nextInt(50) == 0 ? 300_000 : random.nextInt(300)];
                AtomicInteger mine = new AtomicInteger();
                nodes.get(from)
                        .channel
                        .rpc()
                        .call("n" + (1 + random.nextInt(3)), ECHO, payload, seconds(1) / 4, new RpcCallback() {
                            @Override
                            public void success(java.nio.ByteBuffer answer) {
                                answered.incrementAndGet();
                                over();
                            }

                            @Override
                            public void failure(RpcFailure failure) {
                                over();
                            }

                            private void over() {
                                ended.incrementAndGet();
                                if (mine.incrementAndGet() > 1) {
                                    twice.incrementAndGet();
                                }
                            }
                        });
                calls++;
            }
            java.util.concurrent.locks.LockSupport.parkNanos(5_000_000);
        }
        network.heal();
        int made = calls;
        await().untilAsserted(() -> assertThat(ended.get()).as("seed %d", seed).isEqualTo(made));
        assertThat(twice.get()).isZero();
        assertThat(answered.get()).isPositive();
        for (TestNode node : nodes) {
            assertThat(node.pendingCalls()).isZero();
            assertThat(node.channel.stats().callbackFailures.sum()).isZero();
        }
        awaitConnected(nodes);
        assertThat(nodes.get(0).call("n2", ECHO, new byte[1])).hasSize(1);
    }

    @Test
    void mutatedFramesAreDroppedAndStopNothing() throws Exception {
        startCluster(2);
        long seed = System.nanoTime();
        Random random = new Random(seed);
        TestNode one = nodes.get(0);
        IpAddress unknown = new IpAddress("127.0.0.1", 1);
        java.nio.ByteBuffer out = java.nio.ByteBuffer.allocate(2000);
        out.put(Frames.encodeHeader(new byte[16], Frames.nameBytes("unknown"), 5, true));
        Frames.putGroup(out, 7, EncodedMessage.of(new byte[40]), 40);
        Frames.putRequest(out, 9, ECHO, EncodedMessage.of(new byte[50]), 50);
        Frames.putResponse(out, 9, 5, Frames.STATUS_OK, EncodedMessage.of(new byte[60]), 60);
        out.put(Frames.PONG).putLong(2);
        out.put(Frames.CHUNK).putInt(1).putInt(1000).putInt(0).putInt(100).put(new byte[100]);
        byte[] original = Arrays.copyOf(out.array(), out.position());
        for (int round = 0; round < 50_000; round++) {
            byte[] frame = original.clone();
            for (int i = random.nextInt(4); i >= 0; i--) {
                frame[2 + random.nextInt(frame.length - 2)] = (byte) random.nextInt();
            }
            // An exception from the receiver would propagate here and fail the test.
            one.channel
                    .tcp()
                    .receive(
                            unknown,
                            frame,
                            0,
                            random.nextInt(8) == 0 ? 2 + random.nextInt(frame.length - 2) : frame.length);
        }
        assertThat(one.channel.stats().framesMalformed.sum())
                .as("seed %d", seed)
                .isPositive();
        assertThat(one.channel.stats().callbackFailures.sum())
                .as("seed %d", seed)
                .isZero();
        assertThat(one.call("n2", ECHO, new byte[] {1})).hasSize(1);
    }

    @Test
    void aReplyToAnEarlierIncarnationCompletesNoCall() throws Exception {
        startCluster(2);
        nodes.get(1).channel.rpc().register(2, (from, payload, responder) -> {});
        CompletableFuture<byte[]> call = nodes.get(0).callAsync("n2", 2, new byte[1], seconds(1));
        java.nio.ByteBuffer out = java.nio.ByteBuffer.allocate(2000);
        long peer = nodes.get(0).incarnationOf("n2");
        out.put(Frames.encodeHeader(new byte[16], Frames.nameBytes("n2"), peer, false));
        for (long id = 0; id < 10; id++) {
            Frames.putResponse(out, id, 12345, Frames.STATUS_OK, EncodedMessage.of(new byte[1]), 1);
        }
        PeerAddress at = nodes.get(1).channel.localAddress();
        nodes.get(0).channel.tcp().receive(new IpAddress(at.host(), at.port()), out.array(), 0, out.position());
        assertThat(failureOf(call)).isEqualTo(RpcFailure.NO_ANSWER);
    }

    @Test
    void callsFromManyThreadsAreAnsweredOnceEach() throws Exception {
        startCluster(2);
        AtomicInteger answered = new AtomicInteger();
        List<Thread> threads = new ArrayList<>();
        for (int t = 0; t < 4; t++) {
            int from = t % 2;
            Thread thread = new Thread(() -> {
                Random random = new Random(from);
                for (int i = 0; i < 500; i++) {
                    byte[] payload = new byte[random.nextInt(200) == 0 ? 200_000 : random.nextInt(2000)];
                    random.nextBytes(payload);
                    try {
                        byte[] answer = nodes.get(from).call(from == 0 ? "n2" : "n1", ECHO, payload);
                        if (Arrays.equals(answer, payload)) {
                            answered.incrementAndGet();
                        }
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(answered.get()).isEqualTo(2000);
    }
}
