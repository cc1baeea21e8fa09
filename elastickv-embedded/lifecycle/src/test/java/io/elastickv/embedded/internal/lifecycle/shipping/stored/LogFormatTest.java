package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.Mutations;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the bytes that docs/formats/shipped-log.md specifies. */
final class LogFormatTest {
    private static final String SEGMENT = "log-1-000000000000-0";
    private static final String TAIL = "log-tail-0";
    private static final String BATCH = "01 07 05 02 020a0b 00 02 00000000000003e8 01 07 060203 01 05 01 09";
    private static final String TAG = "0010312d3030303030303030303030302e34";
    private static final String HEAD =
            "01 000e312d303030303030303030303030 04 000163 01 07 060203 01 05 00000000000003e8 808004"
                    + "00 01 01 00 000e312d303030303030303030303030 00000000000007d0 01 01"
                    + "00186c6f672d312d3030303030303030303030302d6261736531 01 0701 00 2a 01 00000000000003e8"
                    + "00186c6f672d312d3030303030303030303030302d6261736531 01 0701 00 2a 01 00000000000003e8";
    private static final Map<Integer, Position> POSITIONS = Map.of(7, new Position(new EntryId(6, 2, 3), true, 4));

    private static final Retention RETENTION = new Retention(0, 2, 60_000, true);

    private final MemoryPlace place = new MemoryPlace();

    @BeforeEach
    void writeASegmentAndATailRecord() throws IOException {
        Environment zeros = new Environment() {
            @Override
            public RandomGenerator secureRandom() {
                return () -> 0;
            }
        };
        ShippedLogWriter writer = ShippedLogWriter.open(place, zeros, () -> {}, false);
        writer.restart("c", Map.of(), false, 0);
        writer.publish(writer.beginBase(0), new TreeMap<>(Map.of(7, 1)), 42, 0, RETENTION);
        commit(writer);
        writer.retainIfDue(2_000, RETENTION);
        commit(writer);
    }

    private static void commit(ShippedLogWriter writer) throws IOException {
        writer.add(ByteWriter.encode(LogItems.run(7, 5, List.of(new byte[] {10, 11}, new byte[0]))));
        writer.commit(1_000, POSITIONS, List.of(9));
    }

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    private static String text(String hex) {
        return "elastickv-log " + Base64.getEncoder().encodeToString(bytes(hex));
    }

    @Test
    void theWriterKeepsTheFormat() {
        assertThat(place.streams.get(SEGMENT)).isEqualTo(bytes("90fb5805 01" + BATCH));
        assertThat(place.records.get(TAIL).text()).isEqualTo(text("c3fca827 01" + TAG + BATCH));
        assertThat(place.records.get("log").text()).isEqualTo(text("daea6bce 01" + HEAD));
    }

    @Test
    void theSecondFormatAppendsTheHistory() throws IOException {
        String history = "0000000000000001 02 0000000000000003 0000000000000004 05 01"
                + "000162 01 0701 00 2a 00 0000000000000006 01 0000000000000007 0000000000000008 09 01 00"
                + "01 000162 01";
        LogHead head = parseHead(bytes(HEAD + history));
        RestorePoint.Base base = new RestorePoint.Base("b", new TreeMap<>(Map.of(7, 1)), 0, 42);
        LogPeriod period = new LogPeriod(new RestorePoint(base, 0, 6), new RestorePoint(base, 1, 7), 8, 9, true, false);
        assertThat(head.history.closed).containsExactly(period);
        assertThat(head.history.periods().get(1).first()).isEqualTo(new RestorePoint(head.base, 2, 3));
        assertThat(head.history.spareState()).contains(new RestorePoint(base, 0, 1));
        assertThat(head.history.isReadable(period.last())).isFalse();
        assertThat(Base64.getDecoder().decode(head.toText("log").split(" ")[1])).endsWith(bytes("02" + HEAD + history));
        Mutations.check(bytes(HEAD + history), DamagedLogException.class, LogFormatTest::parseHead);
    }

    private static LogHead parseHead(byte[] content) throws DamagedLogException {
        return LogHead.parse("log", new MeetingStore.Entry(LogItems.toText("log", 2, out -> out.putRaw(content)), ""));
    }

    @Test
    void theReaderFindsEveryField() throws IOException {
        ShippedLog log = ShippedLog.read(place);
        assertThat(ByteWriter.encode(log.head)).isEqualTo(bytes(HEAD));
        assertThat(log.tail).containsExactly(bytes(BATCH));
        assertThat(log.positions()).isEqualTo(POSITIONS);
        assertThat(log.isCompleteFor("c")).isTrue();
        assertThat(log.isCompleteFor("d")).isFalse();
    }

    @Test
    void theChecksumCoversEveryByteAndTheName() {
        byte[] segment = place.streams.get(SEGMENT);
        Mutations.check(segment, DamagedLogException.class, changed -> {
            LogItems.unwrap(SEGMENT, changed, ByteReader::getRest);
            assertThat(changed).isEqualTo(segment);
        });
        assertThatThrownBy(() -> LogItems.unwrap(SEGMENT + "0", segment, ByteReader::getRest))
                .isInstanceOf(DamagedLogException.class);
    }

    @Test
    void aLogWithADamagedTailRecordIsNotComplete() throws IOException {
        place.records.put(TAIL, new MeetingStore.Entry("elastickv-log ?", ""));
        assertThat(ShippedLog.read(place).isCompleteFor("c")).isFalse();
    }

    @Test
    void aMalformedHeadCountsAsDamage() {
        Mutations.check(bytes(HEAD), DamagedLogException.class, changed -> {
            place.records.put("log", new MeetingStore.Entry(LogItems.toText("log", 1, out -> out.putRaw(changed)), ""));
            LogHead.fetch(place);
        });
    }

    @Test
    void aMalformedSegmentCountsAsDamage() {
        try (ExportStorage storage = new ExportStorage();
                LogReplay replay = new LogReplay(Environment.SYSTEM, Runnable::run, null, storage)) {
            Mutations.check(bytes(BATCH), DamagedLogException.class, replay::applyItems);
        }
    }
}
