package io.elastickv.jgroupsraft.internal.channel.frame;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.jgroups.BytesMessage;
import org.junit.jupiter.api.Test;

class FramesTest {

    private final ItemReader reader = new ItemReader(1 << 20);

    private static Item request(long id, byte[] payload) {
        return new Item.Request(id, 7, ByteBuffer.wrap(payload));
    }

    private static List<byte[]> frames(long stream, List<Item> items, Item... waitingRaftItems) throws IOException {
        Queue<Item> waiting = new ArrayDeque<>(List.of(waitingRaftItems));
        List<byte[]> frames = new ArrayList<>();
        long[] offset = {0};
        ItemWriter writer = new ItemWriter(
                body -> {
                    Frame.Position start = new Frame.Position(stream, offset[0]);
                    frames.add(new Frame(
                                    3,
                                    Frame.Kind.DATA,
                                    new UUID(1, 2),
                                    "a",
                                    3,
                                    4,
                                    start,
                                    new Frame.Position(5, 6),
                                    body)
                            .encode());
                    offset[0] += body.remaining();
                },
                waiting::poll);
        for (Item item : items) {
            writer.add(item);
        }
        writer.flush();
        return frames;
    }

    private List<Item> read(List<byte[]> frames) {
        List<Item> items = new ArrayList<>();
        for (byte[] bytes : frames) {
            Frame frame = Frame.decode(ByteBuffer.wrap(bytes));
            reader.read(frame.start(), frame.body()).forEach(item -> items.add(Item.decode(item)));
        }
        return items;
    }

    @Test
    void theBytesOfAFrameDoNotChange() throws IOException {
        List<Item> items = List.of(request(8, new byte[] {42}), new Item.Reply(9, 2, ByteBuffer.allocate(0)));

        assertThat(HexFormat.of().formatHex(frames(1, items).get(0)))
                .isEqualTo(("6b72 01 01 0000000000000001 0000000000000002 0000000000000003 0000000000000004"
                                + " 0000000000000001 0000000000000000 0000000000000005 0000000000000006 01 61"
                                + " 03 000e 02 0000000000000008 00000007 2a 03 000d 03 0000000000000009 00000002")
                        .replace(" ", ""));
    }

    @Test
    void theFormatByteHoldsTheClusterVersionFromVersionFourOn() {
        assertThat(hello(ClusterVersion.FOURTH)[2]).isEqualTo((byte) 4);
        assertThat(Frame.decode(ByteBuffer.wrap(hello(ClusterVersion.FOURTH))).version())
                .isEqualTo(4);
        assertThat(Frame.decode(ByteBuffer.wrap(hello(ClusterVersion.THIRD))).version())
                .isEqualTo(3);
        assertThatThrownBy(() -> Frame.decode(ByteBuffer.wrap(hello(ClusterVersion.CURRENT + 1))))
                .hasMessageContaining("start this node with the newer version of the library");
    }

    private static byte[] hello(int version) {
        Frame.Position none = Frame.Position.NONE;
        return new Frame(version, Frame.Kind.HELLO, new UUID(1, 2), "a", 3, 0, none, none, Frame.NO_BODY).encode();
    }

    @Test
    void itemsOfEverySizeAroundTheEndOfAFrameArriveIntact() throws IOException {
        Random random = new Random(1);
        for (int size = Frame.MAX_BODY_BYTES - 40; size < Frame.MAX_BODY_BYTES + 8; size++) {
            byte[] payload = new byte[size];
            random.nextBytes(payload);
            List<Item> items = List.of(request(1, payload), request(2, new byte[0]), request(3, payload));

            assertThat(read(frames(size, items))).isEqualTo(items);
        }
    }

    @Test
    void raftMessagesOvertakeALargeRpcWithoutStarvingIt() throws IOException {
        Random random = new Random(2);
        for (int size = 2 * Frame.MAX_BODY_BYTES - 60; size < 2 * Frame.MAX_BODY_BYTES; size++) {
            byte[] payload = new byte[size];
            random.nextBytes(payload);
            Item rpc = request(1, payload);
            Item heartbeat = new Item.Raft(new BytesMessage(null, new byte[1]));
            Item entry = new Item.Raft(new BytesMessage(null, payload));

            List<Item> items = read(frames(size, List.of(rpc), heartbeat, entry, entry));

            assertThat(items).hasSize(3).endsWith(rpc);
            assertThat(((Item.Raft) items.get(0)).message().getLength()).isOne();
            assertThat(((Item.Raft) items.get(1)).message().getArray()).isEqualTo(payload);
        }
    }

    @Test
    void aRepeatedFrameIsNotDeliveredAgain() throws IOException {
        List<byte[]> earlier = frames(1, List.of(request(1, new byte[1])));
        List<byte[]> later = frames(2, List.of(request(2, new byte[1])));

        assertThat(read(earlier)).hasSize(1);
        assertThat(read(earlier)).isEmpty();
        assertThat(read(later)).hasSize(1);
        assertThat(read(earlier)).isEmpty();
    }

    @Test
    void aLostFrameCostsOnlyTheItemsInIt() throws IOException {
        Item before = request(1, new byte[1]);
        Item after = request(3, new byte[1]);
        List<byte[]> frames = frames(1, List.of(before, request(2, new byte[3 * Frame.MAX_BODY_BYTES]), after));
        frames.remove(1);

        assertThat(read(frames)).containsExactly(before, after);
    }

    @Test
    void anItemOverTheLimitIsRefused() throws IOException {
        List<byte[]> frames = frames(1, List.of(request(1, new byte[1 << 20])));

        assertThatIllegalArgumentException().isThrownBy(() -> read(frames)).withMessageContaining("size limit");
    }

    @Test
    void corruptFramesAreRefusedWithOneKindOfException() throws IOException {
        List<Item> items = List.of(request(1, new byte[5]), new Item.Reply(2, 0, ByteBuffer.allocate(9)));
        byte[] valid = frames(1, items).get(0);
        Random random = new Random(38);
        int refused = 0;
        for (int round = 0; round < 30_000; round++) {
            byte[] bytes = Arrays.copyOf(valid, random.nextInt(4) == 0 ? 1 + random.nextInt(150) : valid.length);
            for (int changes = random.nextInt(4); changes >= 0; changes--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            try {
                Frame frame = Frame.decode(ByteBuffer.wrap(bytes));
                new ItemReader(1 << 10).read(frame.start(), frame.body()).forEach(Item::decode);
            } catch (IllegalArgumentException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(5_000, 25_000);
    }

    @Test
    void aQueueThatIsFullOfRpcsStillTakesRaftMessagesAndSmallReplies() {
        ItemQueue queue = new ItemQueue(10_000);
        Item large = request(1, new byte[20_000]);
        Item small = request(2, new byte[0]);
        Item raft = new Item.Raft(new BytesMessage(null, new byte[20_000]));

        assertThat(Stream.of(large, large, small, raft, raft).map(queue::offer))
                .containsExactly(true, false, true, true, false);
        assertThat(Stream.generate(queue::poll).limit(4)).containsExactly(raft, large, small, null);
        assertThat(queue.offer(large)).isTrue();
    }
}
