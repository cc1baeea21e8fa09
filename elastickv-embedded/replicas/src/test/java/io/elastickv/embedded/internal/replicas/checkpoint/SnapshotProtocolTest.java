package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.internal.storage.checkpoint.AttachedFile;
import java.util.HexFormat;
import java.util.List;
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

    @Test
    void theEncodingOfDirectSnapshotsIsStable() {
        assertBytes(
                new SnapshotProtocol.Open(1, 2, 3, true, false, "a").encode(),
                "02 00000001 0000000000000002 0000000000000003 01 00 000161");
        assertBytes(new SnapshotProtocol.Opened(1, List.of(), new byte[] {9}).encode(), "01 0000000000000001 09");
        assertBytes(
                new SnapshotProtocol.Opened(1, List.of(new AttachedFile(2, "a", 3)), new byte[] {9}).encode(),
                "05 0000000000000001 01 00000002 000161 0000000000000003 09");
        assertBytes(
                new SnapshotProtocol.Progress(1, 2, 3, 4).encode(),
                "01 00000001 0000000000000002 0000000000000003 0000000000000004");
    }

    @Test
    void aFileNameMustStayInItsDirectory() {
        for (String name : List.of("", "..", "a/b", "/a", "a\\b")) {
            assertThatIllegalArgumentException().isThrownBy(() -> new AttachedFile(0, name, 1));
        }
    }
}
