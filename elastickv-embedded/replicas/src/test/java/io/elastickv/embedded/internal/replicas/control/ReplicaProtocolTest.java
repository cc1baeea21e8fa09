package io.elastickv.embedded.internal.replicas.control;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Change;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Made;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Make;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ReplicaProtocolTest {

    private static final Make MAKE =
            new Make(3, "abcd", new ReplicaKey("abcd", 5), null, new Configuration(4, List.of("n@a"), List.of()));
    private static final Make MAKE_SPLIT_OFF = new Make(
            3,
            "abcd",
            new ReplicaKey("abcd", 5),
            new SplitOrigin(3, 1, 7, List.of(new SlotRange(5, 9)), new Configuration(2, List.of("n@a"), List.of())),
            new Configuration(4, List.of("n@a"), List.of()));
    private static final Made MADE = new Made(true, "abcd.5");
    private static final Change CHANGE = new Change(3, true, "n4");
    private static final Change LIMITED = new Change(3, false, "n4", 5, false);
    private static final Answer CHANGED = Answer.later("x");

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void theBytesStay() {
        assertThat(List.of(State.NO_LEADER, State.DONE, State.LATER, State.REFUSED))
                .map(state -> hex(ReplicaProtocol.encode(new Answer(state, ""))))
                .containsExactly("000000", "010000", "020000", "030000");
        assertThat(hex(MAKE.encode()))
                .isEqualTo("00000003" + "000461626364" + "0006616263642e35" + "0000" + "01" + "0000000000000004"
                        + "0001" + "00036e4061" + "0000");
        assertThat(hex(MAKE_SPLIT_OFF.encode()))
                .contains(hex(("1 7 5-9 01" + "0000000000000002" + "0001" + "00036e4061" + "0000").getBytes(US_ASCII)));
        assertThat(hex(MADE.encode())).isEqualTo("01" + "0006616263642e35");
        assertThat(hex(CHANGE.encode())).isEqualTo("00000003" + "01" + "00026e34");
        assertThat(hex(new Change(3, false, "n4").encode())).isEqualTo("00000003" + "02" + "00026e34");
        assertThat(hex(LIMITED.encode())).isEqualTo("00000003" + "03" + "00026e34" + "05");
        assertThat(hex(ReplicaProtocol.encode(CHANGED))).isEqualTo("02" + "000178");
    }

    @Test
    void whatIsWrittenIsRead() {
        assertThat(Make.decode(ByteBuffer.wrap(MAKE.encode()))).isEqualTo(MAKE);
        assertThat(Make.decode(ByteBuffer.wrap(MAKE_SPLIT_OFF.encode()))).isEqualTo(MAKE_SPLIT_OFF);
        assertThat(Made.decode(ByteBuffer.wrap(MADE.encode()))).isEqualTo(MADE);
        assertThat(Change.decode(ByteBuffer.wrap(CHANGE.encode()))).isEqualTo(CHANGE);
        assertThat(Change.decode(ByteBuffer.wrap(LIMITED.encode()))).isEqualTo(LIMITED);
        for (State state : State.values()) {
            Answer changed = new Answer(state, "why");
            assertThat(ReplicaProtocol.answer(ByteBuffer.wrap(ReplicaProtocol.encode(changed))))
                    .isEqualTo(changed);
        }
    }

    @Test
    void whateverBytesComeOnlyTheStatedExceptionLeaves() {
        assertOnlyStated(MAKE.encode(), Make::decode);
        assertOnlyStated(MAKE_SPLIT_OFF.encode(), Make::decode);
        assertOnlyStated(MADE.encode(), Made::decode);
        assertOnlyStated(CHANGE.encode(), Change::decode);
        assertOnlyStated(LIMITED.encode(), Change::decode);
        assertOnlyStated(ReplicaProtocol.encode(CHANGED), ReplicaProtocol::answer);
    }

    private static void assertOnlyStated(byte[] sample, Function<ByteBuffer, ?> decoder) {
        for (int length = 0; length < sample.length; length++) {
            ByteBuffer cut = ByteBuffer.wrap(sample, 0, length);
            assertThatIllegalArgumentException().isThrownBy(() -> decoder.apply(cut));
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> decoder.apply(ByteBuffer.wrap(Arrays.copyOf(sample, sample.length + 1))));
        long seed = 1;
        Random random = new Random(seed);
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = sample.clone();
            for (int flips = 1 + random.nextInt(3); flips > 0; flips--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            try {
                assertThat(decoder.apply(ByteBuffer.wrap(bytes))).isNotNull();
            } catch (IllegalArgumentException expected) {
                // Rejecting the input is correct.
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }
}
