package io.elastickv.embedded.internal.node.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class SnapshotProtocolTest {
    private static void assertBytes(byte[] actual, String expected) {
        assertThat(HexFormat.of().formatHex(actual)).isEqualTo(expected.replace(" ", ""));
    }

    @Test
    void theEncodingIsStable() {
        assertBytes(new SnapshotProtocol.Open(1, 2, -1).encode(), "01 00000001 0000000000000002 ffffffffffffffff");
        assertBytes(
                new SnapshotProtocol.Read(1, 2, 3, 4).encode(),
                "01 0000000000000001 00000002 0000000000000003 00000004");
        assertBytes(new SnapshotProtocol.Close(1, true).encode(), "01 0000000000000001 01");
    }
}
