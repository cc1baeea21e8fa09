package io.elastickv.embedded.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the encodings of {@link Hello} and {@link NodeStatus}. */
class NodeMessagesTest {

    private static final ClusterLayout LAYOUT = new ClusterLayout(List.of(new Member("n1", "h", 7801, "0123")), 8, 3);

    /** The size of the fields that release 0.0.1 does not send: the node's supported version and its clock. */
    private static final int SAID_LATER = Short.BYTES + Long.BYTES;

    private static Hello hello(ClusterLayout layout) {
        return new Hello("n1", "ab", false, new PeerAddress("h", 7801), 8, 3, List.of("h:1", "h:2"), layout);
    }

    private static NodeStatus status() {
        return status(false, "", null);
    }

    private static NodeStatus status(boolean full, String machine, @Nullable Pace pace) {
        return new NodeStatus(
                "h:1",
                "ab",
                true,
                "z",
                9,
                new TreeMap<>(Map.of("a", "b")),
                List.of(new DirectoryReplacement("n2", 7, "cd")),
                new TreeMap<>(Map.of(
                        1,
                        new NodeStatus.Shard(5, true, null),
                        70_000,
                        new NodeStatus.Shard(-1, false, new Configuration(3, List.of("n@a"), List.of())))),
                ClusterVersion.SECOND,
                9,
                full,
                machine,
                pace);
    }

    @Test
    void theBytesOfAHelloStay() {
        assertThat(HexFormat.of().formatHex(hello(null).encode()))
                .isEqualTo("01" + "00026e31" + "00026162" + "00" + "0006683a37383031" + "00000008" + "00000003" + "0002"
                        + "0003683a31" + "0003683a32" + "0000");
    }

    @Test
    void theBytesOfAStatusStay() {
        assertThat(HexFormat.of().formatHex(status().encode()))
                .isEqualTo("03" + "0003683a31" + "00026162" + "01" + "00017a" + "0000000000000009"
                        + "0001" + "000161" + "000162"
                        + "0001" + "00026e32" + "0000000000000007" + "00026364"
                        + "0002" + "00000001" + "0000000000000005" + "01" + "0000"
                        + "00011170" + "ffffffffffffffff" + "00" + "0012"
                        + "01" + "0000000000000003" + "0001" + "00036e4061" + "0000" + "0002" + "0000000000000009");
    }

    @ParameterizedTest
    @CsvSource({"true, '', 01", "false, m1, 0000026d31", "true, m1, 0100026d31"})
    void theMachineFollowsTheFieldsOfEarlierReleases(boolean full, String machine, String suffix) {
        byte[] bytes = status(full, machine, null).encode();

        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(HexFormat.of().formatHex(status().encode()) + suffix);
        assertThat(NodeStatus.decode(ByteBuffer.wrap(bytes))).isEqualTo(status(full, machine, null));
    }

    @Test
    void whatIsWrittenIsRead() {
        assertThat(Hello.decode(ByteBuffer.wrap(hello(null).encode()))).isEqualTo(hello(null));
        Hello formed = Hello.decode(ByteBuffer.wrap(hello(LAYOUT).encode()));
        assertThat(formed.layout().toText()).isEqualTo(LAYOUT.toText());
        assertThat(NodeStatus.decode(ByteBuffer.wrap(status().encode()))).isEqualTo(status());
        NodeStatus nothing = new NodeStatus(
                "h:1", "", false, "", 0, Map.of(), List.of(), Map.of(), ClusterVersion.CURRENT, 9, false, "", null);
        assertThat(NodeStatus.decode(ByteBuffer.wrap(nothing.encode()))).isEqualTo(nothing);
    }

    @Test
    void thePaceFollowsTheMachine() {
        NodeStatus status = status(false, "", new Pace(1, 2, Pace.UNKNOWN, 80, 3, true));
        assertThat(HexFormat.of().formatHex(status.encode()))
                .isEqualTo(HexFormat.of().formatHex(status().encode()) + "00" + "0000" + "0000000000000001"
                        + "0000000000000002" + "ffffffffffffffff" + "0050" + "0000000000000003" + "01");
        assertThat(NodeStatus.decode(ByteBuffer.wrap(status.encode()))).isEqualTo(status);
    }

    @Test
    void everyTruncationIsRefused() {
        assertTruncationsRefused(hello(LAYOUT).encode(), Hello::decode);
        assertTruncationsRefused(hello(null).encode(), Hello::decode);
        byte[] status = status().encode();
        assertTruncationsRefused(Arrays.copyOf(status, status.length - SAID_LATER), NodeStatus::decode);
    }

    @Test
    void whoDoesNotSayWhatItUnderstandsIsOfTheFirstVersion() {
        byte[] status = status().encode();
        byte[] join = new JoinProtocol.Join("n1", "ab", new PeerAddress("h", 1), "z").encode();

        NodeStatus first = NodeStatus.decode(ByteBuffer.wrap(status, 0, status.length - SAID_LATER));
        assertThat(first.version()).isEqualTo(ClusterVersion.FIRST);
        assertThat(first.clockMillis()).isEqualTo(NodeStatus.NO_CLOCK);
        assertThat(JoinProtocol.Join.decode(ByteBuffer.wrap(join, 0, join.length - Short.BYTES - 1)))
                .isEqualTo(new JoinProtocol.Join(
                        "n1", "ab", new PeerAddress("h", 1), "z", ClusterVersion.FIRST, false, false));
        assertThat(JoinProtocol.Join.decode(ByteBuffer.wrap(join)).version()).isEqualTo(ClusterVersion.CURRENT);
    }

    private static void assertTruncationsRefused(byte[] bytes, Consumer<ByteBuffer> decoder) {
        for (int length = 0; length < bytes.length; length++) {
            ByteBuffer cut = ByteBuffer.wrap(bytes, 0, length);
            assertThatIllegalArgumentException()
                    .as("%d of %d bytes", length, bytes.length)
                    .isThrownBy(() -> decoder.accept(cut));
        }
    }

    @Test
    void anotherVersionIsNamed() {
        byte[] hello = hello(null).encode();
        hello[0] = 9;
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Hello.decode(ByteBuffer.wrap(hello)))
                .withMessageContaining("hello: of version 9");
        byte[] status = status().encode();
        status[0] = 9;
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NodeStatus.decode(ByteBuffer.wrap(status)))
                .withMessageContaining("status: of version 9");
    }

    @Test
    void whateverBytesComeOnlyTheStatedExceptionLeaves() {
        assertOnlyStated(hello(LAYOUT).encode(), Hello::decode);
        assertOnlyStated(hello(null).encode(), Hello::decode);
        assertOnlyStated(status(false, "m1", new Pace(1, 2, 3, 4, 5, true)).encode(), NodeStatus::decode);
    }

    private static void assertOnlyStated(byte[] sample, Consumer<ByteBuffer> decoder) {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        int refused = 0;
        for (int i = 0; i < 50_000; i++) {
            byte[] bytes =
                    Arrays.copyOf(sample, random.nextInt(8) == 0 ? random.nextInt(sample.length) : sample.length);
            for (int flips = 1 + random.nextInt(3); flips > 0 && bytes.length > 0; flips--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            try {
                decoder.accept(ByteBuffer.wrap(bytes));
            } catch (IllegalArgumentException expected) {
                refused++;
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
        assertThat(refused).isPositive();
    }

    @Test
    void moreSeedsThanAllowedAreRefused() {
        List<String> many = java.util.Collections.nCopies(1025, "h:1");
        Hello large = new Hello("n1", "ab", false, new PeerAddress("h", 1), 8, 3, many, null);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Hello.decode(ByteBuffer.wrap(large.encode())))
                .withMessage("hello: 1025 seeds are too many");
    }
}
