package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The prepared transactions of a shard, and the locks that they have on keys. Any thread may ask what blocks a key. */
public final class Intents {
    private record KeyLock(Intent intent, boolean exclusive) {}

    public final WaitingWriters writers = new WaitingWriters();
    private final SystemEntries entries;
    private final TreeMap<ByteKey, Intent> intents = new TreeMap<>();

    /** The locks in key order. The lists are replaced, never changed. */
    private final NavigableMap<ByteKey, List<KeyLock>> locks =
            new ConcurrentSkipListMap<>(Comparator.comparing(key -> key.bytes, KeyInterval.order(false)));

    public Intents(SystemEntries entries) {
        this.entries = entries;
        entries.keys(ReservedKeys.INTENT).forEach(key -> lock(key, entries.get(key, Intent::read)));
    }

    private static byte[] keyOf(TransactionId id, int slot) {
        return ReservedKeys.system(ReservedKeys.INTENT, slot, ByteWriter.encode(id));
    }

    /**
     * The keys of a batch, each with whether it may change. One that may expire counts so: nobody must see it dead
     * before the commit.
     */
    private static Map<ByteKey, Boolean> footprint(Command.AtomicBatch batch) {
        Map<ByteKey, Boolean> keys = new LinkedHashMap<>();
        batch.requirements()
                .forEach(required -> keys.put(
                        new ByteKey(required.key()),
                        required.condition() instanceof Precondition.Unchanged seen && seen.expiresAtMillis() != 0));
        batch.steps()
                .forEach(step ->
                        keys.merge(new ByteKey(step.key()), !(step instanceof Command.Get), Boolean::logicalOr));
        return keys;
    }

    public void add(TransactionCommand.Prepare prepare) {
        byte[] key = keyOf(prepare.id(), prepare.slot());
        if (intents.containsKey(new ByteKey(key))) {
            return;
        }
        Intent intent = new Intent(prepare, entries.now());
        entries.put(key, intent, 0);
        lock(key, intent);
    }

    private void lock(byte[] entryKey, Intent intent) {
        intents.put(new ByteKey(entryKey), intent);
        footprint(intent.prepared().batch())
                .forEach((key, exclusive) -> locks.merge(
                        key,
                        List.of(new KeyLock(intent, exclusive)),
                        (some, more) ->
                                Stream.concat(some.stream(), more.stream()).toList()));
    }

    public @Nullable Intent find(TransactionId id, int slot) {
        return intents.get(new ByteKey(keyOf(id, slot)));
    }

    /** After its writes, if it has committed: a reader that finds no lock has to find them. */
    public void remove(Intent intent) {
        TransactionId id = intent.prepared().id();
        byte[] entryKey = keyOf(id, intent.prepared().slot());
        entries.remove(entryKey);
        intents.remove(new ByteKey(entryKey));
        for (ByteKey key : footprint(intent.prepared().batch()).keySet()) {
            locks.computeIfPresent(key, (same, held) -> {
                List<KeyLock> rest = held.stream()
                        .filter(lock -> !lock.intent.prepared().id().equals(id))
                        .toList();
                return rest.isEmpty() ? null : rest;
            });
        }
    }

    /** The oldest transaction that keeps a key from being read, or changed; null if none does. */
    public @Nullable Blocker blocker(byte[] key, boolean changes, long nowMillis) {
        return blocker(key, changes, null, nowMillis);
    }

    private @Nullable Blocker blocker(byte[] key, boolean changes, @Nullable TransactionId own, long nowMillis) {
        List<KeyLock> held = locks.isEmpty() ? null : locks.get(new ByteKey(key));
        return held == null
                ? null
                : oldest(held.stream()
                        .filter(lock -> changes || lock.exclusive)
                        .filter(lock -> own == null
                                || !own.isOfSameAttempt(lock.intent.prepared().id()))
                        .map(lock -> lock.intent.asBlocker(nowMillis)));
    }

    public @Nullable Blocker blocker(List<byte[]> keys, boolean changes, long nowMillis) {
        return locks.isEmpty()
                ? null
                : oldest(keys.stream().flatMap(key -> Stream.ofNullable(blocker(key, changes, nowMillis))));
    }

    /**
     * Returns the oldest transaction that has locked a key in a range of one slot, or null if there is none. The locked
     * key need not exist yet.
     *
     * @param changes whether the caller wants to change the keys, in which case read locks block the caller too
     */
    public @Nullable Blocker blocker(int slot, KeyInterval keys, boolean changes, long nowMillis) {
        return locks.isEmpty()
                ? null
                : oldest(locks.tailMap(new ByteKey(keys.from()), true).entrySet().stream()
                        .takeWhile(held -> keys.contains(held.getKey().bytes))
                        .flatMap(held -> held.getValue().stream())
                        .filter(lock -> (changes || lock.exclusive)
                                && lock.intent.prepared().slot() == slot)
                        .map(lock -> lock.intent.asBlocker(nowMillis)));
    }

    /**
     * What keeps a command on the callers' keys from being applied now; null if nothing does.
     *
     * @param own the transaction that it is part of
     */
    public @Nullable Blocker admit(Command command, @Nullable TransactionId own) {
        long now = entries.now();
        if (writers.isEmpty(now) && intents.isEmpty()) {
            return null;
        }
        boolean clears = command instanceof Command.Clear || command instanceof Command.ClearAround;
        Map<ByteKey, Boolean> keys = clears ? Map.of(WaitingWriters.ALL_KEYS, true) : footprintOfAny(command);
        if (own != null && command instanceof Command.AtomicBatch batch) {
            // A transaction's get is for an update: it waits as a write does, and then lets readers pass.
            batch.steps().forEach(step -> keys.put(new ByteKey(step.key()), true));
        }
        Blocker blocker = oldest(
                clears
                        ? all(now)
                        : keys.entrySet().stream()
                                .flatMap(key ->
                                        Stream.ofNullable(blocker(key.getKey().bytes, key.getValue(), own, now))));
        if (blocker == null || own == null || own.compareTo(blocker.transaction()) < 0) {
            keys.forEach((key, changes) -> {
                if (changes) {
                    writers.note(key, blocker, now);
                }
            });
        }
        return blocker;
    }

    private static Map<ByteKey, Boolean> footprintOfAny(Command command) {
        if (command instanceof Command.AtomicBatch batch) {
            return footprint(batch);
        }
        List<byte[]> changed = List.of();
        if (command instanceof Command.Step step) {
            changed = List.of(step.key());
        } else if (command instanceof Command.Increment increment) {
            changed = List.of(increment.key());
        } else if (command instanceof Command.PutAll all) {
            changed = all.keys();
        } else if (command instanceof Command.DeleteAll all) {
            changed = all.keys();
        }
        return changed.stream().collect(Collectors.toMap(ByteKey::new, key -> true, Boolean::logicalOr));
    }

    /** A transaction that has checked one of these tokens of a lock. */
    @Nullable
    Blocker fencedBy(byte[] queueKey, Collection<Long> tokens) {
        return oldest(locks.getOrDefault(new ByteKey(queueKey), List.of()).stream()
                .map(KeyLock::intent)
                .filter(intent -> intent.prepared().batch().requirements().stream()
                        .anyMatch(required -> required.condition() instanceof Precondition.Held held
                                && tokens.contains(held.token())))
                .map(intent -> intent.asBlocker(entries.now())));
    }

    public Stream<Blocker> all(long nowMillis) {
        return intents.values().stream().map(intent -> intent.asBlocker(nowMillis));
    }

    private static @Nullable Blocker oldest(Stream<Blocker> blockers) {
        return blockers.min(Comparator.comparing(Blocker::transaction)).orElse(null);
    }
}
