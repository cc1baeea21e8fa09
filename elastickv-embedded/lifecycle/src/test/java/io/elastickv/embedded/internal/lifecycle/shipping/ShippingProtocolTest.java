package io.elastickv.embedded.internal.lifecycle.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Chunk;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.NodeReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Read;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Shipped;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Split;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.ShippingGate;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class ShippingProtocolTest {
    private static final EntryId ENTRY = new EntryId(300, 2, 3);
    private static final Configuration MEMBERS = new Configuration(3, List.of("a"), List.of());
    private static final String MEMBERS_HEX = "10 01 0000000000000003 0001 000161 0000";

    @Test
    void aSurveyAndItsNoticeKeepTheirFormat() {
        Shipped shipped = new Shipped(Map.of(7, ENTRY), true, 9);
        check(shipped, Shipped::read, "01 01 07 ac020203 01 09");
        check(new Survey(100, shipped), Survey::read, "01 64 01 07 ac020203 01 09");
    }

    @Test
    void aReportKeepsItsFormat() {
        ShippingGate.Lead lead = new ShippingGate.Lead(new EntryId(5, 2, 3), ENTRY, MEMBERS, List.of("a"), true);
        List<ReplicaReport> replicas = List.of(
                new ReplicaReport(
                        7, "a", 2, true, 9, List.of(new SlotRange(16, 31)), List.of(new SlotRange(0, 15)), lead),
                new ReplicaReport(8, "a", 4, false, 0, List.of(), List.of(), null));
        check(
                new NodeReport("d", WaitMode.WHEN_ALONE, replicas),
                NodeReport::read,
                "01 000164 01 02 07 000161 02 01 09 01 0010001f 01 0000000f 01 050203 ac020203" + MEMBERS_HEX
                        + "01 000161 01 08 000161 04 00 00 00 00 00");
        check(new NodeReport("d", WaitMode.ALWAYS, List.of()), NodeReport::read, "01 000164 02 00");
    }

    @Test
    void aReadAndItsChunkKeepTheirFormat() {
        check(new Read(7, ENTRY, 301), Read::read, "01 07 ac020203 ad02");
        check(
                new Chunk(false, ENTRY, new byte[] {10, 11}, List.of(new Split(8, 6, MEMBERS))),
                Chunk::read,
                "01 00 ac020203 020a0b 01 08 06" + MEMBERS_HEX);
    }

    @Test
    void anOfferKeepsItsFormat() {
        check(
                new ShippingGate.Offer(7, ENTRY, List.of(new byte[] {10, 11})),
                ShippingProtocol::encodeOffer,
                ShippingProtocol::readOffer,
                "01 07 ac020203 01 020a0b");
    }

    private static <T extends Writable> void check(T message, Function<ByteReader, T> reader, String hex) {
        check(message, ShippingProtocol::encode, reader, hex);
    }

    private static <T> void check(T message, Function<T, byte[]> encoder, Function<ByteReader, T> reader, String hex) {
        byte[] golden = HexFormat.of().parseHex(hex.replace(" ", ""));
        assertThat(encoder.apply(message)).isEqualTo(golden);
        assertThat(encoder.apply(ShippingProtocol.decode(ByteBuffer.wrap(golden), reader)))
                .isEqualTo(golden);
        Mutations.check(
                golden,
                MalformedMessageException.class,
                bytes -> ShippingProtocol.decode(ByteBuffer.wrap(bytes), reader));
    }
}
