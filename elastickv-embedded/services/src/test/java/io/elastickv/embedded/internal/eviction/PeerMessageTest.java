package io.elastickv.embedded.internal.eviction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.eviction.PeerMessage.Setting;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PeerMessageTest {
    private static final PeerMessage MESSAGE =
            new PeerMessage(new Setting(5, EvictionPolicy.ALL_KEYS_LRU), 7, List.of(1, -1));

    @Test
    void theEncodingIsFixed() {
        byte[] bytes = ByteWriter.encode(MESSAGE);

        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo("0105000b616c6c6b6579732d6c7275070200000001ffffffff");
        assertThat(decode(bytes)).isEqualTo(MESSAGE);
    }

    @Test
    void damagedBytesAreDecodedOrRejected() {
        SplittableRandom random = new SplittableRandom(1);
        byte[] valid = ByteWriter.encode(MESSAGE);
        for (int round = 0; round < 2000; round++) {
            byte[] bytes = Arrays.copyOf(valid, random.nextInt(1, valid.length + 3));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();

            assertThat(catchThrowable(() -> decode(bytes)))
                    .as("round %d of seed 1", round)
                    .satisfiesAnyOf(
                            thrown -> assertThat(thrown).isNull(),
                            thrown -> assertThat(thrown).isInstanceOf(MalformedMessageException.class));
        }
    }

    @Test
    void allNodesKeepTheSameOfTwoSimultaneousChoices() {
        Setting first = new Setting(5, EvictionPolicy.VOLATILE_TTL);
        Setting second = new Setting(5, EvictionPolicy.NONE);

        assertThat(first.latest(second)).isEqualTo(second.latest(first));
        assertThat(first.latest(new Setting(6, EvictionPolicy.NONE)).stamp()).isEqualTo(6);
    }

    private static PeerMessage decode(byte[] bytes) {
        return ByteReader.decode("a message", bytes, PeerMessage::read);
    }
}
