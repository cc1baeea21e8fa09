package io.elastickv.cli.internal.redis;

import io.elastickv.api.Bytes;
import java.util.ArrayList;
import java.util.List;

/** Counts the results of a copy, and keeps the names of the first keys that were not copied. Thread-safe. */
public final class CopyReport {

    private static final int MAX_LISTED_KEYS = 1_000;

    /** A key that was not copied. */
    public record Key(int database, Bytes key, String reason) {}

    private final List<Key> existingKeys = new ArrayList<>();
    private final List<Key> skippedKeys = new ArrayList<>();
    private long copied;
    private long existing;
    private long vanished;
    private long skipped;

    /** The counts of keys, and the first 1,000 existing and skipped keys. */
    public record Totals(
            long copied, long existing, long vanished, long skipped, List<Key> existingKeys, List<Key> skippedKeys) {

        /** Returns the counts as one line of text. */
        public String describe() {
            return copied + " copied, " + existing + " already existed, " + vanished + " vanished, " + skipped
                    + " skipped";
        }
    }

    synchronized void add(int database, byte[] key, KeyCopier.Outcome outcome) {
        switch (outcome) {
            case COPIED -> copied++;
            case VANISHED -> vanished++;
            case EXISTING -> {
                if (existing++ < MAX_LISTED_KEYS) {
                    existingKeys.add(new Key(database, Bytes.copyOf(key), "the target already has the key"));
                }
            }
        }
    }

    synchronized Key skip(int database, byte[] key, String reason) {
        Key entry = new Key(database, Bytes.copyOf(key), reason);
        if (skipped++ < MAX_LISTED_KEYS) {
            skippedKeys.add(entry);
        }
        return entry;
    }

    /** Returns the results so far. */
    public synchronized Totals totals() {
        return new Totals(copied, existing, vanished, skipped, List.copyOf(existingKeys), List.copyOf(skippedKeys));
    }
}
