package io.elastickv.embedded.internal.lifecycle.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol.Join;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Kind;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Request;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests the encodings of {@link AdminProtocol} and {@link JoinProtocol}. */
class AdminMessagesTest {

    private static final Join JOIN =
            new Join("n4", "ab", new PeerAddress("h", 7801), "z1", ClusterVersion.SECOND, false, false);
    private static final Request REQUEST = new Request(Kind.MOVE, List.of("7", "n1", "n4"));
    private static final Answer ANSWER = new Answer(Answer.State.LATER, "no", Bytes.copyOf(new byte[] {1, 2}));

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void theBytesStay() {
        assertThat(List.of(Answer.DONE, Answer.refused(""), Answer.noLeader("")))
                .map(answer -> hex(AdminProtocol.encode(answer)))
                .containsExactly("000000", "010000", "030000");
        assertThat(List.of(Answer.DONE, Answer.refused("")))
                .map(answer -> hex(JoinProtocol.encode(answer)))
                .containsExactly("00", "01");
        assertThat(hex(JOIN.encode()))
                .isEqualTo("01" + "00026e34" + "00026162" + "0006683a37383031" + "00027a31" + "0002" + "00");
        assertThat(hex(JoinProtocol.encode(Answer.later("é")))).isEqualTo("02" + "c3a9");
        assertThat(hex(REQUEST.encode())).isEqualTo("01" + "06" + "03" + "000137" + "00026e31" + "00026e34");
        assertThat(hex(AdminProtocol.encode(ANSWER))).isEqualTo("02" + "00026e6f" + "0102");
    }

    @Test
    void whatIsWrittenIsRead() {
        assertThat(Join.decode(ByteBuffer.wrap(JOIN.encode()))).isEqualTo(JOIN);
        assertThat(Request.decode(ByteBuffer.wrap(REQUEST.encode()))).isEqualTo(REQUEST);
        Answer refused = Answer.refused("why");
        assertThat(JoinProtocol.answer(ByteBuffer.wrap(JoinProtocol.encode(refused))))
                .isEqualTo(refused);
        Answer answer = AdminProtocol.answer(ByteBuffer.wrap(AdminProtocol.encode(ANSWER)));
        assertThat(answer.state()).isEqualTo(ANSWER.state());
        assertThat(answer.text()).isEqualTo("no");
        assertThat(answer.body().toByteArray()).containsExactly(1, 2);
    }

    @Test
    void aJoinThatDoesNotSayWhatItsNodeUnderstandsIsOfTheFirstVersion() {
        assertThat(Join.decode(ByteBuffer.wrap(firstJoin())))
                .isEqualTo(new Join(
                        JOIN.name(), JOIN.nodeId(), JOIN.address(), JOIN.zone(), ClusterVersion.FIRST, false, false));
    }

    private static byte[] firstJoin() {
        return Arrays.copyOf(JOIN.encode(), JOIN.encode().length - Short.BYTES - 1);
    }

    @Test
    void damageIsNamed() {
        refused(firstJoin(), Join::decode);
        refused(REQUEST.encode(), Request::decode);
        assertThatIllegalArgumentException().isThrownBy(() -> JoinProtocol.answer(ByteBuffer.wrap(new byte[] {3})));
        assertThatIllegalArgumentException().isThrownBy(() -> JoinProtocol.answer(ByteBuffer.wrap(new byte[] {})));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AdminProtocol.answer(ByteBuffer.wrap(new byte[] {4, 0, 0})));
        byte[] newer = REQUEST.encode();
        newer[0] = 2;
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Request.decode(ByteBuffer.wrap(newer)))
                .withMessageContaining("same version of the library");
    }

    private static void refused(byte[] bytes, Consumer<ByteBuffer> decoder) {
        for (int length = 0; length < bytes.length; length++) {
            ByteBuffer cut = ByteBuffer.wrap(bytes, 0, length);
            assertThatIllegalArgumentException().as("of %d bytes", length).isThrownBy(() -> decoder.accept(cut));
        }
    }
}
