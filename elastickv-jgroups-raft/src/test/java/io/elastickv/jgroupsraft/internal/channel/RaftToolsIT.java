package io.elastickv.jgroupsraft.internal.channel;

import static io.elastickv.jgroupsraft.internal.channel.Endpoint.PATIENCE;
import static io.elastickv.jgroupsraft.internal.channel.Endpoint.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.crypto.spec.SecretKeySpec;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.SYM_ENCRYPT;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.raft.CLIENT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.client.ClientStub;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.tests.Probe;
import org.jgroups.util.Util;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs real nodes on each kind of stack, and manages them with the tools of JGroups and jgroups-raft. */
class RaftToolsIT {
    private static final MBeanServer JMX = ManagementFactory.getPlatformMBeanServer();
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final String CLUSTER = "tools";
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes OTHER_KEY = Bytes.utf8("other key");
    private static final Bytes LARGE = Bytes.utf8("x".repeat(1 << 20));

    private final List<Integer> ports = FreePorts.choose(3);
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    private static JGroupsRaft engine(String... members) {
        return JGroupsRaft.members(members).clusterName(CLUSTER);
    }

    private Elastickv builder(String name, JGroupsRaft engine) {
        return Elastickv.builder()
                .name(name)
                .dataDirectory(directory.resolve(name))
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                .replication(engine);
    }

    private Elastickv onDefaultStack(String name, String... members) {
        return builder(name, engine(members))
                .port(ports.get(NAMES.indexOf(name)))
                .seeds(ports.stream().map(port -> "127.0.0.1:" + port).toList());
    }

    private ElastickvNode start(Elastickv builder) {
        ElastickvNode node = builder.start();
        open.push(node);
        return node;
    }

    private static ObjectName raft(String node) throws JMException {
        return new ObjectName("jgroups:type=protocol,cluster=\"tools\",node=" + node + ",protocol=RAFT");
    }

    private static void invoke(String node, String operation, String argument) throws JMException {
        JMX.invoke(raft(node), operation, new Object[] {argument}, new String[] {String.class.getName()});
    }

    private static void awaitMembers(String node, String... expected) {
        eventually()
                .untilAsserted(() -> assertThat(JMX.getAttribute(raft(node), "members"))
                        .asInstanceOf(InstanceOfAssertFactories.LIST)
                        .containsExactlyInAnyOrder((Object[]) expected));
    }

    /** Sends a request with JGroups' probe tool over TCP on the loopback interface, and returns the answer. */
    private static String probe(int port, String request) throws Exception {
        CompletableFuture<String> answer = new CompletableFuture<>();
        Probe probe = new Probe().setDefaultResponseHandler(bytes -> answer.complete(new String(bytes.bytes(), UTF_8)));
        // Run the probe tool as a task that can be interrupted. Unless it is interrupted, the tool waits for its whole
        // timeout even after it has received the answer.
        FutureTask<Void> run = new FutureTask<>(() -> {
            probe.start(
                    List.of(LOOPBACK), LOOPBACK, port, 0, PATIENCE.toMillis(), request, null, false, null, false, true);
            return null;
        });
        new Thread(run, "probe").start();
        try {
            return answer.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } finally {
            run.cancel(true);
        }
    }

    @Test
    void jmxAndProbeManageNodesOnTheDefaultStack() throws Exception {
        int probePort = FreePorts.choose();
        ElastickvNode a = start(onDefaultStack("a", "a").probePort(probePort));
        a.awaitReady(PATIENCE);
        start(onDefaultStack("b", "a")).awaitReady(PATIENCE);
        ObjectName all = new ObjectName("jgroups:cluster=\"tools\",*");

        assertThat(JMX.getAttribute(raft("a"), "role")).isEqualTo("Leader");
        assertThat(JMX.getAttribute(raft("b"), "role")).isEqualTo("Learner");
        assertThat(JMX.queryNames(all, null))
                .extracting(name -> name.getKeyProperty("protocol"))
                .contains(null, "TCP", "GMS", "STORE_LINKS", "ELECTION", "REDIRECT");
        for (ObjectName name : JMX.queryNames(all, null)) {
            String[] attributes = Arrays.stream(JMX.getMBeanInfo(name).getAttributes())
                    .map(MBeanAttributeInfo::getName)
                    .toArray(String[]::new);
            // A remote JMX client receives the values in serialized form.
            new ObjectOutputStream(OutputStream.nullOutputStream()).writeObject(JMX.getAttributes(name, attributes));
        }

        assertThatThrownBy(() -> invoke("b", "removeServer", "a"))
                .isInstanceOf(MBeanException.class)
                .hasMessageContaining("it is the last member");
        invoke("b", "addServer", "b");
        awaitMembers("b", "a", "b");
        invoke("a", "removeServer", "b");
        awaitMembers("a", "a");

        assertThat(probe(probePort, "jmx=RAFT.role op=RAFT.addServer[b]")).contains("role=Leader");
        awaitMembers("b", "a", "b");

        stop();
        assertThat(JMX.queryNames(all, null)).isEmpty();
        new ServerSocket(probePort, 1, LOOPBACK).close();
    }

    @Test
    void aProbePortInUseFailsTheStartAndReleasesTheNodesPort() throws Exception {
        try (ServerSocket other = new ServerSocket(FreePorts.choose(), 1, LOOPBACK)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> start(onDefaultStack("a", "a").probePort(other.getLocalPort())))
                    .withMessageContaining("probePort");
        }
        start(onDefaultStack("a", "a")).awaitReady(PATIENCE);
    }

    @Test
    void theClientProtocolOfAnXmlStackChangesMembersButCannotReadOrWrite() throws Exception {
        int clientPort = FreePorts.choose();
        String stock = "<raft.ELECTION/><raft.RAFT members=\"x,y,z\"/><raft.REDIRECT/>"
                + "<raft.CLIENT bind_addr=\"127.0.0.1\" port=\"" + clientPort + "\"/>";
        Path plain = Files.writeString(directory.resolve("a.xml"), Stacks.xml(ports.get(0), ports, ""));
        Path withClient = Files.writeString(directory.resolve("b.xml"), Stacks.xml(ports.get(1), ports, stock));
        start(builder("a", engine("a").stack(plain.toString()))).awaitReady(PATIENCE);
        start(builder("b", engine("a").stack(withClient.toString()))).awaitReady(PATIENCE);

        // The stock protocol would add the member "b" after this read.
        assertThat(client(clientPort, CLIENT.RequestType.get_req, "b"))
                .isInstanceOf(UnsupportedOperationException.class);
        assertThat(client(clientPort, CLIENT.RequestType.set_req, "b"))
                .isInstanceOf(UnsupportedOperationException.class);
        awaitMembers("a", "a");
        assertThat(client(clientPort, CLIENT.RequestType.add_server, "b")).isNull();
        awaitMembers("a", "a", "b");
        assertThat(client(clientPort, CLIENT.RequestType.remove_server, "b")).isNull();
        awaitMembers("a", "a");
    }

    /** Sends a request with jgroups-raft's client, and returns the exception of the response, or null. */
    private static Object client(int port, CLIENT.RequestType type, String argument) throws Exception {
        byte[] bytes = argument.getBytes(UTF_8);
        try (ClientStub stub = new ClientStub(LOOPBACK, port).start()) {
            byte[] response = stub.setAsync(type, bytes, 0, bytes.length).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            return response == null ? null : Util.objectFromByteBuffer(response);
        }
    }

    @Test
    void aStoreRunsOnEncryptedChannelsThatTheApplicationHasConnected() throws Exception {
        Queue<Object> received = new ConcurrentLinkedQueue<>();
        List<JChannel> channels = new ArrayList<>();
        List<ElastickvNode> nodes = new ArrayList<>();
        for (int port : ports) {
            channels.add(connectEncrypted(port, received));
        }
        for (int i = 0; i < 3; i++) {
            nodes.add(start(builder(NAMES.get(i), engine("a", "b", "c").channel(channels.get(i)))));
        }
        nodes.forEach(node -> node.awaitReady(PATIENCE));
        nodes.get(0).store().put(KEY, LARGE);

        // The leader's node stops, but its channel stays in the JGroups view.
        int leader = leaderSeenBy(nodes.get(0));
        ElastickvNode survivor = nodes.get((leader + 1) % 3);
        nodes.get(leader).close();
        survivor.store().put(OTHER_KEY, KEY);
        ElastickvNode restarted =
                start(builder(NAMES.get(leader), engine("a", "b", "c").channel(channels.get(leader))));
        restarted.awaitReady(PATIENCE);
        assertThat(restarted.store().get(OTHER_KEY).map(VersionedValue::value)).contains(KEY);

        int follower = (leaderSeenBy(survivor) + 1) % 3;
        ForkChannel fork = new ForkChannel(channels.get(follower), CLUSTER, "tools");
        RaftHandle handle = new RaftHandle(fork, null);
        assertThat(handle.raftId()).isEqualTo(NAMES.get(follower));
        eventually().until(() -> handle.leader() != null);
        assertThat(handle.removeServer(NAMES.get(follower))).succeedsWithin(PATIENCE);
        assertThat(handle.setAsync(new byte[1], 0, 1))
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class);
        eventually().until(() -> handle.raft().members().size() == 2);
        assertThat(survivor.store().get(KEY).map(VersionedValue::value)).contains(LARGE);

        channels.get(0).send(null, "hello");
        eventually().until(() -> received.size() >= 3);
        assertThat(received).containsExactly("hello", "hello", "hello");

        // A forwarded change fails if the leader falls silent, although REDIRECT never gets an answer.
        DISCARD silence = new DISCARD().discardAll(true);
        channels.get(leaderSeenBy(survivor))
                .getProtocolStack()
                .insertProtocol(silence, ProtocolStack.Position.ABOVE, TP.class);
        assertThat(handle.addServer(NAMES.get(follower)))
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining("leader");
        silence.discardAll(false);
    }

    private static int leaderSeenBy(ElastickvNode node) {
        return NAMES.indexOf(eventually()
                .until(() -> node.cluster().shardOfSlot(0).leader(), Optional::isPresent)
                .orElseThrow());
    }

    private JChannel connectEncrypted(int port, Queue<Object> received) throws Exception {
        JChannel channel = Stacks.channel(port, ports, "<FRAG2/><FORK/>");
        open.push(channel);
        SYM_ENCRYPT encryption = new SYM_ENCRYPT().setSecretKey(new SecretKeySpec(new byte[16], "AES"));
        channel.getProtocolStack().insertProtocol(encryption, ProtocolStack.Position.BELOW, NAKACK2.class);
        encryption.init();
        channel.setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                received.add(message.getPayload());
            }
        });
        return channel.connect("application");
    }
}
