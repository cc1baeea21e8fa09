package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connects the tool to clusters that have their own name, JGroups stack or channel. */
@Timeout(120)
class OwnStackIT {

    private static final String GET = " --timeout 60s get key";

    @TempDir
    private Path directory;

    private int port;

    @BeforeEach
    void choosePort() throws IOException {
        port = FreePorts.choose(1).get(0);
    }

    private ElastickvNode start(JGroupsRaft engine) {
        ElastickvNode node = Elastickv.builder()
                .name("a")
                .port(port)
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("a"))
                .replication(engine)
                .start();
        node.awaitReady(Duration.ofSeconds(60));
        node.store().put(Bytes.utf8("key"), Bytes.utf8("value"));
        return node;
    }

    private Path stack(String name, int initialPort, String top) throws IOException {
        return Files.writeString(directory.resolve(name), """
                <config xmlns="urn:org:jgroups">
                  <!-- The member occupies the only port that this file allows. -->
                  <TCP bind_addr="${unset.address:127.0.0.1}" bind_port="%d" port_range="0" diag.enabled="false"/>
                  <TCPPING initial_hosts="127.0.0.1[%d]" port_range="0"/>
                  <MERGE3 min_interval="500" max_interval="1000"/>
                  <pbcast.NAKACK2 use_mcast_xmit="false"/>
                  <UNICAST3/>
                  <pbcast.STABLE/>
                  <pbcast.GMS join_timeout="300"/>
                  <FRAG2/>
                  %s
                </config>
                """.formatted(port, initialPort, top));
    }

    private static String run(int expectedCode, String line) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        assertThat(Client.run("tool", line.split(" "), out, out))
                .as(() -> output.toString(UTF_8))
                .isEqualTo(expectedCode);
        return output.toString(UTF_8).strip();
    }

    @Test
    void theToolReachesAClusterWithItsOwnNameAndOtherwiseNamesTheOption() {
        try (ElastickvNode node = start(JGroupsRaft.members("a").clusterName("orders"))) {
            String seeds = "--seeds 127.0.0.1:" + port;
            assertThat(run(ExitCode.OK, seeds + " --cluster-name orders" + GET)).isEqualTo("value");
            assertThat(run(ExitCode.NOT_APPLIED, "get key --timeout 100ms --engine jgroups-raft " + seeds))
                    .contains("add --cluster-name", "add --stack");
            assertThat(run(ExitCode.NOT_APPLIED, "status --timeout 100ms " + seeds))
                    .contains("add --engine jgroups-raft");
        }
    }

    @Test
    void theToolUsesTheFileOfAMemberOnTheSameMachine() throws IOException {
        Path file = stack("store.xml", port, "<raft.ELECTION/><raft.RAFT members=\"a\" raft_id=\"a\"/>");
        try (ElastickvNode node = start(JGroupsRaft.members("a").stack(file.toString()))) {
            assertThat(run(ExitCode.OK, "--stack " + file + GET)).isEqualTo("value");
        }
    }

    @Test
    void theToolJoinsTheApplicationsChannelWithoutDisturbingItsReceiver() throws Exception {
        String fork = "<FORK process_state_events=\"false\"/>";
        List<Message> received = new CopyOnWriteArrayList<>();
        Receiver receiver = new Receiver() {
            @Override
            public void receive(Message message) {
                received.add(message);
            }
        };
        try (JChannel channel = new JChannel(stack("app.xml", port, fork).toString())
                        .setReceiver(receiver)
                        .connect("shop");
                ElastickvNode node =
                        start(JGroupsRaft.members("a").clusterName("orders").channel(channel))) {
            String options = "--cluster-name orders --seeds 127.0.0.1:" + port + " --stack ";
            int unused = FreePorts.choose(1).get(0);
            assertThat(run(ExitCode.USAGE, options + stack("tool.xml", unused, fork) + GET))
                    .contains("add --channel");
            for (String top : List.of(fork, "")) {
                assertThat(run(ExitCode.OK, options + stack("tool.xml", unused, top) + " --channel shop" + GET))
                        .isEqualTo("value");
            }
            assertThat(received).isEmpty();
        }
    }

    @Test
    void optionsThatCannotWorkAreRefused() throws IOException {
        Path unknown = stack("unknown.xml", port, "<NO_SUCH/>");
        assertThat(run(ExitCode.USAGE, "--channel shop" + GET)).contains("--channel needs --stack");
        assertThat(run(ExitCode.USAGE, "--engine built-in --cluster-name a" + GET))
                .contains("remove --engine");
        assertThat(run(ExitCode.USAGE, "--stack missing.xml" + GET)).contains("missing.xml: the file does not exist");
        assertThat(run(ExitCode.USAGE, "--stack " + unknown + GET)).contains(unknown.toString(), "NO_SUCH");
        assertThat(run(ExitCode.USAGE, "--secret 0123456789abcdef --stack " + unknown + GET))
                .contains("remove --secret");
    }
}
