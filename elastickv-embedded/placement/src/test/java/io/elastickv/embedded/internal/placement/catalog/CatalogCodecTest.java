package io.elastickv.embedded.internal.placement.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class CatalogCodecTest {
    private static final String SHARD_AND_EPOCH = " 00000001 0000000000000002 ";

    @Test
    void theBytesOfEachKindOfOperationStay() {
        assertBytes(new Operation.AddReplica(1, 2, "a"), "01" + SHARD_AND_EPOCH + "000161");
        assertBytes(new Operation.RemoveReplica(1, 2, "a"), "02" + SHARD_AND_EPOCH + "000161");
        assertBytes(new Operation.MoveReplica(1, 2, "a", "b"), "03" + SHARD_AND_EPOCH + "000161 000162");
        assertBytes(new Operation.ReplaceDeadReplica(1, 2, "a", "b"), "04" + SHARD_AND_EPOCH + "000161 000162");
        assertBytes(new Operation.TransferLeader(1, 2, "a", "b"), "05" + SHARD_AND_EPOCH + "000161 000162");
        assertBytes(
                new Operation.SplitShard(1, 2, List.of(new SlotRange(3, 4)), "a"),
                "06" + SHARD_AND_EPOCH + "00000001 0003 0004 01 000161");
        assertBytes(new Operation.MergeShards(1, 2, 3, 4), "07" + SHARD_AND_EPOCH + "00000003 0000000000000004");
        assertBytes(new Operation.RelieveKey(1, 2, 3, Bytes.utf8("a")), "08" + SHARD_AND_EPOCH + "0003 00000001 61");
        assertBytes(new Operation.EndRelief(1, 2, 3, Bytes.utf8("a")), "09" + SHARD_AND_EPOCH + "0003 00000001 61");
        assertBytes(new Operation.ReleaseNode("a"), "0a 000161");
    }

    private static void assertBytes(Operation operation, String expected) {
        // The reason contains a character that modified UTF-8 encodes differently from standard UTF-8.
        PastOperation past = new PastOperation(7, operation, "\0", "", 8, PastOperation.Outcome.DONE, "", 9);
        byte[] bytes = CatalogCodec.encode(past);
        String whole = "01 0000000000000007" + expected + "0002c080 0000 0000000000000008 01 0000 0000000000000009";
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(whole.replace(" ", ""));
        assertThat(CatalogCodec.past("key", bytes)).isEqualTo(past);
    }
}
