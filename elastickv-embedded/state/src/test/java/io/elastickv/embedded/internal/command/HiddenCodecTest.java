package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class HiddenCodecTest {

    @Test
    void theEncodingIsFixed() {
        assertThat(HiddenSamples.all())
                .map(message -> HexFormat.of().formatHex(ByteWriter.encode(message)))
                .containsExactly(
                        "5aac0203",
                        "5bac0200000000000000070a",
                        "2b030901ac02",
                        "2b030400000000000000000a",
                        "2b03080000000000000009",
                        "2aac020000000000000007020104016b0a0103",
                        "2a01ad020104");
    }
}
