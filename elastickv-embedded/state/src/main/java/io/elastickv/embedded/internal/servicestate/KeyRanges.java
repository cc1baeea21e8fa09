package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;

/** Converts between the key ranges in commands and queries and the key intervals of the store. */
public final class KeyRanges {

    private static final KeyInterval QUEUES = KeyInterval.withPrefix(ReservedKeys.systemPrefix(HiddenKeys.QUEUE));

    private KeyRanges() {}

    public static KeyBounds bounds(KeyInterval keys) {
        return new KeyBounds(keys.from(), keys.to());
    }

    /**
     * Returns the range of keys that a request with the given bounds may access. Requests must not reach the system
     * keys, which Elastickv uses internally, so bounds that overlap those keys yield an empty range. The system keys
     * that store work queues are an exception: bounds that lie entirely within them are allowed.
     */
    public static KeyInterval accessible(KeyBounds bounds) {
        KeyInterval keys = new KeyInterval(bounds.from(), bounds.to());
        return keys.overlaps(ReservedKeys.SYSTEM_KEYS) && !isWithinQueues(keys) ? keys.before(keys.from()) : keys;
    }

    private static boolean isWithinQueues(KeyInterval keys) {
        byte[] to = keys.to();
        return to != null && QUEUES.contains(keys.from()) && QUEUES.contains(to);
    }

    /** Returns the keys that a watch selects. */
    public static KeyInterval selected(KeySelector selector) {
        byte[] bytes = selector.bytes();
        return selector.exact() ? KeyInterval.ALL.atLeast(bytes).atMost(bytes) : KeyInterval.withPrefix(bytes);
    }
}
