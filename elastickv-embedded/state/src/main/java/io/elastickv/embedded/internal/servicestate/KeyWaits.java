package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.query.KeyWaitAnswer;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records which keys other nodes are waiting for at this replica, so that the nodes can be notified when a key changes
 * (ADR 0057). Each waiting node normally has one list of keys here, called a wait set. Wait sets are not replicated,
 * and never influence the result of a command. If a node's wait set is lost, the node sends its keys again. Only the
 * thread that applies commands may use this class.
 */
public final class KeyWaits {
    /** A wait set is dropped after this time without a query. A waiting caller polls about once per second. */
    private static final long IDLE_MILLIS = 10_000;

    private static final int MAX_TICKETS_PER_ANSWER = 10_000;

    private static final class WaitSet {
        final Long id;

        /** The tickets of the changed keys, until the caller confirms that it has received them. */
        final Set<Long> changed = new LinkedHashSet<>();

        /** The keys for which this set has registrations, so that dropping the set need not examine other keys. */
        final Set<AwaitedKey> keys = new HashSet<>();

        long sequence;
        long usedMillis;

        WaitSet(long id) {
            this.id = id;
        }
    }

    private record Registration(WaitSet set, long ticket) {}

    private static final class AwaitedKey {
        final int slot;
        final byte[] key;
        final List<Registration> registrations = new ArrayList<>(1);

        AwaitedKey(int slot, byte[] key) {
            this.slot = slot;
            this.key = key;
        }
    }

    private final ShardStore store;
    private final SystemEntries entries;
    private final Waiters polls;
    private final Map<Long, WaitSet> sets = new LinkedHashMap<>();
    private final SlotKeyIndex<AwaitedKey> byKey = new SlotKeyIndex<>(KeyInterval.order(false));
    private long nextCleanupMillis;

    public KeyWaits(ShardStore store, SystemEntries entries, Waiters polls) {
        this.store = store;
        this.entries = entries;
        this.polls = polls;
    }

    /** Returns the subject under which a poll waits in {@link Waiters}. */
    public static Object subjectOf(KeyWaitQuery poll) {
        return poll.setId();
    }

    /** Answers a query whose slot the shard owns. */
    public KeyWaitAnswer answer(KeyWaitQuery query, long nowMillis) {
        dropIdleSets(nowMillis);
        WaitSet set = !query.isPoll() && query.sequence() == 1
                ? sets.computeIfAbsent(query.setId(), WaitSet::new)
                : sets.get(query.setId());
        if (set == null || set.sequence < query.sequence() - (query.isPoll() ? 0 : 1)) {
            return new KeyWaitAnswer(false, entries.lastSlot, List.of());
        }
        set.usedMillis = nowMillis;
        if (query.isPoll()) {
            query.received().forEach(set.changed::remove);
            return new KeyWaitAnswer(
                    true,
                    entries.lastSlot,
                    set.changed.stream().limit(MAX_TICKETS_PER_ANSWER).toList());
        }
        if (query.sequence() > set.sequence) {
            set.sequence = query.sequence();
            query.added().forEach(item -> add(set, item, nowMillis));
        }
        return new KeyWaitAnswer(true, entries.lastSlot, List.of());
    }

    private void add(WaitSet set, KeyWaitQuery.Item item, long nowMillis) {
        int slot = KeySlot.of(item.key());
        if (slot < entries.firstSlot || slot > entries.lastSlot) {
            return;
        }
        EntryInfo entry = store.describe(slot, item.key());
        long version = entry == null || Timed.isExpired(entry.expiresAtMillis(), nowMillis) ? 0 : entry.version();
        Registration registration = new Registration(set, item.ticket());
        if (version != item.version()) {
            report(registration);
            return;
        }
        AwaitedKey awaited = byKey.get(slot, item.key());
        if (awaited == null) {
            awaited = new AwaitedKey(slot, item.key());
            byKey.put(slot, item.key(), awaited);
        }
        awaited.registrations.add(registration);
        set.keys.add(awaited);
    }

    /** Returns whether a node waits for a key. A wait that was cancelled in the last minutes may still count. */
    public boolean isAwaited(int slot, byte[] key, long nowMillis) {
        dropIdleSets(nowMillis);
        return byKey.get(slot, key) != null;
    }

    /** Reports that the current command has written or removed a key. */
    public void changed(int slot, byte[] key) {
        if (byKey.isEmpty()) {
            return;
        }
        AwaitedKey awaited = byKey.get(slot, key);
        if (awaited != null) {
            changed(awaited);
        }
        dropIdleSets(entries.now());
    }

    /** Reports that the current command has removed a range of keys from one slot. */
    public void changed(int slot, KeyInterval keys) {
        byKey.within(slot, keys).forEach(this::changed);
    }

    private void changed(AwaitedKey awaited) {
        byKey.remove(awaited.slot, awaited.key);
        for (Registration registration : awaited.registrations) {
            registration.set.keys.remove(awaited);
            report(registration);
        }
    }

    private void report(Registration registration) {
        registration.set.changed.add(registration.ticket);
        polls.wake(registration.set.id);
    }

    /** Drops all wait sets, so that the callers send their keys again and every key's version is checked again. */
    public void forgetAll() {
        sets.keySet().forEach(polls::wake);
        sets.clear();
        byKey.clear();
    }

    private void dropIdleSets(long nowMillis) {
        if (nowMillis < nextCleanupMillis) {
            return;
        }
        nextCleanupMillis = nowMillis + IDLE_MILLIS / 10;
        sets.values().stream()
                .filter(set -> nowMillis - set.usedMillis > IDLE_MILLIS)
                .toList()
                .forEach(this::drop);
    }

    private void drop(WaitSet set) {
        sets.remove(set.id);
        for (AwaitedKey awaited : set.keys) {
            awaited.registrations.removeIf(registration -> registration.set == set);
            if (awaited.registrations.isEmpty()) {
                byKey.remove(awaited.slot, awaited.key);
            }
        }
    }
}
