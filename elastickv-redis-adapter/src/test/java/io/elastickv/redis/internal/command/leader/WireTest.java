package io.elastickv.redis.internal.command.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.collection.Thresholds;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class WireTest {

    private static final byte[] A = {'a'};

    private static final LeaderRequest REQUEST = new LeaderRequest(
            List.of(new LeaderRequest.Step(new byte[][] {A, {}}, 15, true)),
            true,
            Bytes.utf8("k"),
            "~*",
            Map.of(Bytes.utf8("w"), new Watches.Seen(7, -1)),
            new Thresholds(1, 2, 3, 4, 5, 6, 7));
    private static final String REQUEST_HEX =
            "01 01 016b 027e2a 01 0177 0000000000000007 ffffffffffffffff 01 0f 01 02 0161 00"
                    + " 01 0000000000000001 0000000000000002 0000000000000003 0000000000000004"
                    + " 0000000000000005 0000000000000006 0000000000000007";

    private static final Reply REPLY = Reply.array(
            Reply.bulk(A),
            Reply.integer(2),
            Replies.OK,
            Replies.NULL_ARRAY,
            Reply.error("E"),
            Reply.real(1),
            Reply.map(),
            new Reply.Group(List.of()),
            new Reply.Push(List.of()),
            new Reply.Bool(true),
            new Reply.BigNumber("9"),
            new Reply.Verbatim(A),
            new Reply.Blocked(List.of(Bytes.utf8("k")), new long[] {3}, 4, Replies.NULL, new byte[][] {A}),
            Replies.NONE);
    private static final String REPLY_HEX = "2a0e 240161 3a0000000000000002 2b024f4b 5f01 2d0145 2c3ff0000000000000"
            + " 2500 7e00 3e00 2301 280139 3d0161 42 01 016b 0000000000000003 0000000000000004 5f00 010161 4e";

    private static Bytes bytes(String hex) {
        return Bytes.copyOf(HexFormat.of().parseHex(hex.replace(" ", "")));
    }

    @Test
    void theFormatsAreFixed() {
        assertThat(REQUEST.encode()).isEqualTo(bytes(REQUEST_HEX));
        assertThat(LeaderRequest.decode(bytes(REQUEST_HEX)).encode()).isEqualTo(bytes(REQUEST_HEX));
        assertThat(ReplyCodec.encode(REPLY)).isEqualTo(bytes(REPLY_HEX));
        assertThat(ReplyCodec.encode(ReplyCodec.decode(bytes(REPLY_HEX)))).isEqualTo(bytes(REPLY_HEX));
    }

    @Test
    void theSizeOfASparseHyperLogLogFollowsTheOtherThresholds() {
        Bytes encoded = bytes(REQUEST_HEX + " 0000000000000008");
        assertThat(LeaderRequest.decode(encoded).thresholds()).isEqualTo(new Thresholds(1, 2, 3, 4, 5, 6, 7, 8));
        assertThat(LeaderRequest.decode(encoded).encode()).isEqualTo(encoded);
    }

    @Test
    void aLaterFormatAndAnOversizedReplyAreDeclined() {
        assertThat(LeaderRequest.decode(bytes("02"))).isNull();
        assertThat(ReplyCodec.encode(Reply.bulk(new byte[Limits.MAX_VALUE_BYTES])))
                .isNull();
    }

    @Test
    void damagedBytesAreDecodedOrRefused() {
        assertThat(refusals(REQUEST_HEX, LeaderRequest::decode)).isPositive();
        assertThat(refusals(REPLY_HEX, ReplyCodec::decode)).isPositive();
    }

    private static int refusals(String hex, Consumer<Bytes> decoder) {
        Random random = new Random(41);
        int refused = 0;
        for (int i = 0; i < 5000; i++) {
            byte[] damaged = bytes(hex).toByteArray();
            damaged = Arrays.copyOf(damaged, damaged.length - random.nextInt(2) * random.nextInt(damaged.length));
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            try {
                decoder.accept(Bytes.copyOf(damaged));
            } catch (IllegalArgumentException expected) {
                refused++;
            }
        }
        return refused;
    }
}
