package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Divides the {@link Segments} of a slot that have grown too large. A background thread reads their keys. */
final class SegmentDivider {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentDivider.class);

    /** Limits one step, because the slot's changes stay in memory during a step. */
    private static final int MAX_PARTS = 16;

    private final Contents contents;
    private final SlotState slot;
    private final Segments segments;
    private final List<Segments.Part> parts = new ArrayList<>();
    private byte[] start;
    private byte[] previousKey = Rows.NOTHING;
    private Counts counts = new Counts();

    private SegmentDivider(Contents contents, SlotState slot, Segments segments, byte[] start) {
        this.contents = contents;
        this.slot = slot;
        this.segments = segments;
        this.start = start;
    }

    /**
     * Reacts to a new key. Ranges within a slot share a hash tag, so other keys are no reason to give a slot segments.
     * The caller holds the lock.
     */
    static void inserted(Contents contents, SlotState slot, byte[] key) {
        if (slot.counts.keys > Segments.MAX_KEYS && (slot.segments != null || ReservedKeys.hasHashTag(key))) {
            divideIfLarge(contents, slot, key);
        }
    }

    /** Starts to divide the segment of a key if the segment is too large. The caller holds the lock. */
    static void divideIfLarge(Contents contents, SlotState slot, byte[] key) {
        if (slot.segments == null) {
            slot.segments = new Segments(slot.counts);
            contents.countSegments(slot);
        }
        if (slot.segments.isTooLargeAt(key) && slot.dividing.compareAndSet(false, true)) {
            contents.node.readers().execute(new SegmentDivider(contents, slot, slot.segments, key)::step);
        }
    }

    private void step() {
        try {
            KeyInterval keys = contents.locked(() -> {
                contents.check(slot.number);
                return segments.intervalAt(start);
            });
            start = keys.from();
            SlotRows view = contents.read(slot.number, rows -> {
                rows.walk(Rows.INFO, keys, false, (row, cursor) -> add(Rows.INFO.keyOf(row), cursor.value()));
                return rows;
            });
            contents.update(() -> finish(view));
        } catch (StorageException e) {
            slot.dividing.set(false);
            LOG.debug("the store has changed or ended; a failed store reports its failure to the replica", e);
        }
    }

    private boolean add(byte[] key, byte[] info) {
        if (counts.keys == Segments.KEYS) {
            byte[] end = Segments.boundary(previousKey, key);
            parts.add(new Segments.Part(new KeyInterval(start, end), counts));
            start = end;
            counts = new Counts();
        }
        counts.add(key, Rows.decodeInfo(info), 1);
        previousKey = key;
        return parts.size() < MAX_PARTS;
    }

    private void finish(SlotRows view) {
        boolean kept = contents.slot(slot.number) == slot;
        slot.dividing.set(false);
        if (kept && !parts.isEmpty()) {
            segments.divide(parts, Objects.requireNonNull(view.segmentsMoment));
            contents.countSegments(slot);
            divideIfLarge(contents, slot, start);
        }
    }
}
