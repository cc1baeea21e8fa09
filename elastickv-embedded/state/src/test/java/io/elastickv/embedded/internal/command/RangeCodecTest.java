package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/**
 * Checks that the byte encodings of the commands and queries on key ranges never change. {@link CodecTest} uses the
 * same samples to test decoding, also of corrupted bytes.
 */
final class RangeCodecTest {

    private static final String KEYS = "0161" + "01" + "0162";

    private static String hex(Writable record) {
        return HexFormat.of().formatHex(ByteWriter.encode(record));
    }

    @Test
    void theCommandsKeepTheirBytes() {
        assertThat(Samples.rangeCommands()).map(RangeCodecTest::hex).containsExactly("3205" + KEYS);
    }

    @Test
    void theQueriesAndThePageKeepTheirBytes() {
        assertThat(Samples.rangeQueries())
                .map(RangeCodecTest::hex)
                .containsExactly(
                        "0e05" + KEYS + "011409", "0f05" + KEYS + "09", "100506" + KEYS + "00146401", "110506" + KEYS);
        assertThat(hex(Samples.rangePage())).isEqualTo("1002" + "0161" + "0101760700" + "016200" + "010162" + "06");
    }
}
