package io.elastickv.jgroupsraft.internal.channel;

import static io.elastickv.jgroupsraft.internal.channel.Endpoint.PATIENCE;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.SILENT;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.address;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.awaitTogether;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.eventually;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.network;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.tls.SharedSecret;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.logging.Slf4jLogImpl;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("slow")
class DefaultStackTest {
    private static final byte[] HELLO = {1, 2, 3};

    private final List<Integer> ports = FreePorts.choose(3);
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final AtomicBoolean firstIsCutOff = new AtomicBoolean();
    private final LinkFilter filter =
            (from, to) -> !firstIsCutOff.get() || (from.port() != ports.get(0) && to.port() != ports.get(0));

    @AfterEach
    void stop() {
        endpoints.forEach(Endpoint::close);
    }

    private Endpoint start(Endpoint endpoint) {
        endpoints.add(endpoint);
        return endpoint.connect();
    }

    private Endpoint start(String name, int index) {
        return start(new Endpoint(name, network(ports.get(index), ports, null, filter)));
    }

    private Endpoint startWithSecret(String name, int index, String secret) {
        SSLContext context = SharedSecret.context(List.of(secret));
        TlsPolicy tls = new TlsPolicy(() -> context, null, false);
        return start(new Endpoint(name, network(ports.get(index), ports, tls, LinkFilter.OPEN)));
    }

    @Test
    void aNormalStartAndStopLogsNothingAndLeavesNoThread() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        root.addAppender(logged);
        Level level = root.getLevel();
        root.setLevel(Level.INFO);
        try {
            awaitTogether(start("a", 0), start("b", 1), start("c", 2));
            assertThat(endpoints.get(0).channel.addressOf("c")).isEqualTo("127.0.0.1:" + ports.get(2));
            assertThat(endpoints.get(0).top.getLog()).isInstanceOf(Slf4jLogImpl.class);
            // A view can name a new member before discovery has delivered the member's address.
            endpoints.get(0).top.getTransport().down(new EmptyMessage(UUID.randomUUID()));
            stop();
        } finally {
            root.setLevel(level);
            root.detachAppender(logged);
        }

        assertThat(logged.list).isEmpty();
        eventually()
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread ->
                                !before.contains(thread) && !thread.getName().contains("awaitility"))
                        .isEmpty());
    }

    @Test
    void aCrashedCoordinatorIsNoticedWithoutHeartbeatsAndCanComeBack() {
        Endpoint a = start("a", 0);
        Endpoint b = start("b", 1);
        Endpoint c = start("c", 2);
        awaitTogether(a, b, c);
        CompletableFuture<Object> pending = b.callWithoutTimeout("a", SILENT, HELLO);

        firstIsCutOff.set(true);
        a.close();
        firstIsCutOff.set(false);
        Endpoint restarted = start("a", 0);

        assertThat(pending).succeedsWithin(PATIENCE).isEqualTo(RpcFailure.NO_ANSWER);
        awaitTogether(restarted, b, c);
        eventually().untilAsserted(() -> assertThat(b.echo("a", HELLO)).isEqualTo(HELLO));
    }

    @Test
    void theSidesOfAPartitionMergeWhenItHeals() {
        Endpoint a = start(new Endpoint("a", network(ports.get(0), ports, null, filter), 500, StackSource.DEFAULT));
        Endpoint b = start(new Endpoint("b", network(ports.get(1), ports, null, filter), 500, StackSource.DEFAULT));
        Endpoint c = start(new Endpoint("c", network(ports.get(2), ports, null, filter), 500, StackSource.DEFAULT));
        awaitTogether(a, b, c);

        firstIsCutOff.set(true);
        // Send two requests while node a is cut off. They stay unacknowledged and fill a's send window. Replies to them
        // may still arrive after the partition has ended. Node a must not mistake those late replies for the replies to
        // the echo requests below.
        CompletableFuture<Object> small = a.callWithoutTimeout("b", Endpoint.ECHO, new byte[] {9});
        CompletableFuture<Object> large = a.callWithoutTimeout("b", Endpoint.ECHO, new byte[8 << 20]);
        awaitTogether(b, c);
        awaitTogether(a);
        assertThat(List.of(small.join(), large.join())).containsOnly(RpcFailure.NO_ANSWER);

        firstIsCutOff.set(false);
        awaitTogether(a, b, c);
        assertThat(a.echo("b", HELLO)).isEqualTo(HELLO);
        assertThat(c.echo("a", HELLO)).isEqualTo(HELLO);
    }

    @Test
    void theSidesMergeAlthoughTheirCoordinatorsHaveDiscardedAnOutdatedView() {
        firstIsCutOff.set(true);
        Endpoint a = start("a", 0);
        Endpoint b = start("b", 1);
        for (Endpoint alone : List.of(a, b)) {
            awaitTogether(alone);
            // A coordinator makes this call if the result of a merge arrives after another view change.
            GMS membership = alone.top.getProtocolStack().findProtocol(GMS.class);
            membership.castViewChangeAndSendJoinRsps(membership.view(), null, List.of(), null, null);
        }
        firstIsCutOff.set(false);
        awaitTogether(a, b);
    }

    @Test
    void onlyNodesWithTheSharedSecretMeet() {
        Endpoint a = startWithSecret("a", 0, "a secret for this test only");
        Endpoint b = startWithSecret("b", 1, "a secret for this test only");
        Endpoint wrong = startWithSecret("c", 2, "another secret for this test");
        eventually().until(() -> !wrong.channel.problems().isEmpty());
        awaitTogether(wrong);
        wrong.close();
        Endpoint plain = start("d", 2);
        eventually().untilAsserted(() -> assertThat(plain.channel.problems()).anyMatch(text -> text.contains("TLS")));

        awaitTogether(a, b);
        assertThat(a.echo("b", new byte[300_000])).isEqualTo(new byte[300_000]);
    }

    @Test
    void nodesMeetWhenDiscoveryLearnsTheirAddresses() {
        List<PeerAddress> discovered = new CopyOnWriteArrayList<>();
        NodeConfig.Contacts contacts = new NodeConfig.Contacts(List.of(), List.of(), () -> discovered, null);
        PeerAddress own = address(ports.get(0));
        Endpoint a = start(new Endpoint("a", new NodeConfig.Network(own, own, contacts, null, 0, LinkFilter.OPEN)));
        Endpoint b = start(new Endpoint("b", network(ports.get(1), List.of())));

        discovered.add(new PeerAddress("localhost", ports.get(1)));
        awaitTogether(a, b);
        // Node c has only a as its seed, and node d has only b. One of a and b is the JGroups coordinator, so either c
        // or d must join through a seed that is not the coordinator.
        Endpoint c = start(new Endpoint("c", network(ports.get(2), List.of(ports.get(0)))));
        Endpoint d = start(new Endpoint("d", network(FreePorts.choose(), List.of(ports.get(1)))));
        awaitTogether(a, b, c, d);
        assertThat(c.echo("d", HELLO)).isEqualTo(HELLO);
    }

    @Test
    void aSecondNodeWithTheSameNameWaitsForTheFirstToLeave() {
        Endpoint a = start("a", 0);
        Endpoint first = start("b", 1);
        awaitTogether(a, first);
        // Start a second node named "b", which must come after the first "b" in the JGroups view. Joining the existing
        // view guarantees that order. If the second "b" formed its own view, the merge of the two views could reverse
        // the order.
        Endpoint second = start(new Endpoint("b", network(ports.get(2), ports)).joiningPatiently());

        eventually()
                .until(() -> !second.channel.problems().isEmpty()
                        && !a.channel.problems().isEmpty());
        assertThat(second.channel.members()).containsExactly("b");
        assertThat(a.top.view.getMembers()).containsExactlyInAnyOrder(a.top.getAddress(), first.top.getAddress());

        first.close();
        awaitTogether(a, second);
    }

    @Test
    void nodesOfDifferentClustersIgnoreEachOther() {
        Endpoint a = start("a", 0);
        Endpoint b = start("b", 1);
        a.channel.clusterId(1);
        awaitTogether(a, b);

        b.channel.clusterId(2);

        awaitTogether(a);
        awaitTogether(b);
        assertThat(b.channel.problems()).singleElement().asString().contains("node a belongs to another cluster");
    }

    @Test
    void addressesThatStaySilentAreAskedInTurnAndThenForgotten() {
        List<IpAddress> addresses = ports.stream()
                .map(port -> new IpAddress(InetAddress.getLoopbackAddress(), port))
                .toList();
        KnownAddresses known = new KnownAddresses();
        long later = KnownAddresses.RECENT_NANOS + 1;
        addresses.forEach(address -> known.heardFrom(address, 0));
        known.heardFrom(addresses.get(2), later);

        assertThat(known.nextToAsk(later)).containsExactly(addresses.get(2), addresses.get(0));
        assertThat(known.nextToAsk(later)).containsExactly(addresses.get(2), addresses.get(1));
        assertThat(known.nextToAsk(KnownAddresses.FORGET_NANOS + later + 1)).isEmpty();
    }

    @Test
    void aNodeWithPortZeroListensOnAFreePort() {
        Endpoint a = start("a", 0);
        Endpoint client = start(new Endpoint("client", network(0, ports)));

        awaitTogether(a, client);
        assertThat(a.channel.addressOf("client"))
                .isEqualTo(client.channel.addressOf("client"))
                .doesNotEndWith(":0");
    }

    @Test
    void onlyALargeRaftMessageGivesBothEndsSignsOfLife() {
        Endpoint a = start("a", 0);
        Endpoint b = start("b", 1);
        awaitTogether(a, b);
        a.top.down(new BytesMessage(b.top.getAddress(), new byte[100_000]));
        a.echo("b", new byte[3 << 20]);
        assertThat(List.of(a.top.signsOfLife, b.top.signsOfLife)).allMatch(Collection::isEmpty);

        a.top.down(new BytesMessage(b.top.getAddress(), new byte[8 << 20]));

        eventually().until(() -> b.top.messages.size() == 2);
        assertThat(b.top.signsOfLife).hasSizeBetween(30, 32).containsOnly(a.top.getAddress());
        assertThat(a.top.signsOfLife).containsOnly(b.top.getAddress());
    }

    @Test
    void aSilentClientDoesNotKeepPeersOut() throws Exception {
        Endpoint a = start("a", 0);
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), ports.get(0))) {
            awaitTogether(a, start("b", 1));
        }
    }

    @Test
    void aPortInUseIsReported() throws Exception {
        try (ServerSocket other = new ServerSocket(ports.get(0), 1, InetAddress.getLoopbackAddress())) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> start("a", 0))
                    .withMessageContaining("cannot listen on 127.0.0.1:" + ports.get(0) + ": the port is in use");
        }
        assertThat(endpoints.get(0).echo("a", HELLO)).isEqualTo(RpcFailure.NOT_SENT);
    }
}
