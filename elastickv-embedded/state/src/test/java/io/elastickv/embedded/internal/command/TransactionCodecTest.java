package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.Encodable;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class TransactionCodecTest {
    private static final String ID = "0000000000000001 0000000000000002 05 0000000000000003";
    private static final String BATCH = "01 0172 01 01 02 0177 00 00";
    private static final String PARTS = "02 05" + BATCH + "06" + BATCH;

    @Test
    void theEncodingsNeverChange() {
        assertBytes("36" + ID + PARTS, TransactionSamples.PREPARE);
        assertBytes("37" + ID + "02 07 ac02" + PARTS, TransactionSamples.COMMIT);
        assertBytes("38" + ID + "02 07 ac02 01", TransactionSamples.FINISH);
        assertBytes("39 05 01" + ID + "02" + ID + ID, TransactionSamples.HEARTBEAT);
        assertBytes("30 05 ac02", TransactionSamples.REGROUP);
    }

    @Test
    void aCommandWithoutItsRoutingSlotIsMalformed() {
        assertMalformed("36" + ID + "00");
        assertMalformed("37" + ID + "00 01 06" + BATCH);
        assertMalformed("38" + ID + "00 01");
    }

    private static void assertBytes(String hex, Encodable message) {
        assertThat(HexFormat.of().formatHex(ByteWriter.encode(message))).isEqualTo(hex.replace(" ", ""));
    }

    private static void assertMalformed(String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
        assertThatThrownBy(() -> ByteReader.decode("command", bytes, Command::read))
                .isInstanceOf(MalformedMessageException.class);
    }
}
