package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.KeyUse;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keys and key ranges that a request reads or changes. The collections must not be modified.
 *
 * @param owner the transaction that the request belongs to, whose own locks never block the request
 * @param wholeShard whether the request changes every key of the shard
 */
public record Footprint(
        @Nullable TransactionId owner, Map<ByteKey, Access> keys, List<Range> ranges, boolean wholeShard) {

    /** The footprint of a command that no transaction can block. */
    public static final Footprint NONE = new Footprint(null, Map.of(), List.of(), false);

    private static final Footprint WHOLE_SHARD = new Footprint(null, Map.of(), List.of(), true);

    /**
     * The way in which a key or range is used.
     *
     * @param expiresAtMillis for a shared access, the time at which the data that was read expires; otherwise 0
     */
    public record Access(boolean exclusive, long expiresAtMillis) {
        public static final Access SHARED = new Access(false, 0);
        public static final Access EXCLUSIVE = new Access(true, 0);

        public static Access of(boolean exclusive) {
            return exclusive ? EXCLUSIVE : SHARED;
        }

        /**
         * Returns whether a lock of this kind blocks readers at the given time.
         *
         * <p>A shared lock blocks readers in only one case: the locked key's time to live has run out. The transaction
         * that holds the lock read the key while it still existed, and its commit depends on that value. If a reader
         * saw the key disappear first, the transaction would then commit on the basis of a key that is known to be
         * gone. Readers therefore wait until the transaction has finished.
         */
        public boolean blocksReaders(long nowMillis) {
            return exclusive || (expiresAtMillis != 0 && expiresAtMillis <= nowMillis);
        }

        private Access combine(Access other) {
            return exclusive || (!other.exclusive && expiresAtMillis != 0) ? this : other;
        }
    }

    /** A range of the keys of one slot. */
    public record Range(int slot, KeyInterval keys, Access access) {
        boolean contains(byte[] key) {
            return keys.contains(key) && KeySlot.of(key) == slot;
        }

        public boolean overlaps(Range other) {
            return slot == other.slot && keys.overlaps(other.keys);
        }
    }

    /** Returns the footprint of a request that uses all the given keys in the same way. */
    public static Footprint ofKeys(@Nullable TransactionId owner, List<byte[]> keys, boolean exclusive) {
        Map<ByteKey, Access> used = new LinkedHashMap<>();
        keys.forEach(key -> used.put(new ByteKey(key), Access.of(exclusive)));
        return new Footprint(owner, used, List.of(), false);
    }

    /** Returns the footprint of a request for one range of a slot. */
    public static Footprint ofRange(@Nullable TransactionId owner, int slot, KeyInterval keys, boolean exclusive) {
        return new Footprint(owner, Map.of(), List.of(new Range(slot, keys, Access.of(exclusive))), false);
    }

    /**
     * Returns the keys and ranges that the command uses. The command can be applied only if no prepared transaction
     * holds a conflicting lock on these keys and ranges.
     */
    public static Footprint of(Command command) {
        KeyUse use = command.keyUse();
        TransactionId owner = use.owner();
        RangeCommand.Delete range = use.range();
        HiddenCommand.DropPages drop = use.pages();
        if (owner != null && use.legacy()) {
            return ofLegacyRequest(owner, use.batches().get(0));
        } else if (!use.batches().isEmpty()) {
            return ofBatches(owner, use.batches(), owner == null);
        } else if (range != null) {
            return ofRange(null, range.slot(), KeyRanges.accessible(range.keys()), true);
        } else if (drop != null) {
            return new Footprint(
                    null,
                    Map.of(new ByteKey(ownerOf(drop)), Access.EXCLUSIVE),
                    List.of(new Range(drop.slot(), pagesOf(drop), Access.EXCLUSIVE)),
                    false);
        }
        return use.wholeShard() ? WHOLE_SHARD : NONE;
    }

    /**
     * Returns the keys that must be free of locks before a transaction's command of cluster version 2 can run.
     *
     * <p>In cluster version 2, a get in a transaction waits for other transactions' locks on its key just as a write
     * does. To cause this wait, the method marks even the key of a get as needing exclusive access. The marking affects
     * only the wait: the lock that the get then takes does not block readers.
     */
    private static Footprint ofLegacyRequest(TransactionId owner, Command.AtomicBatch batch) {
        Footprint footprint = ofBatches(owner, List.of(batch), true);
        batch.steps().forEach(step -> footprint.keys.put(new ByteKey(step.key()), Access.EXCLUSIVE));
        return footprint;
    }

    /**
     * Returns the combined footprint of the given batches.
     *
     * @param legacy whether to follow the rules of cluster version 2, in which a condition on a key with an expiry
     *     needs exclusive access to the key
     */
    public static Footprint ofBatches(
            @Nullable TransactionId owner, List<Command.AtomicBatch> batches, boolean legacy) {
        Map<ByteKey, Access> keys = new LinkedHashMap<>();
        List<Range> ranges = new ArrayList<>();
        for (Command.AtomicBatch batch : batches) {
            for (Command.Requirement required : batch.requirements()) {
                long expiry = expiryOf(required);
                if (required.condition() instanceof Precondition.OnRange range) {
                    ranges.add(new Range(
                            KeySlot.of(required.key()),
                            KeyRanges.accessible(range.keys()),
                            new Access(false, range.expiresAtMillis())));
                } else if (legacy) {
                    keys.put(new ByteKey(required.key()), Access.of(expiry != 0));
                } else {
                    keys.merge(new ByteKey(required.key()), new Access(false, expiry), Access::combine);
                }
            }
            for (Command.Step step : batch.steps()) {
                keys.merge(new ByteKey(step.key()), Access.of(!(step instanceof Command.Get)), Access::combine);
            }
        }
        return new Footprint(owner, keys, ranges, false);
    }

    private static long expiryOf(Command.Requirement required) {
        return required.condition() instanceof Precondition.Unchanged seen ? seen.expiresAtMillis() : 0;
    }

    public boolean isEmpty() {
        return !wholeShard && keys.isEmpty() && ranges.isEmpty();
    }

    /**
     * Returns whether two requests to one shard use a common key that at least one of them changes. Requests of the
     * same transaction attempt never conflict.
     */
    public boolean conflictsWith(Footprint other) {
        if (isEmpty() || other.isEmpty() || (other.owner != null && isOwnedBy(other.owner))) {
            return false;
        }
        return wholeShard
                || other.wholeShard
                || (keys.size() <= other.keys.size() ? keysConflict(other) : other.keysConflict(this))
                || ranges.stream().anyMatch(other::conflictsWith)
                || other.ranges.stream().anyMatch(this::conflictsWith);
    }

    public boolean isOwnedBy(TransactionId transaction) {
        return owner != null && owner.isOfSameAttempt(transaction);
    }

    private boolean keysConflict(Footprint other) {
        for (Map.Entry<ByteKey, Access> key : keys.entrySet()) {
            Access access = other.keys.get(key.getKey());
            if (access != null && conflict(access, key.getValue())) {
                return true;
            }
        }
        return false;
    }

    private boolean conflictsWith(Range range) {
        return ranges.stream().anyMatch(own -> conflict(own.access, range.access) && own.overlaps(range))
                || keys.entrySet().stream()
                        .anyMatch(key -> conflict(key.getValue(), range.access) && range.contains(key.getKey().bytes));
    }

    private static boolean conflict(Access first, Access second) {
        return first.exclusive || second.exclusive;
    }

    /** Returns the key of the owner record that a command deletes. */
    public static byte[] ownerOf(HiddenCommand.DropPages drop) {
        return ReservedKeys.system(HiddenKeys.OWNER, drop.slot(), idOf(drop));
    }

    /** Returns the keys of the pages that a command deletes. */
    public static KeyInterval pagesOf(HiddenCommand.DropPages drop) {
        return KeyInterval.withPrefix(UnsafeBytes.array(HiddenKeys.prefix(HiddenKeys.PAGE, drop.slot(), idOf(drop))));
    }

    private static byte[] idOf(HiddenCommand.DropPages drop) {
        return ByteBuffer.allocate(Long.BYTES).putLong(drop.collectionId()).array();
    }
}
