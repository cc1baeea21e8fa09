package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Patch;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Calculates by how many bytes a change makes the stored data grow (ADR 0072). */
public final class Growth {
    /** Stands for the value length of a key that does not exist. */
    public static final int ABSENT = -1;

    /** The approximate memory that an entry needs in addition to its key and its value. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    private Growth() {}

    /** Returns the growth if the length of a key's value changes. The result is negative if the data shrinks. */
    public static long of(int keyLength, int oldLength, int newLength) {
        return bytes(keyLength, newLength) - bytes(keyLength, oldLength);
    }

    private static long bytes(int keyLength, int valueLength) {
        return valueLength == ABSENT ? 0 : (long) ENTRY_OVERHEAD_BYTES + keyLength + valueLength;
    }

    /**
     * Returns whether the writes of a key count. Three kinds of internal entries do not count, because they cannot
     * accumulate: the stored result of a function call is small and expires, a message is deleted by the commit that
     * writes it, and a key has at most one mark.
     */
    public static boolean counts(byte[] key) {
        byte space = HiddenKeys.spaceOf(key);
        return space != HiddenKeys.MESSAGE && space != HiddenKeys.MARK && !ReservedKeys.isServiceState(key);
    }

    /**
     * Returns the greatest value length that each key can have after the steps of a batch.
     *
     * <p>An increment of an existing key keeps the length, because a counter never has more than 20 characters. A patch
     * counts as the longest possible value.
     *
     * @param before the lengths before the batch, for all keys that the steps write and that {@linkplain #counts count}
     */
    static Map<Bytes, Integer> lengthsAfter(List<Command.Step> steps, Map<Bytes, Integer> before) {
        Map<Bytes, Integer> lengths = new HashMap<>(before);
        for (Command.Step step : steps) {
            lengths.computeIfPresent(UnsafeBytes.wrap(step.key()), (key, length) -> lengthAfter(step, length));
        }
        return lengths;
    }

    private static int lengthAfter(Command.Step step, int length) {
        if (step instanceof Command.Put put) {
            return put.condition() instanceof Precondition.Always
                    ? put.value().length
                    : Math.max(length, put.value().length);
        } else if (step instanceof Command.Delete delete && delete.condition() instanceof Precondition.Always) {
            return ABSENT;
        } else if (step instanceof Command.IncrementOrCreate) {
            return length == ABSENT ? 1 : length;
        }
        return step instanceof Patch ? Integer.MAX_VALUE : length;
    }
}
