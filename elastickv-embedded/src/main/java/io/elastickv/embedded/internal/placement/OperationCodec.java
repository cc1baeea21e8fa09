package io.elastickv.embedded.internal.placement;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.plan.Operation;
import java.util.List;

/** The bytes of an operation within a record: its kind, then its fields in the order in which they are declared. */
final class OperationCodec {

    private static final int ADD = 1;
    private static final int REMOVE = 2;
    private static final int MOVE = 3;
    private static final int REPLACE = 4;
    private static final int TRANSFER = 5;
    private static final int SPLIT = 6;
    private static final int MERGE = 7;
    private static final int RELIEVE = 8;
    private static final int END_RELIEF = 9;
    private static final int RELEASE = 10;

    private OperationCodec() {}

    static void write(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.ReleaseNode release) {
            out.putByte(RELEASE);
            out.putText(release.node());
        } else if (operation instanceof Operation.AddReplica add) {
            begin(out, ADD, add);
            out.putText(add.node());
        } else if (operation instanceof Operation.RemoveReplica remove) {
            begin(out, REMOVE, remove);
            out.putText(remove.node());
        } else if (operation instanceof Operation.MoveReplica move) {
            begin(out, MOVE, move);
            out.putText(move.from());
            out.putText(move.to());
        } else if (operation instanceof Operation.ReplaceDeadReplica replace) {
            begin(out, REPLACE, replace);
            out.putText(replace.dead());
            out.putText(replace.to());
        } else if (operation instanceof Operation.TransferLeader transfer) {
            begin(out, TRANSFER, transfer);
            out.putText(transfer.from());
            out.putText(transfer.to());
        } else if (operation instanceof Operation.SplitShard split) {
            begin(out, SPLIT, split);
            out.putInt(split.childSlots().size());
            for (SlotRange range : split.childSlots()) {
                CatalogCodec.writeRange(out, range);
            }
            out.putOptionalText(split.childLeader());
        } else if (operation instanceof Operation.MergeShards merge) {
            begin(out, MERGE, merge);
            out.putInt(merge.right());
            out.putLong(merge.rightEpoch());
        } else if (operation instanceof Operation.RelieveKey relieve) {
            begin(out, RELIEVE, relieve);
            out.putShort(relieve.slot());
            CatalogCodec.writeBytes(out, relieve.key());
        } else if (operation instanceof Operation.EndRelief end) {
            begin(out, END_RELIEF, end);
            out.putShort(end.slot());
            CatalogCodec.writeBytes(out, end.key());
        } else {
            throw new IllegalArgumentException("operation of the kind " + operation.getClass());
        }
    }

    private static void begin(ByteWriter out, int kind, Operation.OfShard operation) {
        out.putByte(kind);
        out.putInt(operation.shard());
        out.putLong(operation.epoch());
    }

    static Operation read(ByteReader in) {
        int kind = in.getByte();
        if (kind == RELEASE) {
            return new Operation.ReleaseNode(in.getText());
        }
        if (kind < ADD || kind > END_RELIEF) {
            throw new IllegalArgumentException("operation of kind " + kind + " is not known");
        }
        int shard = in.getInt();
        long epoch = in.getLong();
        return switch (kind) {
            case ADD -> new Operation.AddReplica(shard, epoch, in.getText());
            case REMOVE -> new Operation.RemoveReplica(shard, epoch, in.getText());
            case MOVE -> new Operation.MoveReplica(shard, epoch, in.getText(), in.getText());
            case REPLACE -> new Operation.ReplaceDeadReplica(shard, epoch, in.getText(), in.getText());
            case TRANSFER -> new Operation.TransferLeader(shard, epoch, in.getText(), in.getText());
            case SPLIT -> new Operation.SplitShard(shard, epoch, ranges(in), in.getOptionalText());
            case MERGE -> new Operation.MergeShards(shard, epoch, in.getInt(), in.getLong());
            case RELIEVE -> new Operation.RelieveKey(shard, epoch, in.getShort(), CatalogCodec.readBytes(in));
            default -> new Operation.EndRelief(shard, epoch, in.getShort(), CatalogCodec.readBytes(in));
        };
    }

    private static List<SlotRange> ranges(ByteReader in) {
        List<SlotRange> ranges = in.getList(in.getInt(), () -> CatalogCodec.readRange(in));
        return ranges;
    }
}
