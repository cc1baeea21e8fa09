package io.elastickv.embedded.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupProtocolTest {
    private static void assertBytes(byte[] actual, String expected) {
        assertThat(HexFormat.of().formatHex(actual)).isEqualTo(expected.replace(" ", ""));
    }

    @Test
    void theBytesStay() {
        assertBytes(
                BackupProtocol.encode(new BackupProtocol.Request(1, 2, 3)),
                "02 0000000000000001 00000002 0000000000000003");
        assertBytes(
                BackupProtocol.encode(new BackupProtocol.Refusal(1, "n1", "é")),
                "02 00 0000000000000001 0002 6e31 0002 c3a9");
        assertBytes(
                BackupProtocol.encode(new BackupProtocol.Standing(1, 2, 3, List.of(new SlotRange(4, 5)))),
                "02 01 0000000000000001 0000000000000002 0000000000000003 0001 0004 0005");
        byte[][] fetched = BackupProtocol.encode(new BackupProtocol.Fetched(
                true, 1, 2, List.of(new EntryBlock(3, 4, ByteBuffer.wrap(new byte[] {5})))));
        assertBytes(fetched[0], "02 01 01 0000000000000001 0000000000000002 00000001");
        assertBytes(fetched[1], "00000003 00000004 00000001 05");
    }
}
