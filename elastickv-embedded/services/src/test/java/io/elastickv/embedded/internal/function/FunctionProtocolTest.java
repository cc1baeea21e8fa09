package io.elastickv.embedded.internal.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.transaction.CallId;
import io.elastickv.embedded.internal.transaction.CallResult;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FunctionProtocolTest {

    private static final Bytes KEY = Bytes.utf8("k");
    private static final FunctionRequest WITH_ID = new FunctionRequest(
            "f", true, false, List.of(KEY, Bytes.utf8("l")), Bytes.utf8("a"), 5, new CallId(1, 2, 3, 4, true));

    private static String hex(FunctionRequest request) {
        return HexFormat.of().formatHex(ByteWriter.encode(request));
    }

    @Test
    void requestsKeepTheirBytes() {
        FunctionRequest released = new FunctionRequest("f", false, false, List.of(KEY), Bytes.utf8("a"), 5, null);
        assertThat(hex(released)).isEqualTo("01" + "000166" + "016b" + "0161" + "0000000000000005");
        assertThat(hex(WITH_ID))
                .isEqualTo("02" + "000166" + "0102" + "016b016c" + "0161" + "0000000000000005" + "0000000000000001"
                        + "02030401");
        for (FunctionRequest request : List.of(released, WITH_ID)) {
            assertThat(ByteReader.decode("a call", ByteWriter.encode(request), FunctionRequest::read))
                    .isEqualTo(request);
        }
    }

    @Test
    void aDamagedRequestIsDecodedOrRefusedAsMalformed() {
        Random random = new Random(37);
        byte[] valid = ByteWriter.encode(WITH_ID);
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] damaged =
                    Arrays.copyOf(valid, random.nextInt(4) == 0 ? 1 + random.nextInt(valid.length) : valid.length);
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            try {
                assertThat(ByteReader.decode("a call", damaged, FunctionRequest::read)
                                .keys())
                        .isNotEmpty();
            } catch (MalformedMessageException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 4_999);
    }

    @Test
    void aChannelReportsItsOldestCallAndIsReusedWhenItIsEmpty() {
        CallChannels channels = new CallChannels(7);
        CallChannels.Registration first = channels.begin(Bytes.utf8("{s}a"));
        CallChannels.Registration second = channels.begin(Bytes.utf8("{s}a"));
        channels.end(second, 0);
        CallChannels.Registration third = channels.begin(Bytes.utf8("{s}a"));
        assertThat(third.id).isEqualTo(new CallId(7, 0, 3, 1, false));
        assertThat(channels.begin(Bytes.utf8("{s}b")).id).isEqualTo(new CallId(7, 1, 4, 4, false));

        channels.end(first, 0);
        channels.end(third, 0);
        assertThat(channels.begin(Bytes.utf8("{s}c")).id).isEqualTo(new CallId(7, 0, 5, 5, false));
    }

    @Test
    void theOldestLargeResultsAreRemovedWithoutEndingLaterCalls() {
        CallChannels channels = new CallChannels(7);
        int bytes = CallResult.MAX_STORED_BYTES;
        int kept = (int) (CallChannels.MAX_IDLE_BYTES / bytes);
        List<Bytes> keys = IntStream.range(0, kept + 1)
                .mapToObj(i -> Bytes.utf8("{s}" + i))
                .toList();
        List<CallChannels.Registration> calls =
                keys.stream().map(channels::begin).toList();
        calls.subList(0, kept)
                .forEach(call -> assertThat(channels.end(call, bytes)).isEmpty());
        CallChannels.Registration later = channels.begin(keys.get(0));

        assertThat(channels.end(calls.get(kept), bytes)).singleElement().satisfies(removed -> {
            assertThat(removed.id().channel()).isEqualTo(later.id.channel());
            assertThat(removed.id().endedBelow()).isBetween(calls.get(0).id.sequence() + 1, later.id.sequence());
        });
    }

    @Test
    void aChannelHoldsAtMostSixtyFourCalls() {
        CallChannels channels = new CallChannels(7);
        assertThat(IntStream.range(0, 130)
                        .map(i -> channels.begin(KEY).id.channel())
                        .toArray())
                .containsExactly(IntStream.range(0, 130).map(i -> i / 64).toArray());
    }
}
