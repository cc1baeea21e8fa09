package io.elastickv.embedded.internal.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class MessageFormatsTest {
    private static final HexFormat HEX = HexFormat.of();

    @Test
    void messagesKeepTheirEncoding() {
        check(new Message(Message.Kind.PLAIN, Bytes.utf8("a"), Bytes.utf8("bc")), "010000000001616263");
        check(new Message(Message.Kind.SHARDED, Bytes.empty(), Bytes.utf8("b")), "01010000000062");
        assertThat(HEX.formatHex(Message.encodeExpiration(new byte[] {'k'}))).isEqualTo("0102000000016b");
    }

    @Test
    void requestsKeepTheirEncoding() {
        check(new PeerRequest.Count(Scope.CHANNEL, true, List.of(Bytes.utf8("a"))), "01000001010161");
        check(new PeerRequest.Names(Scope.SHARD_CHANNEL), "010102");
        check(new PeerRequest.Fetched(4, 5), "0103040000000000000005");
        check(new PeerRequest.Setting(5, "E"), "01020000000000000005000145");
    }

    private static void check(Message message, String hex) {
        assertThat(HEX.formatHex(message.encode().toByteArray())).isEqualTo(hex);
        checkDecoding(message, hex, bytes -> Message.decode(Bytes.copyOf(bytes)));
    }

    private static void check(PeerRequest request, String hex) {
        assertThat(HEX.formatHex(ByteWriter.encode(request))).isEqualTo(hex);
        checkDecoding(request, hex, bytes -> ByteReader.decode("a request", bytes, PeerRequest::read));
    }

    /** Decodes the sample, and checks that damaged copies cause no exception other than the documented one. */
    private static void checkDecoding(Object expected, String hex, Function<byte[], Object> decoder) {
        byte[] sample = HEX.parseHex(hex);
        assertThat(decoder.apply(sample)).isEqualTo(expected);
        Random random = new Random(61);
        int rejected = 0;
        for (int i = 0; i < 500; i++) {
            byte[] damaged = Arrays.copyOf(sample, 1 + random.nextInt(sample.length + 2));
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            try {
                assertThat(decoder.apply(damaged)).isNotNull();
            } catch (IllegalArgumentException e) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }
}
