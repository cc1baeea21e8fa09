package io.elastickv.jgroupsraft.internal.channel;

import static io.elastickv.jgroupsraft.internal.channel.Endpoint.PATIENCE;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.awaitTogether;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.ASYM_ENCRYPT;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.SYM_ENCRYPT;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.DefaultSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the stacks that the application supplies, as a channel or as XML. */
class ApplicationStackTest {
    private static final byte[] HELLO = {1, 2, 3};

    private final List<Integer> ports = FreePorts.choose(3);
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final Queue<Message> receivedByApplication = new ConcurrentLinkedQueue<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private JChannel channel(int index, String top) throws Exception {
        JChannel channel = Stacks.channel(ports.get(index), ports, top).setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                receivedByApplication.add(message);
            }
        });
        open.push(channel);
        return channel;
    }

    private static String forkOfTheManual() throws IOException {
        Matcher fork = Pattern.compile("<FORK[^>]*/>")
                .matcher(Files.readString(Path.of("../docs/operations/jgroups-raft.md")));
        assertThat(fork.find()).isTrue();
        return fork.group();
    }

    private Endpoint start(String name, JChannel channel) {
        return start(name, new StackSource.Channel(channel));
    }

    private Endpoint start(String name, StackSource source) {
        Endpoint endpoint = new Endpoint(name, source);
        open.push(endpoint);
        return endpoint.connect();
    }

    private StackSource file(String xml) throws Exception {
        return new StackSource.Xml(
                Files.writeString(directory.resolve("stack.xml"), xml).toString());
    }

    @Test
    void theManualsForkKeepsTheApplicationsStateTransferIntactWhileItIsRolledOut() throws Exception {
        AtomicReference<byte[]> received = new AtomicReference<>();
        Receiver application = new Receiver() {
            @Override
            public void getState(OutputStream out) throws IOException {
                out.write(HELLO);
            }

            @Override
            public void setState(InputStream in) throws IOException {
                received.set(in.readAllBytes());
            }
        };
        JChannel old = channel(0, "<pbcast.STATE/>").setReceiver(application).connect("application");
        JChannel updated = channel(1, "<pbcast.STATE/>" + forkOfTheManual())
                .setReceiver(application)
                .connect("application");
        start("b", updated);

        updated.getState(old.getAddress(), 30_000);
        assertThat(received.getAndSet(null)).isEqualTo(HELLO);
        old.getState(updated.getAddress(), 30_000);
        assertThat(received.get()).isEqualTo(HELLO);
    }

    @Test
    void nodesComeAndGoOnAChannelThatTheApplicationKeepsUsing() throws Exception {
        JChannel withoutStore = channel(0, "<FORK/>").connect("application");
        JChannel first = channel(1, "<FORK/>").connect("application");
        JChannel second = channel(2, "<FORK/>").connect("application");
        // After a slow discovery, the channels start in separate views and merge later.
        eventually()
                .until(() -> Stream.of(withoutStore, first, second)
                        .allMatch(each -> each.getView().size() == 3));
        Endpoint a = start("a", first);
        Endpoint b = start("b", second);
        awaitTogether(a, b);
        assertThat(a.echo("b", new byte[3 << 20])).isEqualTo(new byte[3 << 20]);
        assertThatIllegalStateException().isThrownBy(() -> start("c", second)).withMessageContaining("already has");

        CompletableFuture<Object> pending = a.callWithoutTimeout("b", Endpoint.SILENT, HELLO);
        b.close();
        awaitTogether(a);
        assertThat(pending).succeedsWithin(PATIENCE).isEqualTo(RpcFailure.NO_ANSWER);
        Endpoint restarted = start("b", new ForkChannel(second, "of-the-application", "any"));
        awaitTogether(a, restarted);
        assertThat(a.echo("b", HELLO)).isEqualTo(HELLO);
        assertThat(restarted.top.getAddress()).isNotEqualTo(b.top.getAddress());

        second.send(null, HELLO);
        eventually().until(() -> receivedByApplication.size() >= 3);
        assertThat(receivedByApplication).extracting(Message::getLength).containsExactly(3, 3, 3);
        assertThat(withoutStore.getView().size()).isEqualTo(3);
    }

    @Test
    void anUnconnectedChannelIsConnectedAndRemainsTheApplications() throws Exception {
        JChannel second = channel(1, "");
        Endpoint a = start("a", channel(0, ""));
        Endpoint b = start("b", second);
        awaitTogether(a, b);

        second.disconnect();
        awaitTogether(a);
        awaitTogether(b);
        assertThat(b.channel.problems()).containsExactly("the application's JGroups channel is not connected");
        second.connect("test");
        awaitTogether(a, b);
        assertThat(b.echo("a", HELLO)).isEqualTo(HELLO);
        assertThat(a.echo("b", HELLO)).isEqualTo(HELLO);

        b.close();
        assertThat(second.isConnected()).isTrue();
        assertThat(receivedByApplication).isEmpty();
    }

    @Test
    void aChannelThatCannotWorkIsRefused() throws Exception {
        JChannel withoutFork = channel(0, "").connect("application");
        JChannel withRaft = channel(1, "<raft.ELECTION/><raft.RAFT members=\"a\" raft_id=\"a\"/>");
        JChannel encryptedAboveFork = channel(2, "<FORK/>");
        encryptedAboveFork.getProtocolStack().addProtocol(new SYM_ENCRYPT());

        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", withoutFork))
                .withMessageContaining(forkOfTheManual());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", withRaft))
                .withMessageContaining("Remove");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", encryptedAboveFork))
                .withMessageContaining("not be encrypted");
        withoutFork.close();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", withoutFork))
                .withMessageContaining("closed");
    }

    @Test
    void theStockRaftProtocolsOfAnXmlFileAreLeftOut() throws Exception {
        String stock =
                "<raft.NO_DUPES/><raft.ELECTION/><raft.RAFT members=\"x\" raft_id=\"${unset}\"/><raft.REDIRECT/>";
        Endpoint a = start("a", file(Stacks.xml(ports.get(0), ports, stock)));
        Endpoint b = start("b", file(Stacks.xml(ports.get(1), ports, "")));

        awaitTogether(a, b);
        assertThat(a.echo("b", HELLO)).isEqualTo(HELLO);
        assertThat(a.channel.jgroups().getProtocolStack().getProtocols())
                .extracting(Protocol::getName)
                .startsWith("Recorder", "STORE_LINKS", "UFC", "GMS");
    }

    @Test
    void diagnosticsAreOffUnlessTheXmlConfiguresThem() throws Exception {
        String xml = Stacks.xml(ports.get(0), ports, "").replace("diag.enabled=\"false\"", "");

        // The channel is not connected, so this test opens no multicast socket even if it fails.
        try (JChannel channel = new XmlStack("a", "test", ((StackSource.Xml) file(xml)).location()).createChannel()) {
            assertThat(channel.getProtocolStack()
                            .getTransport()
                            .getDiagnosticsHandler()
                            .isEnabled())
                    .isFalse();
        }
    }

    @Test
    void anXmlStackNeitherDelaysSmallMessagesNorBlocksOnOneMember() throws Exception {
        String xml = Stacks.xml(ports.get(0), ports, "").replace("tcp_nodelay=\"true\"", "");

        try (JChannel channel = new XmlStack("a", "test", ((StackSource.Xml) file(xml)).location()).createChannel()) {
            assertThat(TransportWarnings.of(channel.getProtocolStack().getTransport()))
                    .isEmpty();
        }
    }

    @Test
    void harmfulDefaultsOfTheTransportAreReported() throws Exception {
        // The channel is never connected, so its diagnostics open no socket.
        TCP transport = (TCP) channel(0, "").getProtocolStack().getTransport();
        transport.tcpNodelay(false).getDiagnosticsHandler().setEnabled(true);
        assertThat(TransportWarnings.of(transport))
                .satisfiesExactly(
                        warning -> assertThat(warning).contains("diag.passcode"),
                        warning -> assertThat(warning).contains("tcp_nodelay"),
                        warning -> assertThat(warning).contains("use_single_sender_thread"));

        transport
                .nonBlockingSends(true)
                .tcpNodelay(true)
                .getDiagnosticsHandler()
                .setPasscode("secret");
        assertThat(TransportWarnings.of(transport)).isEmpty();
    }

    @Test
    void aStackBeyondLoopbackWithoutAuthenticationIsReported() throws Exception {
        TCP transport = new TCP(); // The transport never starts, so it binds no socket.
        transport.setBindAddr(InetAddress.getLoopbackAddress());
        assertThat(TransportWarnings.openPort(transport)).isEmpty();

        transport.setBindAddr(InetAddress.getByAddress(new byte[4]));
        assertThat(TransportWarnings.openPort(transport).orElseThrow()).contains("0.0.0.0 without authentication");
        transport.setUpProtocol(new SYM_ENCRYPT());
        assertThat(TransportWarnings.openPort(transport)).isEmpty();
        transport.setUpProtocol(new ASYM_ENCRYPT());
        assertThat(TransportWarnings.openPort(transport)).isPresent();
        transport.setSocketFactory(new DefaultSocketFactory(SSLContext.getDefault()));
        assertThat(TransportWarnings.openPort(transport)).isEmpty();
    }

    @Test
    void theApplicationMayInsertForkInCode() throws Exception {
        JChannel channel = channel(0, "");
        channel.getProtocolStack().insertProtocolAtTop(new FORK());
        channel.connect("application");

        Endpoint.awaitTogether(
                start("a", channel), start("b", channel(1, "<FORK/>").connect("application")));
    }

    @Test
    void aChannelWithForkBelowTheMembershipProtocolIsRefused() throws Exception {
        JChannel channel = channel(0, "");
        channel.getProtocolStack().insertProtocol(new FORK(), ProtocolStack.Position.BELOW, GMS.class);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", channel))
                .withMessageContaining("GMS above FORK");
    }

    @Test
    void anXmlFileThatCannotWorkIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", new StackSource.Xml("missing.xml")))
                .withMessageContaining("\"missing.xml\" cannot be used: there is no such file");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", file("<config/>")))
                .withMessageContaining("cannot be used");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", file(Stacks.xml(ports.get(0), ports, "<NO_SUCH_PROTOCOL/>"))))
                .withMessageContaining("NO_SUCH_PROTOCOL");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("a", file(Stacks.xml(ports.get(0), ports, "<FRAG2 typo=\"1\"/>"))))
                .withMessageContaining("typo");
    }

    @Test
    void tlsIsRefusedBecauseTheApplicationsStackWouldIgnoreIt() throws Exception {
        NodeConfig.Network network =
                Endpoint.network(1, ports, new TlsPolicy(() -> null, null, false), LinkFilter.OPEN);

        for (StackSource source : List.of(new StackSource.Xml("any.xml"), new StackSource.Channel(channel(0, "")))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new Endpoint("a", network, 1_000, source))
                    .withMessageContaining("apply only to the default stack");
        }
    }
}
