package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class InventoryCodecTest {

    @Test
    void theEncodingIsFixed() {
        assertThat(InventorySamples.all())
                .map(message -> HexFormat.of().formatHex(ByteWriter.encode(message)))
                .containsExactly("2201ac02016b", "22ad0201016d02c8010100");
    }
}
