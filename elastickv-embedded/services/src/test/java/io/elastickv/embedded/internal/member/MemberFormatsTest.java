package io.elastickv.embedded.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class MemberFormatsTest {
    private static final ClusterMember MEMBER = new ClusterMember("a", "1", Map.of("k", "v"));
    private static final String MEMBER_HEX = "000161" + "000131" + "01" + "00016b" + "000176";

    @Test
    void theTableHasAFixedEncoding() {
        check(
                MemberTable.EMPTY.with(List.of(MEMBER), 7),
                MemberTable::read,
                "01" + "0000000000000007" + "01" + MEMBER_HEX + "01" + "0000000000000000" + "00" + MEMBER_HEX);
    }

    @Test
    void aRequestHasAFixedEncoding() {
        check(
                new MemberRequest(MemberRequest.Kind.CALL, "a", "1", 5, "h", Map.of("k", "v"), Bytes.utf8("x")),
                MemberRequest::read,
                "0100" + "000161" + "000131" + "05" + "000168" + "0100016b000176" + "0178");
        assertThat(List.of(MemberRequest.Kind.values())).hasToString("[CALL, PING, REFRESH, IDENTIFY, RESTORE]");
    }

    @Test
    void repliesHaveAFixedEncoding() {
        check(new MemberReply(MemberReply.Status.HANDLER_FAILED, Bytes.utf8("x")), MemberReply::read, "01060178");
        check(new MemberSurvey.Identity(MEMBER, 5), MemberSurvey.Identity::read, MEMBER_HEX + "05");
        assertThat(List.of(MemberReply.Status.values()))
                .hasToString("[OK, GONE, UNREACHABLE, BUSY, NO_HANDLER, UNREADABLE, HANDLER_FAILED, NO_ANSWER]");
    }

    /** Checks the encoding, and that damaged bytes are either decoded or rejected as malformed. */
    private static void check(Writable message, Function<ByteReader, Writable> read, String hex) {
        byte[] valid = ByteWriter.encode(message);
        assertThat(HexFormat.of().formatHex(valid)).isEqualTo(hex);
        assertThat(ByteWriter.encode(ByteReader.decode("a message", valid, read)))
                .isEqualTo(valid);
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = Arrays.copyOf(valid, random.nextInt(1, valid.length + 3));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            Throwable thrown = catchThrowable(() -> ByteReader.decode("a message", bytes, read));
            if (thrown != null) {
                assertThat(thrown).as("round %d of seed 1", round).isInstanceOf(MalformedMessageException.class);
            }
        }
    }
}
