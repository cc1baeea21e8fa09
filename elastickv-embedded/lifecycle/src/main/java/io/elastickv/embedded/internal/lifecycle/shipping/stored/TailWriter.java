package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes the tail records for a {@link ShippedLogWriter}. The record after the last batch always exists, so that a
 * reader can tell the end of the tail from a deleted record. The methods block. Not thread-safe.
 */
final class TailWriter {
    private static final byte[] NO_BATCH = {};

    private final ShippedLog log;
    private final MeetingStore place;
    private final ShippedLogWriter.Authority unchangedHead;

    /** The records as this writer has last read or written them. */
    private final MeetingStore.@Nullable Entry[] known = new MeetingStore.Entry[ShippedLog.TAIL_RECORDS];

    private long blanks;
    private int nextToErase = ShippedLog.TAIL_RECORDS;

    TailWriter(ShippedLog log, ShippedLogWriter.Authority unchangedHead) {
        this.log = log;
        this.place = log.place;
        this.unchangedHead = unchangedHead;
    }

    /** Ends the tail of the previous writer at the record {@code free}. */
    void seal(MeetingStore.@Nullable Entry free, String newWriter) throws IOException {
        // These records were read before this writer's first head, so they cannot follow a later head.
        for (int number = 0; number < log.tailRecords.size(); number++) {
            known[number] = log.tailRecords.get(number);
        }
        log.tailRecords.clear();
        if (!log.sealed && log.tail.size() < ShippedLog.TAIL_RECORDS) {
            unchangedHead.check(); // Otherwise, the record could follow a later head.
            // The ID makes the text unique, although several writers may try to seal this record.
            write(log.tail.size(), free, log.head.tag() + " " + newWriter, NO_BATCH);
        }
    }

    void append(byte[] batch) throws IOException {
        int number = log.tail.size();
        MeetingStore.Entry free = prepare(number);
        if (number + 1 < ShippedLog.TAIL_RECORDS) {
            prepare(number + 1);
        }
        write(number, free, log.head.tag(), batch);
        log.tail.add(batch);
    }

    /** Returns a record beyond the tail, after replacing it if it is missing or damaged. */
    MeetingStore.Entry prepare(int number) throws IOException {
        MeetingStore.Entry entry = known[number];
        return entry != null
                ? entry
                : adopt(number, place.read(ShippedLog.tailName(number)).orElse(null));
    }

    private MeetingStore.Entry adopt(int number, MeetingStore.@Nullable Entry entry) throws IOException {
        // An existing record could follow a later head. Creating a record beyond the next one affects no reader.
        if (entry != null || number == log.tail.size()) {
            unchangedHead.check();
        }
        if (entry == null) {
            return blank(number, null);
        }
        try {
            if (log.batchIn(number, entry) != null) {
                throw new LogTakenException();
            }
        } catch (DamagedLogException e) {
            return blank(number, entry);
        }
        known[number] = entry;
        return entry;
    }

    private MeetingStore.Entry blank(int number, MeetingStore.@Nullable Entry expected) throws IOException {
        blanks++;
        return write(number, expected, "blank " + log.head.writer + "." + blanks, NO_BATCH);
    }

    private MeetingStore.Entry write(int number, MeetingStore.@Nullable Entry expected, String tag, byte[] batch)
            throws IOException {
        String name = ShippedLog.tailName(number);
        String text =
                LogItems.toText(name, LogItems.VERSION, out -> out.putUtf8(tag).putRaw(batch));
        MeetingStore.Entry entry = place.replace(name, expected, text).orElseThrow(LogTakenException::new);
        known[number] = entry;
        return entry;
    }

    /** Returns the records that hold the tail's batches. */
    MeetingStore.@Nullable Entry[] written() {
        return Arrays.copyOf(known, log.tail.size());
    }

    /** Reads each record again before its next use. The tail must be empty. */
    void distrust() throws IOException {
        Arrays.fill(known, null);
        prepare(0);
    }

    void distrustUnused() {
        Arrays.fill(known, Math.min(log.tail.size() + 1, known.length), known.length, null);
    }

    void beginErasing() {
        // A pass in progress continues, so that frequent bases cannot keep it from the last records.
        nextToErase %= ShippedLog.TAIL_RECORDS;
    }

    /** Erases the old batch from the next record beyond the tail, and returns false if no record is left. */
    boolean eraseNext() throws IOException {
        int number = Math.max(nextToErase, log.tail.size());
        nextToErase = ShippedLog.TAIL_RECORDS;
        if (number == ShippedLog.TAIL_RECORDS) {
            return false;
        }
        MeetingStore.Entry entry = known[number];
        if (entry == null) {
            entry = place.read(ShippedLog.tailName(number)).orElse(null);
            if (entry == null) {
                return false; // The records are created in ascending order.
            }
            entry = adopt(number, entry);
        }
        if (ShippedLog.parseTail(number, entry).getValue().length > 0) {
            blank(number, entry);
        }
        nextToErase = number + 1;
        return true;
    }
}
