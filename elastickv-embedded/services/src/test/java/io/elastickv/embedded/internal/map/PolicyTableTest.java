package io.elastickv.embedded.internal.map;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.MapPolicy;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the stored form of a policy's revision. */
final class PolicyTableTest {

    @ParameterizedTest
    @CsvSource({"false, 00", "true, 01"})
    void theRevisionRecordsWhetherThePolicyIsBorrowed(boolean borrowed, String mark) {
        MapPolicy policy = MapPolicy.none().withMaxSize(9);
        String revisionRow = "000cc0807265766973696f6e3a6d" + "64" + mark + "05";
        String policyRow = "00016d" + "000009";
        Bytes stored = Bytes.copyOf(HexFormat.of().parseHex("01" + revisionRow + policyRow));
        PolicyTable table = PolicyTable.decode(null);

        table.change("m", policy, /* inSettings= */ true, borrowed, "c", /* wallMillis= */ 5);

        assertThat(table.encode()).isEqualTo(stored);
        assertThat(PolicyTable.decode(stored).hasOwnPolicy("m")).isEqualTo(!borrowed);
    }
}
