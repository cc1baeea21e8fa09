package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Divides the keys of a large slot into consecutive segments, and keeps exact counters for each segment. Counting a
 * range then reads only the keys of the two segments in which the range begins and ends. The store's lock guards this
 * class.
 *
 * <p>Every write updates the counters of its segment. {@link SegmentDivider} divides the segments that have grown too
 * large, and a segment that has become small joins its predecessor.
 */
final class Segments {
    /** The number of keys in a new segment. */
    static final int KEYS = 1_024;

    /** A segment is divided when it has more keys than this. */
    static final int MAX_KEYS = 2 * KEYS;

    private static final int SEGMENT_OVERHEAD_BYTES = 120;

    /**
     * A point in the slot's history, which links to the change that followed. A reader of a snapshot keeps its moment
     * to undo the later changes. The garbage collector frees the moments that no reader needs.
     */
    static final class Moment {
        private @Nullable Change following;
    }

    /** The key is null if a whole range was removed. */
    private record Change(byte @Nullable [] key, Counts removed, Moment next) {}

    /** The counters of some consecutive keys. */
    record Part(KeyInterval keys, Counts counts) {}

    /** Maps the start of each segment to its counters. The first segment starts at the empty key. */
    private final NavigableMap<byte[], Counts> segments = new TreeMap<>(KeyInterval.order(false));

    private Moment now = new Moment();
    private long heapBytes;

    /** Creates one segment for all entries of a slot. */
    Segments(Counts all) {
        insert(Rows.NOTHING, new Counts()).add(all, 1);
    }

    Moment now() {
        return now;
    }

    long heapBytes() {
        return heapBytes;
    }

    private Counts insert(byte[] start, Counts counts) {
        segments.put(start, counts);
        heapBytes += SEGMENT_OVERHEAD_BYTES + start.length;
        return counts;
    }

    private Map.Entry<byte[], Counts> segmentOf(byte[] key) {
        return Objects.requireNonNull(segments.floorEntry(key));
    }

    private void joinPredecessor(byte[] start) {
        Counts joining = Objects.requireNonNull(segments.remove(start));
        segmentOf(start).getValue().add(joining, 1);
        heapBytes -= SEGMENT_OVERHEAD_BYTES + start.length;
    }

    /** Records that the entry of a key has changed. {@code removed} is negative for an insertion. */
    void changed(byte[] key, Counts removed) {
        Map.Entry<byte[], Counts> segment = segmentOf(key);
        segment.getValue().add(removed, -1);
        if (removed.keys > 0 && segment.getValue().keys < KEYS / 4) {
            Map.Entry<byte[], Counts> previous = segments.lowerEntry(segment.getKey());
            if (previous != null && (segment.getValue().keys == 0 || previous.getValue().keys < KEYS)) {
                joinPredecessor(segment.getKey());
            }
        }
        record(key, removed);
    }

    /** Records that all keys of an interval have been removed. The remains of its segments become one segment. */
    void removed(KeyInterval keys, Counts removed) {
        for (byte[] start = segments.higherKey(keys.from());
                start != null && keys.contains(start);
                start = segments.higherKey(start)) {
            joinPredecessor(start);
        }
        segmentOf(keys.from()).getValue().add(removed, -1);
        record(null, removed);
    }

    private void record(byte @Nullable [] key, Counts removed) {
        Moment next = new Moment();
        now.following = new Change(key, removed, next);
        now = next;
    }

    /** Visits the changes after a moment. Returns false if they are unknown because a range was removed. */
    private static boolean forEachChange(Moment since, BiConsumer<byte[], Counts> visitor) {
        for (Change change = since.following; change != null; change = change.next.following) {
            if (change.key == null) {
                return false;
            }
            visitor.accept(change.key, change.removed);
        }
        return true;
    }

    /** Returns the sum of the segments within an interval as of a moment, or null if there is no such sum. */
    @Nullable
    Part sumWithin(KeyInterval keys, Moment moment) {
        byte[] from = segments.ceilingKey(keys.from());
        byte[] to = keys.to() == null ? null : segmentOf(keys.to()).getKey();
        if (from == null || new KeyInterval(from, to).isEmpty()) {
            return null;
        }
        Part sum = new Part(new KeyInterval(from, to), new Counts());
        (to == null ? segments.tailMap(from) : segments.subMap(from, to))
                .values()
                .forEach(counts -> sum.counts.add(counts, 1));
        return forEachChange(moment, (key, removed) -> sum.counts.add(removed, sum.keys.contains(key) ? 1 : 0))
                ? sum
                : null;
    }

    boolean isTooLargeAt(byte[] key) {
        return segmentOf(key).getValue().keys > MAX_KEYS;
    }

    /** Returns the interval of the segment that contains a key. */
    KeyInterval intervalAt(byte[] key) {
        return new KeyInterval(segmentOf(key).getKey(), segments.higherKey(key));
    }

    /**
     * Turns the first keys of a segment into segments of their own. Does nothing if the segment has joined its
     * predecessor, or if a range was removed after the parts had been counted.
     *
     * @param parts consecutive parts that begin at the start of the segment and end before its end
     * @param counted the moment at which the parts were counted
     */
    void divide(List<Part> parts, Moment counted) {
        NavigableMap<byte[], Counts> divided = new TreeMap<>(KeyInterval.order(false));
        parts.forEach(part -> divided.put(part.keys.from(), part.counts));
        KeyInterval all = new KeyInterval(
                divided.firstKey(), parts.get(parts.size() - 1).keys.to());
        Counts rest = segments.get(all.from());
        boolean known = forEachChange(counted, (key, removed) -> {
            if (all.contains(key)) {
                Objects.requireNonNull(divided.floorEntry(key)).getValue().add(removed, -1);
            }
        });
        if (rest == null || !known) {
            return;
        }
        for (Part part : parts) {
            rest.add(part.counts, -1);
            segments.put(part.keys.from(), part.counts);
            insert(Objects.requireNonNull(part.keys.to()), rest);
        }
    }

    /** Returns the shortest key that is greater than {@code lower} and not greater than {@code upper}. */
    static byte[] boundary(byte[] lower, byte[] upper) {
        return Arrays.copyOf(upper, Arrays.mismatch(lower, upper) + 1);
    }

    /** Writes all segments except the first, whose counters follow from those of the slot. */
    void writeTo(ByteWriter out) {
        out.putVarint(segments.size() - 1);
        segments.tailMap(Rows.NOTHING, false).forEach((start, counts) -> counts.writeTo(out.putBytes(start)));
    }

    /** Reads the segments of a slot, or returns null if the slot is not divided. */
    static @Nullable Segments read(CheckpointInput in, Counts all) throws IOException {
        long count = in.getNumber(Integer.MAX_VALUE);
        if (count == 0) {
            return null;
        }
        Segments read = new Segments(all);
        for (; count > 0; count--) {
            Counts counts = read.insert(in.getBytes(in.getLength(CommandLimits.MAX_KEY_BYTES)), new Counts());
            counts.read(in);
            read.segmentOf(Rows.NOTHING).getValue().add(counts, -1);
        }
        return read;
    }
}
