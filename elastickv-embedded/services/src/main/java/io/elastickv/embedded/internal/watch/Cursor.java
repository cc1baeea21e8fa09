package io.elastickv.embedded.internal.watch;

import io.elastickv.api.KeySlot;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Records, for each slot that a watch covers, how far the subscriber has read the slot's changes. The text form is the
 * URL-safe Base64 encoding of {@code version u8 = 1 | cluster | watch i64 | ranges | CRC32C}.
 *
 * @param ranges consecutive slot ranges, or an empty list if the watch must start with a reset
 */
public record Cursor(String clusterId, long watch, List<CursorRange> ranges) implements WatchCursor {
    private static final int VERSION = 1;

    /** Returns a copy that has the given position in the given slots. */
    Cursor with(CursorRange changed) {
        List<CursorRange> all = new ArrayList<>(ranges.size() + 2);
        copy(0, changed.first() - 1, all);
        append(changed, all);
        copy(changed.last() + 1, KeySlot.COUNT, all);
        return new Cursor(clusterId, watch, all);
    }

    List<CursorRange> within(int first, int last) {
        List<CursorRange> part = new ArrayList<>();
        copy(first, last, part);
        return part;
    }

    private void copy(int first, int last, List<CursorRange> into) {
        for (CursorRange range : ranges) {
            if (range.first() >= first && range.last() <= last) {
                append(range, into);
            } else if (range.first() <= last && range.last() >= first) {
                append(
                        new CursorRange(Math.max(first, range.first()), Math.min(last, range.last()), range.position()),
                        into);
            }
        }
    }

    private static void append(CursorRange range, List<CursorRange> into) {
        int end = into.size() - 1;
        if (end >= 0 && into.get(end).position().equals(range.position())) {
            into.set(end, new CursorRange(into.get(end).first(), range.last(), range.position()));
        } else {
            into.add(range);
        }
    }

    @Override
    public String text() {
        byte[] fields = ByteWriter.encode(out -> out.putByte(VERSION)
                .putText(clusterId)
                .putLong(watch)
                .putVarint(ranges.size())
                .putEach(ranges, out::put));
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(ByteWriter.encode(out -> out.putRaw(fields).putInt(Hashes.crc32c(fields))));
    }

    static Cursor parse(String text) {
        try {
            Cursor cursor = ByteReader.decodeNext(
                    "a cursor",
                    ByteBuffer.wrap(Base64.getUrlDecoder().decode(text)),
                    in -> new Cursor(
                            in.expectVersion(VERSION).getText(),
                            in.getLong(),
                            in.getList(in.getCount(4), () -> CursorRange.read(in))));
            if (!cursor.text().equals(text)) {
                throw new IllegalArgumentException("the checksum does not match");
            }
            return cursor;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the cursor is damaged; use withState() to start again from the current state: " + e.getMessage(),
                    e);
        }
    }

    @Override
    public String toString() {
        return text();
    }

    /** Returns whether the change with the given slot and version lies at or before this cursor. */
    public boolean includes(int slot, long version) {
        for (CursorRange range : ranges) {
            if (range.first() <= slot && slot <= range.last()) {
                return version <= range.position().version();
            }
        }
        return false;
    }
}
