package io.elastickv.embedded.internal.command;

import static io.elastickv.embedded.internal.command.Samples.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pins the bytes of the requests for key locks. */
final class KeyLockCodecTest {
    private static final TransactionId OWNER = new TransactionId(1, 2, 3, 4);
    private static final String OWNER_HEX = "0000000000000001" + "0000000000000002" + "03" + "0000000000000004";

    private static String hex(Encodable message) {
        return HexFormat.of().formatHex(ByteWriter.encode(message));
    }

    @Test
    void theRequestsAndTheirResultKeepTheirBytes() {
        assertThat(hex(new KeyLockQuery.Acquire(5, OWNER, List.of(b("a")), List.of(b("b")), true, 7)))
                .isEqualTo("2805" + OWNER_HEX + "010161" + "010162" + "01" + "07");
        assertThat(hex(new KeyLockQuery.Release(5, OWNER))).isEqualTo("2905" + OWNER_HEX);
        assertThat(hex(new QueryResult.Locked(true, false))).isEqualTo("280100");
    }
}
