package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.watch.state.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Removes a range of keys from one slot, and notifies the watches. A watch gets one event per removed key, but only up
 * to a limit. Above the limit, the watch is reset instead, so the work does not grow with the size of the range.
 *
 * <p>The constants of this class affect the replicated state, so changing a constant changes how the log is applied.
 */
final class RangeRemoval {

    /** The maximum number of events that one command records for one watch. */
    private static final int MAX_EVENTS_PER_WATCH = 1_000;

    /** The maximum number of events that one command records for all watches together. */
    private static final int MAX_EVENTS = 10_000;

    /** The maximum total length of the keys that one command reads for the events of all watches. */
    private static final int MAX_KEY_BYTES = 4 << 20;

    /** The maximum total length of the values that one command reads for the watches that report previous values. */
    private static final int MAX_VALUE_BYTES = 4 << 20;

    private static final int BATCH_KEYS = 64;

    record Removed(byte[] key, KeyChange.Kind kind, byte @Nullable [] previous) {}

    private final ServiceState system;
    private final ShardStore store;
    private final int slot;
    private final KeyInterval keys;
    private final long nowMillis;
    private int eventsLeft = MAX_EVENTS;
    private long keyBytesLeft = MAX_KEY_BYTES;
    private long valueBytesLeft = MAX_VALUE_BYTES;

    RangeRemoval(ServiceState system, ShardStore store, int slot, KeyInterval keys) {
        this.system = system;
        this.store = store;
        this.slot = slot;
        this.keys = keys;
        this.nowMillis = system.entries.now();
    }

    /** Removes the keys and returns the number of those keys that had not expired. */
    long run() {
        long stored = keys.isEmpty() ? 0 : store.read(slot, reader -> reader.count(keys));
        if (stored == 0) {
            return 0;
        }
        long expired =
                store.read(slot, reader -> reader.mayHaveExpired(nowMillis) ? reader.countExpired(keys, nowMillis) : 0);
        system.feeds.historiesOf(slot, keys).forEach(this::inform);
        store.write(slot, () -> store.removeRange(slot, keys));
        return stored - expired;
    }

    private void inform(History history) {
        List<Removed> events = eventsOf(history.keys);
        if (events == null) {
            system.feeds.restart(history);
            return;
        }
        eventsLeft -= events.size();
        events.forEach(event -> system.feeds.removed(history, slot, event.kind, event.key, event.previous));
    }

    /** Returns null if the events would exceed a limit. */
    private @Nullable List<Removed> eventsOf(SlotReader reader, KeyInterval watched, boolean previousValues) {
        long count = reader.count(watched);
        if (count > Math.min(MAX_EVENTS_PER_WATCH, eventsLeft)) {
            return null;
        }
        List<Removed> events = new ArrayList<>();
        KeyInterval rest = watched;
        while (events.size() < count && keyBytesLeft > 0) {
            for (byte[] key : reader.keys(rest, false, BATCH_KEYS)) {
                EntryInfo entry = Objects.requireNonNull(reader.describe(key));
                byte[] previous = null;
                if (previousValues) {
                    if (entry.valueLength() > valueBytesLeft) {
                        return null;
                    }
                    valueBytesLeft -= entry.valueLength();
                    previous = Objects.requireNonNull(reader.get(key)).value();
                }
                boolean expired = Timed.isExpired(entry.expiresAtMillis(), nowMillis);
                events.add(new Removed(key, expired ? KeyChange.Kind.EXPIRE : KeyChange.Kind.DELETE, previous));
                keyBytesLeft -= key.length;
            }
            rest = rest.after(events.get(events.size() - 1).key);
        }
        return events.size() < count ? null : events;
    }

    /** Reads the events for one watch, or returns null if there are too many. Does not change the shard. */
    @Nullable
    List<Removed> eventsOf(KeySelector watch) {
        KeyInterval watched = keys.intersect(KeyRanges.selected(watch));
        return store.<@Nullable List<Removed>>read(slot, reader -> eventsOf(reader, watched, watch.previousValues()));
    }
}
