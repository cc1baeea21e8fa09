package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the byte encodings of the lock messages never change. Each encoding starts with its type code. */
final class CoordinationCodecTest {
    private static final String SESSION = " fffffffffffffffe ";
    private static final String TICKET_ID = " 0000000000000003 ";
    private static final String TICKET = TICKET_ID + "01 02 e807 016e ";
    private static final String SLOT_NUMBERS = " 02 01 07 ac02 08";
    private static final String HOLDER = " 09 01 016e 0176 ";

    @Test
    void theEncodingsDoNotChange() {
        Stream<String> expected = Stream.of(
                "40 01" + SESSION + TICKET + "016c 01 0176",
                "41 01" + SESSION + TICKET_ID,
                "42 01" + SESSION + SLOT_NUMBERS,
                "43 01" + SESSION + SLOT_NUMBERS,
                "44 01 016c",
                "45 01" + SESSION + TICKET + "016b 0176",
                "46 01",
                "2a 03",
                "38 05" + SLOT_NUMBERS,
                "0d 01 016c fffffffffffffffb",
                "18 01" + SESSION + "00 05 07",
                "19 01 016c 01",
                "1a 01 016c",
                "0f 01 01 016e",
                "18 00 05 07 01 01 01" + TICKET_ID + "01",
                "19" + HOLDER,
                "1a 01 016c 02 01" + HOLDER + "01 016c");
        assertThat(CoordinationSamples.all().stream()
                        .map(sample -> HexFormat.of().formatHex(ByteWriter.encode(sample))))
                .containsExactlyElementsOf(
                        expected.map(hex -> hex.replace(" ", "")).toList());
    }
}
