package io.elastickv.embedded.internal.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class NodeReportTest {
    private static final NodeReport FULL = new NodeReport(
            new MemoryInfo("n", true, 5, 300, OptionalLong.of(7), false),
            Map.of(new UUID(1, 2), 3),
            Map.of("t", 4),
            List.of("a", "b"));

    private static NodeReport decode(byte[] encoded) {
        return NodeReport.decode("n", ByteBuffer.wrap(encoded));
    }

    private static void assertEncoding(NodeReport report, String hex) {
        assertThat(HexFormat.of().formatHex(report.encode())).isEqualTo(hex);
        assertThat(decode(HexFormat.of().parseHex(hex))).isEqualTo(report);
    }

    @Test
    void theEncodingIsFixed() {
        assertEncoding(new NodeReport(null, Map.of(), Map.of(), List.of()), "0100000000");
        assertEncoding(
                new NodeReport(
                        new MemoryInfo("n", false, 1, 2, OptionalLong.empty(), true), Map.of(), Map.of(), List.of()),
                "0101" + "0001020101" + "000000");
        assertEncoding(
                FULL,
                "0101" + "0105ac020e00" + "01" + "0000000000000001000000000000000203" + "02" + "000161000162"
                        + "0100017404");
    }

    @Test
    void aDamagedReportIsDecodedOrRefusedAsMalformed() {
        Random random = new Random(39);
        byte[] valid = FULL.encode();
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] damaged =
                    Arrays.copyOf(valid, random.nextInt(4) == 0 ? 1 + random.nextInt(valid.length) : valid.length);
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            try {
                NodeReport report = decode(damaged);
                assertThat(decode(report.encode())).isEqualTo(report);
            } catch (MalformedMessageException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 4_999);
    }
}
