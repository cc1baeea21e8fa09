package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Answers the queries that list the keys of a slot or pick a random key. Expired keys and system keys are left out. */
final class KeyListing {

    private static final int KEYS_PER_READ = 256;

    /** A random key is drawn from this many keys that follow a random position. */
    private static final int CANDIDATES = 16;

    private static final int HASHES = 1 << 24;

    private KeyListing() {}

    /** Returns up to {@code limit} keys of a slot from one consistent snapshot. */
    static QueryResult ofSlot(SlotReader slot, int limit) {
        List<byte[]> found = new ArrayList<>();
        long bytes = 0;
        KeyInterval unread = KeyInterval.ALL;
        while (true) {
            List<byte[]> keys = slot.keys(unread, false, KEYS_PER_READ);
            for (byte[] key : keys) {
                if (found.size() < limit && isVisible(slot, key)) {
                    found.add(key);
                    bytes += key.length + CommandLimits.ANSWER_ITEM_BYTES;
                }
            }
            if (bytes > CommandLimits.MAX_ANSWER_BYTES) {
                return new QueryResult.TooLarge();
            }
            if (found.size() == limit || keys.size() < KEYS_PER_READ) {
                return new QueryResult.Keys(found);
            }
            unread = unread.after(keys.get(keys.size() - 1));
        }
    }

    private static boolean isVisible(SlotReader slot, byte[] key) {
        long nowMillis = slot.logTimeMillis();
        EntryInfo entry = slot.mayHaveExpired(nowMillis) ? slot.describe(key) : null;
        return !ReservedKeys.isSystem(key) && (entry == null || !Timed.isExpired(entry.expiresAtMillis(), nowMillis));
    }

    /** Returns a list with one random key of a space from the slots {@code first} to {@code last}, or an empty list. */
    static List<byte[]> randomKey(ShardStore store, byte space, int first, int last, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int slot = randomSlot(store, space, first, last, random);
        long start = ScanPosition.order(slot, random.nextInt(HASHES));
        List<byte[]> candidates = new ArrayList<>();
        addCandidates(store, space, start, ScanPosition.order(slot + 1, 0), candidates);
        addCandidates(store, space, ScanPosition.order(slot, 0), start, candidates);
        if (candidates.isEmpty()) {
            // All keys of the chosen slot have expired.
            addCandidates(store, space, start, ScanPosition.order(last + 1, 0), candidates);
            addCandidates(store, space, ScanPosition.order(first, 0), start, candidates);
        }
        return candidates.isEmpty() ? List.of() : List.of(candidates.get(random.nextInt(candidates.size())));
    }

    /** Returns the number of keys of a space in the slots {@code first} to {@code last}. */
    static long count(ShardStore store, byte space, int first, int last) {
        return space == HiddenKeys.VISIBLE
                ? store.countKeys(first, last)
                : store.countMap(ReservedKeys.systemPrefix(space), first, last, store.logTimeMillis());
    }

    /** Picks a slot with a probability that is proportional to its number of keys. */
    private static int randomSlot(ShardStore store, byte space, int first, int last, SplittableRandom random) {
        long skip = random.nextLong(Math.max(1, count(store, space, first, last)));
        int slot = first;
        while (slot < last && (skip -= count(store, space, slot, slot)) >= 0) {
            slot++;
        }
        return slot;
    }

    private static void addCandidates(
            ShardStore store, byte space, long fromOrder, long endOrder, List<byte[]> candidates) {
        long position = fromOrder;
        while (position < endOrder && candidates.size() < CANDIDATES) {
            ScanResult page = store.scan(space, position, endOrder, CANDIDATES - candidates.size());
            candidates.addAll(page.keys());
            position = page.nextOrder();
        }
    }
}
