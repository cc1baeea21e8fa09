package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class OwnershipProtocolTest {
    private static void assertBytes(byte[] actual, String expected) {
        assertThat(HexFormat.of().formatHex(actual)).isEqualTo(expected.replace(" ", ""));
    }

    @Test
    void theBytesOfRequestsStay() {
        var split = new OwnershipProtocol.Split(1, 2, 3, 4, 5, 6);
        assertBytes(split.encode(), "00000001 0000000000000002 0000000000000003 0004 00000005 0000000000000006");
        assertThat(OwnershipProtocol.Split.decode(ByteBuffer.wrap(split.encode())))
                .isEqualTo(split);
        var give = new OwnershipProtocol.Give(1, 2, 3, 4, 5, 6, "n1");
        assertBytes(give.encode(), "00000001 0000000000000002 0000000000000003 0004 0005 00000006 6e31");
        assertThat(OwnershipProtocol.Give.decode(ByteBuffer.wrap(give.encode())))
                .isEqualTo(give);
        var absorb = new OwnershipProtocol.Absorb(1, 2, 3, 4, 5, "n1");
        assertBytes(absorb.encode(), "00000001 00000002 0000000000000003 0004 0005 6e31");
        assertThat(OwnershipProtocol.Absorb.decode(ByteBuffer.wrap(absorb.encode())))
                .isEqualTo(absorb);
    }

    @Test
    void theBytesOfAnOwnershipStay() {
        byte[] bytes = OwnershipProtocol.encode(
                new ShardStateMachine.Ownership(1, SlotRanges.of(2, 3), new GivenSlots(4, new SlotSpan(5, 6), 7, 0)));
        assertBytes(bytes, "0000000000000001 0001 0002 0003 01 0000000000000004 0005 0006 00000007");
        assertThat(OwnershipProtocol.ownership(bytes))
                .isEqualTo(
                        new Ownership(1, List.of(new SlotRange(2, 3)), new Ownership.Given(4, new SlotRange(5, 6), 7)));
    }

    @Test
    void slotsAreNotAbsorbedWithoutALeader() {
        byte[] bytes = new OwnershipProtocol.Absorb(1, 2, 3, 4, 5, "").encode();
        assertThatThrownBy(() -> OwnershipProtocol.Absorb.decode(ByteBuffer.wrap(bytes)))
                .hasMessageContaining("no leader is named");
    }
}
