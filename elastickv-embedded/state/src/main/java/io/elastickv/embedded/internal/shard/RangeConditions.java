package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.Precondition.RangeUnchanged;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.List;
import java.util.Objects;

/** Evaluates the conditions on ranges, for commits and for the queries with which a transaction checks its reads. */
final class RangeConditions {

    /** The maximum number of keys that are fetched from the index at a time. A key may have 64 KiB. */
    private static final int BATCH_KEYS = 64;

    private RangeConditions() {}

    /** Returns whether a condition holds. Entries that have expired by {@code nowMillis} count as absent. */
    public static boolean holds(ShardStore store, int slot, Precondition.OnRange condition, long nowMillis) {
        return !(condition instanceof RangeUnchanged expected)
                || store.read(slot, reader -> matches(reader, expected, nowMillis));
    }

    public static boolean matches(SlotReader reader, RangeUnchanged expected, long nowMillis) {
        RangeUnchanged found = RangeUnchanged.empty(expected.keys());
        KeyInterval rest = KeyRanges.accessible(expected.keys());
        while (!rest.isEmpty() && found.count() <= expected.count()) {
            List<byte[]> keys = reader.keys(rest, false, BATCH_KEYS);
            for (byte[] key : keys) {
                EntryInfo entry = Objects.requireNonNull(reader.describe(key));
                if (!Timed.isExpired(entry.expiresAtMillis(), nowMillis)) {
                    found = found.with(key, entry.version(), entry.expiresAtMillis());
                }
            }
            if (keys.size() < BATCH_KEYS) {
                break;
            }
            rest = rest.after(keys.get(BATCH_KEYS - 1));
        }
        return found.equals(expected);
    }
}
