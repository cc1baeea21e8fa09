package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.SlotReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Implements {@link SlotReader#intervalsOf}. */
public final class SpaceIntervals {
    private SpaceIntervals() {}

    /**
     * Returns non-empty intervals that together contain all keys of a space and no other key.
     *
     * @param lookalikes whether an ordinary key has the prefix of system keys. The keys with that prefix must then be
     *     examined one by one.
     */
    public static List<KeyInterval> of(SlotReader keys, byte space, boolean lookalikes) {
        KeyInterval system = ReservedKeys.SYSTEM_KEYS;
        boolean visible = space == HiddenKeys.VISIBLE;
        KeyInterval candidates = visible ? system : KeyInterval.withPrefix(ReservedKeys.systemPrefix(space));
        List<KeyInterval> intervals = new ArrayList<>();
        if (visible) {
            intervals.add(KeyInterval.ALL.before(system.from()));
            intervals.add(KeyInterval.ALL.atLeast(Objects.requireNonNull(system.to())));
        }
        if (lookalikes) {
            for (byte[] key : keys.keys(candidates, false, Integer.MAX_VALUE)) {
                if (ReservedKeys.isSystem(key) != visible) {
                    intervals.add(KeyInterval.ALL.atLeast(key).atMost(key));
                }
            }
        } else if (!visible) {
            intervals.add(candidates);
        }
        intervals.removeIf(interval -> keys.keys(interval, false, 1).isEmpty());
        return intervals;
    }
}
