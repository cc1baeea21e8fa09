package io.elastickv.embedded.internal.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.RpcMethods;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyUsesTest {
    @Test
    void theRequestKeepsItsEncoding() {
        var request = new KeyUses.Request(List.of(1, -2), List.of(-2));
        byte[] bytes = HexFormat.of().parseHex("010200000001fffffffe01fffffffe");
        assertThat(ByteWriter.encode(request)).isEqualTo(bytes);
        assertThat(ByteReader.decode("request", bytes, KeyUses.Request::read)).isEqualTo(request);
    }

    @Test
    void theAnswersKeepTheirEncoding() {
        var report = new KeyUses.Report(List.of(3), List.of(258));
        byte[] bytes = HexFormat.of().parseHex("01000000030100000102");
        assertThat(ByteWriter.encode(report)).isEqualTo(bytes);
        assertThat(KeyUses.Report.decode(ByteBuffer.wrap(bytes))).isEqualTo(report);
        assertThat(KeyUses.Report.decodeCounts(ByteBuffer.wrap(bytes, 0, 5)).counts())
                .containsExactly(3);
    }

    @Test
    void aNodeThatReportsNoTimesStillContributesItsCounts() {
        ReadingNodes nodes = new ReadingNodes();
        KeyUses evicting = nodes.start("evicting");
        byte[] key = {1};
        int hash = RecentUses.hash(key);
        for (String name : List.of("first", "second", "older")) {
            nodes.start(name).used(Bytes.copyOf(key));
            nodes.millis += 100;
        }
        nodes.handlers.get("older").remove(RpcMethods.KEY_READS);

        assertThat(evicting.of(List.of(hash), List.of()).join())
                .containsExactly(new KeyUses.Reads(hash, 3, evicting.nowMillis() - 201));
    }

    @Test
    void aLongScanDoesNotMakeAllKeysLookPopular() {
        UseCounts counts = new UseCounts(1024);
        for (int key = 1; key < 100_000; key++) {
            counts.increment(key % 20 == 0 ? 0 : key);
        }
        assertThat(counts.get(0)).isGreaterThanOrEqualTo(7);
        assertThat(IntStream.range(1, 1_000).map(counts::get).average().orElseThrow())
                .isLessThan(2);
    }
}
