package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.SlotAnswer;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The latest changes of one watch in a run of slots. It is an entry in the first of them, and each change is one in the
 * slot of its key, named by watch, position, time and size; so this index can be made of the keys alone.
 */
final class History {
    /** What a change costs beside its bytes: its key, and its places in the store and in the indexes. */
    private static final int OVERHEAD_BYTES = 256;

    final UUID watch;
    final KeySelector keys;
    final int first;
    int last;

    /** All changes behind it are here. */
    ChangePosition floor;

    long untilMillis;
    long bytes;
    private final SystemEntries entries;
    private TreeMap<ChangePosition, byte[]> changes = new TreeMap<>();

    History(SystemEntries entries, KeySelector keys, CursorRange range, long untilMillis) {
        this.entries = entries;
        this.watch = Feeds.idOf(keys);
        this.keys = keys;
        this.first = range.first();
        this.last = range.last();
        this.floor = range.position();
        this.untilMillis = untilMillis;
    }

    static History load(SystemEntries entries, byte[] key) {
        return entries.get(key, in -> new History(entries, KeySelector.read(in), CursorRange.read(in), in.getLong()));
    }

    /** Takes the place of this one, in the shard's next state. */
    History in(SystemEntries next) {
        History same = new History(next, keys, new CursorRange(first, last, floor), untilMillis);
        same.changes = changes;
        same.bytes = bytes;
        return same;
    }

    /** Keeps the slots before this one, and returns a history of the others; saves both. */
    History divideBefore(int slot) {
        // The lower part is the one that is copied: a merge takes many small ones off.
        History upper = new History(entries, keys, new CursorRange(slot, last, floor), untilMillis);
        upper.changes = changes;
        upper.bytes = bytes;
        changes = new TreeMap<>();
        bytes = 0;
        last = slot - 1;
        for (var all = upper.changes.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<ChangePosition, byte[]> change = all.next();
            if (change.getKey().slot() < slot) {
                index(change.getValue());
                all.remove();
            }
        }
        upper.bytes -= bytes;
        upper.save();
        save();
        return upper;
    }

    /** Takes over the slots that follow, with their changes. Cursors between the two floors become too old. */
    void join(History next) {
        changes.putAll(next.changes);
        bytes += next.bytes;
        last = next.last;
        floor = floor.max(next.floor);
        untilMillis = Math.max(untilMillis, next.untilMillis);
        entries.remove(next.key());
        save();
    }

    void save() {
        entries.put(
                key(),
                out -> out.put(keys).put(new CursorRange(first, last, floor)).putLong(untilMillis),
                0);
    }

    void delete() {
        dropAll();
        entries.remove(key());
    }

    private byte[] key() {
        return ReservedKeys.system(ReservedKeys.FEED, first, ByteWriter.encode(this::putWatch));
    }

    private ByteWriter putWatch(ByteWriter out) {
        return out.putLong(watch.getMostSignificantBits()).putLong(watch.getLeastSignificantBits());
    }

    static UUID watchOf(byte[] changeKey) {
        ByteBuffer name = ReservedKeys.nameOf(changeKey);
        return new UUID(name.getLong(), name.getLong());
    }

    private static int sizeOf(byte[] changeKey) {
        ByteBuffer name = ReservedKeys.nameOf(changeKey);
        return OVERHEAD_BYTES + name.getInt(name.limit() - Integer.BYTES);
    }

    void append(KeyChange change) {
        int size = ByteWriter.sizeOf(change);
        ChangePosition at = change.position();
        if (size >= CommandLimits.MAX_VALUE_BYTES) {
            restartAt(at);
            return;
        }
        byte[] key = ReservedKeys.system(
                ReservedKeys.CHANGE,
                at.slot(),
                ByteWriter.encode(out -> putWatch(out)
                        .putLong(at.version())
                        .putLong(at.ordinal())
                        .putLong(entries.now())
                        .putInt(size)));
        entries.put(key, change, 0);
        index(key);
    }

    void index(byte[] changeKey) {
        ByteBuffer name = ReservedKeys.nameOf(changeKey);
        name.position(name.position() + 2 * Long.BYTES);
        changes.put(new ChangePosition(name.getLong(), name.getLong()), changeKey);
        bytes += sizeOf(changeKey);
    }

    /** When the change was made that would be dropped next; {@link Long#MAX_VALUE} if there is none. */
    long oldestMillis() {
        if (changes.isEmpty()) {
            return Long.MAX_VALUE;
        }
        ByteBuffer name = ReservedKeys.nameOf(changes.firstEntry().getValue());
        return name.getLong(name.limit() - Integer.BYTES - Long.BYTES);
    }

    /** Returns how many bytes that has freed; {@link #save} has to follow. */
    int dropOldest() {
        Map.Entry<ChangePosition, byte[]> oldest = changes.pollFirstEntry();
        entries.remove(oldest.getValue());
        int size = sizeOf(oldest.getValue());
        bytes -= size;
        floor = floor.max(oldest.getKey());
        return size;
    }

    /** Drops the changes that were made at or before the given log time. */
    void dropUpTo(long millis) {
        if (oldestMillis() <= millis) {
            while (oldestMillis() <= millis) {
                dropOldest();
            }
            save();
        }
    }

    private void dropAll() {
        while (!changes.isEmpty()) {
            dropOldest();
        }
    }

    /** Whoever has not seen all up to {@code position} has missed something. */
    void restartAt(ChangePosition position) {
        dropAll();
        floor = floor.max(position);
        save();
    }

    ChangePosition head() {
        return changes.isEmpty() ? floor : floor.max(changes.lastKey());
    }

    /**
     * About {@code mostBytes} of the changes behind a range within these slots; behind the last one the cursor is
     * {@code end}.
     */
    SlotAnswer.Changes.Part read(CursorRange range, ChangePosition end, long mostBytes) {
        List<KeyChange> found = new ArrayList<>();
        long left = mostBytes;
        ChangePosition reached = range.position();
        for (Map.Entry<ChangePosition, byte[]> change :
                changes.tailMap(reached, false).entrySet()) {
            if (left <= 0) {
                return new SlotAnswer.Changes.Part(found, new CursorRange(range.first(), range.last(), reached));
            }
            int slot = change.getKey().slot();
            if (slot >= range.first() && slot <= range.last()) {
                found.add(entries.get(change.getValue(), KeyChange::read));
                left -= sizeOf(change.getValue());
            }
            reached = change.getKey();
        }
        return new SlotAnswer.Changes.Part(found, new CursorRange(range.first(), range.last(), end.max(reached)));
    }
}
