package io.elastickv.embedded.internal.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class IndexProtocolTest {

    @Test
    void aRequestKeepsItsBytes() {
        var query = new IndexQuery(
                Selection.ALL.only(List.of(Rows.terminate(new byte[] {0, 9}))).reversed(),
                Detail.VALUES,
                new byte[] {7},
                8,
                9);
        check(
                new IndexProtocol.Request(
                        new IndexProtocol.IndexId("m", "i", 1),
                        2,
                        3,
                        List.of(new IndexProtocol.Shard(4, new SlotRange(5, 6))),
                        query),
                IndexProtocol.Request::decode,
                "01 00016d 000169 0000000000000001 0000000000000002 03 01040506"
                        + " 01 0500ff090001 01 0500ff090002 01 02 010107 08 09");
    }

    @Test
    void anAnswerKeepsItsBytes() {
        var match = new Matches.Match(new byte[] {0, 1, 5}, new StoredValue(new byte[] {9}, 4, 5));
        var statuses = Stream.of("ANSWERED", "MISSING", "UNAVAILABLE", "MOVED", "BEHIND", "BLOCKED", "NO_ROOM")
                .map(IndexProtocol.Status::valueOf)
                .toList();
        check(
                new IndexProtocol.Answer(
                        statuses,
                        new Matches(2, List.of(match), null),
                        "f",
                        3,
                        List.of(new IndexProtocol.Sample(new byte[] {6}, new byte[] {0, 1}))),
                IndexProtocol.Answer::decode,
                "01 07 00010203040506 02 01 03000105 0101090405 00 01000166 0000000000000003 01 0106 020001");
    }

    private static void check(Writable message, Function<ByteBuffer, Writable> decoder, String hex) {
        byte[] intact = ByteWriter.encode(message);
        assertThat(HexFormat.of().formatHex(intact)).isEqualTo(hex.replace(" ", ""));
        assertThat(ByteWriter.encode(decoder.apply(ByteBuffer.wrap(intact)))).isEqualTo(intact);
        Random random = new Random(1);
        for (int i = 0; i < 3_000; i++) {
            byte[] bytes =
                    Arrays.copyOf(intact, random.nextBoolean() ? intact.length : 1 + random.nextInt(intact.length));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                decoder.apply(ByteBuffer.wrap(bytes));
            } catch (MalformedMessageException expected) {
                assertThat(expected).hasMessageStartingWith("index ");
            }
        }
    }
}
