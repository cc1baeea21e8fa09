package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Invents a plausible entry for a key that has not been read, from a recently read key with a similar name. A loop that
 * would stop at an absent key, such as a sum of counters, continues with such an entry and so reveals its next keys.
 */
final class Lookalikes {

    private static final int MAX_SAMPLES = 16;
    private static final int MAX_SAMPLE_BYTES = 16 << 10;

    /** No stored entry has this version, so an invented entry is never taken for the key's real entry. */
    private static final long INVENTED_VERSION = Long.MAX_VALUE;

    private record Sample(Bytes key, Bytes name, Bytes value) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Remembers an entry, whose value may have been omitted. */
    void add(Bytes key, @Nullable StoredValue entry) {
        if (entry == null || entry.value().length > MAX_SAMPLE_BYTES || HiddenKeys.spaceOf(key) == HiddenKeys.PAGE) {
            return;
        }
        Bytes value = UnsafeBytes.wrap(entry.value());
        if (!Head.hasPages(key, value)) {
            samples.addFirst(new Sample(key, nameOf(key), value));
            if (samples.size() > MAX_SAMPLES) {
                samples.removeLast();
            }
        }
    }

    /** Returns an invented entry for a key, or null if no entry has been added. */
    @Nullable
    StoredValue entryFor(Bytes key) {
        Bytes name = nameOf(key);
        Sample best = null;
        int bestSimilarity = -1;
        for (Sample sample : samples) {
            int similarity = similarity(name, sample.name);
            if (similarity > bestSimilarity) {
                best = sample;
                bestSimilarity = similarity;
            }
        }
        return best == null
                ? null
                : new StoredValue(UnsafeBytes.array(Head.rekey(best.key, key, best.value)), INVENTED_VERSION, 0);
    }

    private static Bytes nameOf(Bytes key) {
        return HiddenKeys.isHidden(key) ? UnsafeBytes.wrap(HiddenKeys.nameOf(key)) : key;
    }

    /** Returns the length of the common prefix plus the length of the common suffix. Digits do not count. */
    private static int similarity(Bytes one, Bytes other) {
        int shorter = Math.min(one.length(), other.length());
        int prefix = 0;
        while (prefix < shorter && match(one.byteAt(prefix), other.byteAt(prefix))) {
            prefix++;
        }
        int suffix = 0;
        while (suffix < shorter
                && match(one.byteAt(one.length() - 1 - suffix), other.byteAt(other.length() - 1 - suffix))) {
            suffix++;
        }
        return prefix + suffix;
    }

    private static boolean match(byte one, byte other) {
        return one == other && (one < '0' || one > '9');
    }
}
