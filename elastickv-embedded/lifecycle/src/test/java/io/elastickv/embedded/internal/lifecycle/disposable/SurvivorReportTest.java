package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Replica;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Request;
import io.elastickv.embedded.internal.lifecycle.shipping.Mutations;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SurvivorReportTest {
    private static final Configuration ALONE = new Configuration(3, List.of("n@a"), List.of(), true);
    private static final Request REQUEST = new Request("c1", List.of("ab"), Map.of(300, new EntryId(9, 2, 3)));
    private static final Candidacy CANDIDACY =
            new Candidacy("n@a", 5, 4, 9, true, false, true, Configuration.EMPTY, ALONE, false);
    private static final SurvivorReport REPORT = new SurvivorReport(
            "a",
            Fitness.STAYING,
            300,
            Map.of(1, new Replica(CANDIDACY, false, true, false, true, 8)),
            Map.of(2, ALONE),
            Set.of(4, 3),
            Set.of(5),
            Set.of(6));

    @Test
    void theBytesStay() {
        String empty = "0d" + "01" + "0000000000000000" + "0000" + "0000";
        String alone = "12" + "02" + "0000000000000003" + "000100036e4061" + "0000";
        String replica = "00036e4061" + "050409" + "010001" + empty + alone + "00" + "00010001" + "08";

        assertThat(HexFormat.of().formatHex(REQUEST.encode()))
                .isEqualTo("01" + "00026331" + "0100026162" + "01ac02090203");
        assertThat(HexFormat.of().formatHex(REPORT.encode()))
                .isEqualTo("01" + "000161" + "02" + "ac02" + "0101" + replica + "0102" + alone + "020304" + "0105"
                        + "0106");
    }

    @Test
    void whatIsWrittenIsRead() {
        assertThat(Request.decode(ByteBuffer.wrap(REQUEST.encode()))).isEqualTo(REQUEST);
        assertThat(SurvivorReport.decode(REPORT.encode())).isEqualTo(REPORT);
    }

    @Test
    void damagedBytesAreReadOrRefused() {
        Mutations.check(
                REQUEST.encode(), MalformedMessageException.class, bytes -> Request.decode(ByteBuffer.wrap(bytes)));
        Mutations.check(REPORT.encode(), MalformedMessageException.class, SurvivorReport::decode);
    }
}
