package io.elastickv.embedded.it.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.management.Attribute;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jgroups.tests.Probe;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RaftDiagnosticsIT {

    private static final MBeanServer SERVER = ManagementFactory.getPlatformMBeanServer();
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private Elastickv builder() {
        return Elastickv.builder()
                .name("shown")
                .address("127.0.0.1", FreePorts.choose())
                .shards(2)
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory);
    }

    private static Set<ObjectName> beans(String group) throws JMException {
        return SERVER.queryNames(new ObjectName("io.elastickv:protocol=RAFT,node=shown,group=" + group + ",*"), null);
    }

    @Test
    void jmxShowsEachReplicaForAsLongAsItIsThere() throws Exception {
        try (ElastickvNode node = builder().start()) {
            node.awaitReady(PATIENCE);
            assertThat(beans("*"))
                    .extracting(name -> name.getKeyProperty("group"))
                    .containsExactlyInAnyOrder("catalog", "shard-0", "shard-1");
            Bytes key = Bytes.utf8("key");
            long version = node.store().put(key, key);
            ObjectName name = beans("shard-" + node.cluster().explain(key).shard())
                    .iterator()
                    .next();
            await().untilAsserted(() ->
                    assertThat((Long) SERVER.getAttribute(name, "commit_index")).isGreaterThanOrEqualTo(version));
            assertThat((Long) SERVER.getAttribute(name, "last_appended")).isGreaterThanOrEqualTo(version);
            String[] others = {"raft_id", "role", "leader", "current_term", "members", "majority"};
            assertThat(SERVER.getAttributes(name, others).asList())
                    .extracting(Attribute::getValue)
                    .containsExactly("shown", "Leader", "shown", 1L, "[shown]", 1);

            assertThatThrownBy(() -> SERVER.setAttribute(name, new Attribute("members", "x")))
                    .isInstanceOf(JMException.class);
            assertThatThrownBy(() -> SERVER.invoke(name, "snapshot", null, null))
                    .isInstanceOf(JMException.class);

            node.admin().mergeShards(0, PATIENCE);
            await().untilAsserted(() -> assertThat(beans("shard-1")).isEmpty());
        }
        assertThat(beans("*")).isEmpty();
    }

    @Test
    void probeIsAnsweredThoughAnotherClientIsSilent() throws Exception {
        int port = FreePorts.choose();
        try (ElastickvNode node = builder().probePort(port).start();
                Socket silent = new Socket(InetAddress.getLoopbackAddress(), port)) {
            node.awaitReady(PATIENCE);
            List<String> answers = new CopyOnWriteArrayList<>();
            InetAddress loopback = InetAddress.getLoopbackAddress();
            Probe probe = new Probe();
            probe.setDefaultResponseHandler(answer -> answers.add(new String(answer.bytes(), UTF_8)));
            probe.start(
                    List.of(loopback), loopback, port, 0, 5_000, "jmx=RAFT.role,lead", null, false, null, false, true);
            assertThat(String.join("", answers)).contains("RAFT.shard-1=[role = Leader, leader = shown]");
        }
    }

    @Test
    void aProbePortInUseIsNamed() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(builder().probePort(taken.getLocalPort())::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("probePort = " + taken.getLocalPort());
        }
        builder().start().close();
    }
}
