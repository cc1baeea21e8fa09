package io.elastickv.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.elastickv.embedded.Durability;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

class DemoOptionsTest {

    private static List<NodeSettings> nodes(String... arguments) {
        return options(arguments).nodes();
    }

    private static DemoOptions options(String... arguments) {
        DemoMain demo = new DemoMain();
        DemoMain.commandLine(demo).parseArgs(arguments);
        return demo.options();
    }

    @Test
    void threeNodesByDefault() {
        List<String> members = List.of("127.0.0.1:7801", "127.0.0.1:7802", "127.0.0.1:7803");
        assertThat(nodes())
                .containsExactly(
                        new NodeSettings("n1", "127.0.0.1", 7801, members, List.of(), "127.0.0.1", 63791, null),
                        new NodeSettings("n2", "127.0.0.1", 7802, members, List.of(), "127.0.0.1", 63792, null),
                        new NodeSettings("n3", "127.0.0.1", 7803, members, List.of(), "127.0.0.1", 63793, null));
    }

    @Test
    void aPasswordThatTheLocaleHasDamagedIsRefused() {
        assertThatThrownBy(() -> options("--password", "Gr\ufffd\ufffde"))
                .hasMessageContainingAll("--password", "LC_ALL")
                .hasMessageNotContaining("Gr");
    }

    @Test
    void threeNodesShareADirectoryAndTakePortsInARow() {
        assertThat(nodes("--port", "9000", "--redis-port", "0", "--data", "d"))
                .extracting(NodeSettings::port, NodeSettings::redisPort, NodeSettings::data)
                .containsExactly(
                        tuple(9000, 0, Path.of("d", "n1")),
                        tuple(9001, 0, Path.of("d", "n2")),
                        tuple(9002, 0, Path.of("d", "n3")));
    }

    @Test
    void oneNodeTakesWhatItIsGiven() {
        assertThat(nodes(
                        "--node=a",
                        "--host=h1",
                        "--port=1",
                        "--seeds=h1:1,h2:2",
                        "--redis-host=::1",
                        "--redis-port=6",
                        "--data=d"))
                .containsExactly(
                        new NodeSettings("a", "h1", 1, List.of("h1:1", "h2:2"), List.of(), "::1", 6, Path.of("d")));
    }

    @Test
    void oneNodeWithoutSeedsIsAClusterOfItsOwn() {
        assertThat(nodes("--node", "a"))
                .containsExactly(
                        new NodeSettings("a", "127.0.0.1", 7801, List.of(), List.of(), "127.0.0.1", 63791, null));
    }

    @Test
    void aNodeThatIsNoInitialMemberJoins() {
        assertThat(nodes("--node", "d", "--join", "h1:1,h2:2"))
                .extracting(NodeSettings::seeds, NodeSettings::join)
                .containsExactly(tuple(List.of(), List.of("h1:1", "h2:2")));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "--seeds a:1|--seeds needs --node",
                "--join a:1|--join needs --node",
                "--node a --seeds a:1 --join b:1|--seeds and --join",
                "--port 65534|--port 65534: must be within 1-65533",
                "--port 0|--port 0: must be within 1-65533",
                "--node a --port 70000|--port 70000: must be within 1-65535",
                "--redis-port -1|--redis-port -1: must be within 0-65533",
                "--port 100 --redis-port 102|--port 100 and --redis-port 102",
                "--node a --port 7 --redis-port 7|--port 7 and --redis-port 7: they must differ",
                "--port x|'x' is not an int",
                "--durability none|'none' is not fsync or memory",
                "--storage tape|'tape' is not off-heap or heap",
                "--frob|Unknown option: '--frob'",
            })
    void whatCannotBeIsNamed(String arguments, String message) {
        assertThatThrownBy(() -> nodes(arguments.split(" ")))
                .isInstanceOf(ParameterException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({"off-heap,memory,OFF_HEAP,MEMORY", "HEAP,Fsync,HEAP,FSYNC", "disk,fsync,DISK,FSYNC"})
    void choicesAreWrittenAsPeopleDo(
            String storage, String durability, StorageEngine expectedStorage, Durability expectedDurability) {
        assertThat(options("--storage", storage, "--durability", durability).builder(7801))
                .extracting("storage", "durability")
                .containsExactly(expectedStorage, expectedDurability);
    }

    @Test
    void noPasswordUnlessGiven() {
        // The option's default value comes from an environment variable. The build does not set that variable.
        assertThat(options().password()).isEqualTo(System.getenv("ELASTICKV_PASSWORD"));
        assertThat(options("--password", "secret").password()).isEqualTo("secret");
    }

    @Test
    void addressesOfIpv6AreBracketed() {
        assertThat(DemoOptions.address("::1", 5)).isEqualTo("[::1]:5");
        assertThat(DemoOptions.address("host", 5)).isEqualTo("host:5");
    }

    @Test
    void aJGroupsRaftNodeWithPeersNeedsTheNamesOfTheMembers() {
        assertThatThrownBy(() -> nodes("--engine=jgroups-raft", "--node=a", "--join=h:1"))
                .hasMessageContaining("needs --members");
        assertThatThrownBy(() -> nodes("--members=a,b", "--node=a"))
                .hasMessageContaining("--members needs --engine jgroups-raft");
        assertThat(nodes("--engine=jgroups-raft", "--node=a", "--join=h:1", "--members=b"))
                .hasSize(1);
    }
}
