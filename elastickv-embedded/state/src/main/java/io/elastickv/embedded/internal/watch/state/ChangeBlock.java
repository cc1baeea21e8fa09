package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * Describes a block: an internal entry of the store that holds consecutive changes from the history of a watch. All
 * components of this record are encoded in the entry's key. A history can therefore be indexed without reading any
 * values.
 *
 * <p>The changes in one block can belong to different slots. The block is stored in the highest of those slots, which
 * has two advantages:
 *
 * <ul>
 *   <li>The amount of data in each slot stays steady. A block of a busy watch holds changes from many slots, so its
 *       highest slot is nearly always near the top of the range. Those few slots receive new blocks as old blocks are
 *       dropped. If blocks were stored in random slots, the storage engine would repeatedly grow and shrink each slot's
 *       table.
 *   <li>During a shard merge, a block of changes never moves to the other shard before the slots that the changes
 *       belong to. For example, a block with changes of slots 3 and 9 is stored in slot 9. A merge moves the lowest
 *       slots first, so slot 3 has already moved when the block moves.
 * </ul>
 *
 * <p>A block that holds a single change is stored in the format of cluster version 2. A block that holds several
 * changes needs additional fields in its key, and may be written only from cluster version 3 on.
 *
 * @param key the key of the system entry
 * @param first the position of the first change
 * @param last the position of the last change
 * @param lowestSlot the lowest slot of any change
 * @param highestSlot the highest slot of any change
 * @param firstMillis the log time of the first change
 * @param bytes the sum of {@link RecordedChange#bytes} over all changes
 * @param count the number of changes
 */
record ChangeBlock(
        byte[] key,
        ChangePosition first,
        ChangePosition last,
        int lowestSlot,
        int highestSlot,
        long firstMillis,
        int bytes,
        int count) {

    /** Returns the block that is stored under a key. */
    static ChangeBlock ofKey(byte[] key) {
        ByteBuffer name = ReservedKeys.nameOf(key);
        name.position(name.position() + 2 * Long.BYTES);
        ChangePosition first = new ChangePosition(name.getLong(), name.getLong());
        long millis = name.getLong();
        int bytes = RecordedChange.OVERHEAD_BYTES + name.getInt();
        if (!name.hasRemaining()) {
            return new ChangeBlock(key, first, first, first.slot(), first.slot(), millis, bytes, 1);
        }
        ChangePosition last = new ChangePosition(name.getLong(), name.getLong());
        return new ChangeBlock(key, first, last, name.getShort(), name.getShort(), millis, bytes, name.getShort());
    }

    /** Returns the ID of the watch that the block with the given key belongs to. */
    static UUID watchOf(byte[] key) {
        ByteBuffer name = ReservedKeys.nameOf(key);
        return new UUID(name.getLong(), name.getLong());
    }

    boolean hasOneChange() {
        return count == 1;
    }

    /** Returns the approximate memory that the entry uses in the store. */
    int storedBytes() {
        return bytes - (count - 1) * RecordedChange.OVERHEAD_BYTES;
    }

    /** Reads the changes from the store. */
    List<RecordedChange> read(SystemEntries entries) {
        if (hasOneChange()) {
            return List.of(new RecordedChange(entries.get(key, KeyChange::read), firstMillis, bytes));
        }
        return entries.get(key, in -> readChanges(in, count, firstMillis));
    }

    /** Reads the changes of a block that has more than one change. */
    static List<RecordedChange> readChanges(ByteReader in, int count, long firstMillis) {
        return in.getList(count, () -> {
            long millis = firstMillis + in.getZigzag();
            return new RecordedChange(KeyChange.read(in), millis);
        });
    }
}
