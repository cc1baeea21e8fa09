package io.elastickv.embedded.internal.set;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Pins the bytes of the requests and replies that nodes exchange for sets, and fuzzes their decoders. */
class SetMessagesTest {
    private static final List<SetMember> MEMBERS = List.of(new SetMember(Bytes.utf8("a"), 1.0));
    private static final SetRequest REQUEST =
            new SetRequest(true, SetRequest.Operation.REMOVE_BY_SCORE, -2, 7, MEMBERS);
    private static final SetReply REPLY = SetReply.of(3, MEMBERS);

    @Test
    void theBytesDoNotChange() {
        assertEncoded(REQUEST, "01011203070101613ff0000000000000", SetRequest::read);
        assertEncoded(REPLY, "060101613ff000000000000000", SetReply::read);
    }

    private static void assertEncoded(Writable message, String hex, Function<ByteReader, Object> read) {
        assertThat(HexFormat.of().formatHex(ByteWriter.encode(message))).isEqualTo(hex);
        assertThat(ByteReader.decode("a message", HexFormat.of().parseHex(hex), read))
                .isEqualTo(message);
    }

    @Test
    void damagedMessagesCauseNoOtherException() {
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 4_000; i++) {
            byte[] bytes = ByteWriter.encode(i % 2 == 0 ? REQUEST : REPLY);
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                ByteReader.<Object>decode("a message", bytes, i % 2 == 0 ? SetRequest::read : SetReply::read);
            } catch (MalformedMessageException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(500);
    }
}
