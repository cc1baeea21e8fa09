package io.elastickv.embedded.internal.placement.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemoryReportTest {

    private static final MemoryReport REPORT = new MemoryReport(
            new MemoryRoom(true, new Pool(5, 10), new Pool(-2, 100)), Map.of(3, new DataSize(4, 300, 6)), Set.of(7));
    private static final String BYTES = "01010a0a0364010304ac02060107";

    private static MemoryReport decode(String hex) {
        return MemoryReport.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
    }

    @Test
    void theEncodingIsStableAndMayBeExtended() {
        assertThat(HexFormat.of().formatHex(REPORT.encode())).isEqualTo(BYTES);
        assertThat(decode(BYTES)).isEqualTo(REPORT);
        assertThat(decode(BYTES + "ff")).isEqualTo(REPORT);
    }

    @Test
    void aTruncatedReportIsRejected() {
        for (int length = 0; length < BYTES.length(); length += 2) {
            String truncated = BYTES.substring(0, length);
            assertThatIllegalArgumentException().isThrownBy(() -> decode(truncated));
        }
    }

    @Test
    void aShardOnNodesOfAnEarlierReleaseIsEstimatedFromItsLoadReport() {
        MemoryTable table = new MemoryTable();
        table.put("n1", REPORT, 0);
        List<ShardLoadStats> loads = List.of(stats(3), stats(9));
        MemoryView view = table.view(loads, 1_000);
        assertThat(view.footprints().get(3).dataBytes()).isEqualTo(300);
        assertThat(view.footprints().get(9).dataBytes()).isEqualTo(5_000);
        assertThat(view.nodes().get("n1").counted()).containsExactlyInAnyOrder(3, 7);
        assertThat(table.view(loads, 60_000).nodes()).isEmpty();
    }

    private static ShardLoadStats stats(int shard) {
        return new ShardLoadStats(shard, null, 0, 0, 0, 0, 0, 10, 5_000, SlotLoads.UNKNOWN, List.of());
    }
}
