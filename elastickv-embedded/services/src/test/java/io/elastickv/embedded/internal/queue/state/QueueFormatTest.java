package io.elastickv.embedded.internal.queue.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.queue.QueueCalls;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.transaction.CallResult;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Pins the stored entries of queues and the messages of the queue function. */
class QueueFormatTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final Receipt RECEIPT = new Receipt(2, 3, 4, true, 5);
    private static final String RECEIPT_HEX = "0000000000000002" + "0000000000000003" + "040105";
    private static final QueueRequest REQUEST = new QueueRequest(
            List.of(new QueueRequest.Enqueue(Bytes.utf8("a"), 7, null, 0, 0, Map.of())),
            List.of(new QueueRequest.Settlement(Action.REQUEUE, RECEIPT, 8)),
            List.of(new QueueRequest.Demand(9, 10, 11)));
    private static final QueueAnswer ANSWER =
            new QueueAnswer(List.of(6L), List.of(true), List.of(List.of(RECEIPT)), new QueueAnswer.Empty(7, 8));
    private static final MessageTimer TIMER = new MessageTimer(Index.RECEIVED, 1, 2, 3, 4, 5, true, null, null);
    private static final MessageTimer DETAILED_TIMER =
            new MessageTimer(Index.LAST_DELIVERY, 1, 2, 3, 4, 5, true, "k", "r");
    private static final QueueRequest NEW_REQUEST = new QueueRequest(
            List.of(new QueueRequest.Enqueue(Bytes.utf8("a"), 7, "k", 8, 9, Map.of())),
            List.of(new QueueRequest.Settlement(Action.REQUEUE_BY_ID, RECEIPT, 8, "r")),
            List.of());
    private static final long NEW_ID = 1L << 62;
    private static final StoredMessage MESSAGE = new StoredMessage(Bytes.utf8("a"), 7, "k", Map.of());

    private static String hex(Bytes bytes) {
        return HEX.formatHex(bytes.toByteArray());
    }

    @Test
    void keysHaveTheDocumentedLayout() {
        QueueKeys keys = new QueueKeys("q");
        List<Bytes> all = List.of(
                keys.head,
                keys.message(2),
                keys.locator(2),
                keys.gap(2),
                keys.deduplication("k"),
                keys.timer(Index.SCHEDULED, 1, 2),
                keys.timer(Index.RECEIVED, 1, 2),
                keys.timer(Index.LAST_DELIVERY, 1, 2));
        String id = "0000000000000002";
        String timeAndId = "0000000000000001" + id;
        assertThat(all.stream().map(key -> HEX.formatHex(HiddenKeys.nameOf(key))))
                .containsExactly(
                        "017168",
                        "01716d" + id,
                        "017165" + id,
                        "017167" + id,
                        "01716400016b",
                        "017173" + timeAndId,
                        "017172" + timeAndId,
                        "01716c" + timeAndId);
        assertThat(all)
                .allMatch(key -> HiddenKeys.spaceOf(key) == 0x19 && KeySlot.of(key) == KeySlot.of(Bytes.utf8("q")));
        assertThat(QueueKeys.of(keys.message(2)).name).isEqualTo("q");
    }

    @Test
    void valuesHaveTheDocumentedLayout() {
        String head = "01" + "0000000000000004".repeat(2) + "0000000000000005" + "0000000000000000" + "0009";
        QueueHead counters = QueueHead.create(16, true);
        counters.nothingDueBeforeMillis = 9;
        assertThat(hex(counters.encode())).isEqualTo(head);
        assertThat(hex(QueueHead.decode(Bytes.copyOf(HEX.parseHex(head))).encode()))
                .isEqualTo(head);
        assertThat(hex(TIMER.encode())).isEqualTo("01" + "0000000000000003" + "040501");
        assertThat(MessageTimer.decode(Index.RECEIVED, 1, 2, TIMER.encode())).isEqualTo(TIMER);
    }

    @Test
    void theHeadersOfATraceHaveTheDocumentedLayout() {
        Map<String, String> headers = Map.of("k", "v");
        String pairs = "01" + "00016b" + "000176";
        var message = new StoredMessage(Bytes.utf8("a"), 7, null, headers);
        var request = new QueueRequest(
                List.of(new QueueRequest.Enqueue(Bytes.utf8("a"), 7, null, 0, 0, headers)), List.of(), List.of());
        assertThat(hex(message.encode(NEW_ID))).isEqualTo("020700" + pairs + "61");
        assertThat(StoredMessage.decode(NEW_ID, message.encode(NEW_ID))).isEqualTo(message);
        assertThat(HEX.formatHex(ByteWriter.encode(request))).isEqualTo("03" + "01016107000000" + pairs + "0000");
        assertThat(ByteReader.decode("request", ByteWriter.encode(request), QueueRequest::read))
                .isEqualTo(request);
    }

    @Test
    void callsHaveTheDocumentedLayout() {
        byte[] request = ByteWriter.encode(REQUEST);
        byte[] answer = ByteWriter.encode(ANSWER);
        assertThat(HEX.formatHex(request)).isEqualTo("01" + "01016107" + "0104" + RECEIPT_HEX + "08" + "01090a0b");
        assertThat(HEX.formatHex(answer))
                .isEqualTo("01" + "010000000000000006" + "0101" + "0101" + RECEIPT_HEX + "01000000000000000708");
        assertThat(ByteReader.decode("request", request, QueueRequest::read)).isEqualTo(REQUEST);
        assertThat(ByteReader.decode("answer", answer, QueueAnswer::read)).isEqualTo(ANSWER);
    }

    @Test
    void theFormatsOfTheFourthVersionHaveTheDocumentedLayout() {
        QueueHead counters = QueueHead.create(16, false);
        counters.lastKeyedId = 6;
        counters.lastGapId = 7;
        counters.sizeBound = 8;
        String head = "02" + "4000000000000002".repeat(2) + "4000000000000003" + "0000000000000000" + "0000"
                + "0000000000000006" + "0000000000000007" + "0000000000000008";
        assertThat(hex(QueueHead.decode(counters.encode()).encode())).isEqualTo(head);
        assertThat(hex(DETAILED_TIMER.encode())).isEqualTo("02" + "0000000000000003" + "040501" + "0100016b01000172");
        assertThat(MessageTimer.decode(Index.LAST_DELIVERY, 1, 2, DETAILED_TIMER.encode()))
                .isEqualTo(DETAILED_TIMER);
        assertThat(hex(MESSAGE.encode(NEW_ID))).isEqualTo("0107" + "0100016b" + "61");
        assertThat(StoredMessage.decode(NEW_ID, MESSAGE.encode(NEW_ID))).isEqualTo(MESSAGE);
        assertThat(hex(MESSAGE.encode(NEW_ID - 1))).isEqualTo("61");
        byte[] request = ByteWriter.encode(NEW_REQUEST);
        assertThat(HEX.formatHex(request))
                .isEqualTo("02" + "01016107" + "0100016b0809" + "0106" + RECEIPT_HEX + "0801000172" + "00");
        assertThat(ByteReader.decode("request", request, QueueRequest::read)).isEqualTo(NEW_REQUEST);
    }

    @Test
    void anImportRecognizesTheEntriesThatNeedTheFourthVersion() {
        QueueKeys keys = new QueueKeys("q");
        assertThat(List.of(
                        QueueBackups.needsExtendedQueues(
                                keys.head, QueueHead.create(-1, false).encode()),
                        QueueBackups.needsExtendedQueues(keys.timer(DETAILED_TIMER), DETAILED_TIMER.encode()),
                        QueueBackups.needsExtendedQueues(
                                keys.head, QueueHead.create(1, true).encode()),
                        QueueBackups.needsExtendedQueues(keys.timer(TIMER), TIMER.encode())))
                .containsExactly(true, true, false, false);
    }

    @Test
    void aThousandImportsInARowKeepTheIdsFarApart() {
        Random random = new Random(1);
        QueueHead head = QueueHead.create(-1, false);
        for (int i = 0; i < 1_000; i++) {
            long next = head.distantId(random.nextLong(), false);
            assertThat(next).isEven().isGreaterThan(head.nextId + (1L << 40));
            IdGaps.jump(new QueueKeys("q"), head, next, (key, value) -> {});
        }
    }

    @Test
    void theLargestAnswerCanBeStoredForARepeatedCall() {
        Receipt longest = new Receipt(-1, -1, Long.MAX_VALUE, true, Integer.MAX_VALUE);
        QueueAnswer largest = new QueueAnswer(
                Collections.nCopies(QueueCalls.MAX_OPERATIONS, -1L),
                Collections.nCopies(QueueCalls.MAX_OPERATIONS, true),
                Collections.nCopies(StoredQueue.MAX_DELIVERIES_PER_CALL, List.of(longest)),
                new QueueAnswer.Empty(-1, Long.MAX_VALUE));
        assertThat(ByteWriter.sizeOf(largest)).isLessThanOrEqualTo(CallResult.MAX_STORED_BYTES);
    }

    @Test
    void damagedBytesAreReportedAsMalformed() {
        fuzz(ByteWriter.encode(REQUEST), bytes -> ByteReader.decode("request", bytes, QueueRequest::read));
        fuzz(ByteWriter.encode(ANSWER), bytes -> ByteReader.decode("answer", bytes, QueueAnswer::read));
        fuzz(TIMER.encode().toByteArray(), bytes -> MessageTimer.decode(Index.RECEIVED, 1, 2, Bytes.copyOf(bytes)));
        fuzz(ByteWriter.encode(NEW_REQUEST), bytes -> ByteReader.decode("request", bytes, QueueRequest::read));
        fuzz(
                DETAILED_TIMER.encode().toByteArray(),
                bytes -> MessageTimer.decode(Index.RECEIVED, 1, 2, Bytes.copyOf(bytes)));
        fuzz(MESSAGE.encode(NEW_ID).toByteArray(), bytes -> StoredMessage.decode(NEW_ID, Bytes.copyOf(bytes)));
        fuzz(QueueHead.create(16, false).encode().toByteArray(), bytes -> QueueHead.decode(Bytes.copyOf(bytes)));
    }

    private static void fuzz(byte[] valid, Consumer<byte[]> decoder) {
        Random random = new Random(1);
        for (int i = 0; i < 1_000; i++) {
            byte[] damaged = Arrays.copyOf(valid, i % 2 == 0 ? valid.length : 1 + random.nextInt(valid.length));
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            Throwable failure = catchThrowable(() -> decoder.accept(damaged));
            assertThat(failure == null || failure instanceof MalformedMessageException)
                    .as("%s gave %s", HEX.formatHex(damaged), failure)
                    .isTrue();
        }
    }
}
