package io.elastickv.embedded.internal.shard;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Command.AtomicBatch;
import io.elastickv.embedded.internal.command.Command.Delete;
import io.elastickv.embedded.internal.command.Command.Expire;
import io.elastickv.embedded.internal.command.Command.Increment;
import io.elastickv.embedded.internal.command.Command.IncrementOrCreate;
import io.elastickv.embedded.internal.command.Command.Put;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CommandResult.BatchDone;
import io.elastickv.embedded.internal.command.CommandResult.Count;
import io.elastickv.embedded.internal.command.CommandResult.Written;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.command.Patch;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies data commands to the store. An expired entry is treated as absent, and a command that finds one may remove
 * it. A command's result must depend only on the log, never on whether an expired entry has been removed yet.
 */
final class CommandExecutor {

    private static final CommandResult DONE = new CommandResult.Done();
    private static final CommandResult CROSS_SLOT = new CommandResult.CrossSlot();
    private static final CommandResult NOT_AN_INTEGER = new CommandResult.NotAnInteger();
    private static final CommandResult OVERFLOW = new CommandResult.Overflow();
    private static final CommandResult EXPIRY_CHANGED = new CommandResult.Expired(true);
    private static final CommandResult EXPIRY_UNCHANGED = new CommandResult.Expired(false);

    private final CommandResult wrongShard;
    private final SlotRanges owned;
    private final ShardStore store;
    private final ServiceState system;
    final LoadMeter meter;

    CommandExecutor(long epoch, SlotRanges owned, ShardStore store, ServiceState system, LoadMeter meter) {
        this.wrongShard = new CommandResult.WrongShard(epoch);
        this.owned = owned;
        this.store = store;
        this.system = system;
        this.meter = meter;
    }

    /**
     * Executes a command.
     *
     * @param version the version to assign to the values that the command writes
     * @param now the log time
     */
    CommandResult execute(long version, long now, Command.Data command) {
        return command.applyTo(new Command.Data.Handler() {
            @Override
            public CommandResult apply(Put put) {
                return onSlot(put.key(), slot -> put(version, now, slot, put));
            }

            @Override
            public CommandResult apply(Delete delete) {
                return onSlot(delete.key(), slot -> delete(now, slot, delete));
            }

            @Override
            public CommandResult apply(Increment increment) {
                return apply(new IncrementOrCreate(increment.key(), increment.delta(), ExpiryChange.NEVER));
            }

            @Override
            public CommandResult apply(IncrementOrCreate increment) {
                return onSlot(increment.key(), slot -> increment(version, now, slot, increment));
            }

            @Override
            public CommandResult apply(Expire expire) {
                return onSlot(expire.key(), slot -> expire(now, slot, expire) ? EXPIRY_CHANGED : EXPIRY_UNCHANGED);
            }

            @Override
            public CommandResult apply(Command.PutAll all) {
                return onSlotOfAll(all.keys(), slot -> {
                    for (int i = 0; i < all.keys().size(); i++) {
                        system.put(slot, all.keys().get(i), all.values().get(i), version, 0);
                    }
                    return new Count(all.keys().size());
                });
            }

            @Override
            public CommandResult apply(Command.DeleteAll all) {
                return onSlotOfAll(all.keys(), slot -> {
                    long existed = 0;
                    for (byte[] key : all.keys()) {
                        existed += existed(system.remove(slot, key), now) ? 1 : 0;
                    }
                    return new Count(existed);
                });
            }

            @Override
            public CommandResult apply(AtomicBatch batch) {
                return onSlotOfAll(keysOf(batch), slot -> batch(version, now, slot, batch));
            }

            @Override
            public CommandResult apply(RangeCommand.Delete range) {
                meter.wrote(range.slot());
                return new Count(system.removeRange(range.slot(), KeyRanges.accessible(range.keys())));
            }

            @Override
            public CommandResult apply(DeleteUnchanged all) {
                return deleteUnchanged(now, all);
            }

            @Override
            public CommandResult apply(Command.EvictExpired evict) {
                return evict(now, evict.keys());
            }

            @Override
            public CommandResult apply(Command.Clear clear) {
                system.clear();
                return DONE;
            }

            @Override
            public CommandResult apply(Command.ClearAround clear) {
                if (!owned.contains(clear.slot())) {
                    return wrongShard;
                }
                system.clear();
                return new CommandResult.Cleared(owned.startOfRun(clear.slot()), owned.endOfRun(clear.slot()));
            }
        });
    }

    private CommandResult onSlot(byte[] key, IntFunction<CommandResult> action) {
        int slot = KeySlot.of(key);
        if (!owned.contains(slot)) {
            return wrongShard;
        }
        meter.wrote(slot, key);
        return bracket(slot, action);
    }

    /**
     * Runs the action on the slot (hash partition) to which all the keys belong. If there are no keys, the action runs
     * on the lowest slot that this shard owns.
     */
    private CommandResult onSlotOfAll(List<byte[]> keys, IntFunction<CommandResult> action) {
        if (owned.isEmpty()) {
            return wrongShard;
        }
        int slot = keys.isEmpty() ? owned.first() : KeySlot.of(keys.get(0));
        for (byte[] key : keys) {
            int other = KeySlot.of(key);
            if (!owned.contains(other)) {
                return wrongShard;
            }
            if (other != slot) {
                return CROSS_SLOT;
            }
        }
        meter.wrote(slot, keys);
        return bracket(slot, action);
    }

    /**
     * Runs the action between {@code beginWrite} and {@code endWrite}, which mark the slot as being modified. If the
     * action throws, {@code endWrite} is deliberately skipped. The slot then stays marked, so readers never see the
     * partial write.
     */
    private CommandResult bracket(int slot, IntFunction<CommandResult> action) {
        store.beginWrite(slot);
        CommandResult result = action.apply(slot);
        store.endWrite(slot);
        return result;
    }

    private Written put(long index, long now, int slot, Put put) {
        if (put.condition() instanceof Precondition.Always
                && !put.returnPrevious()
                && !(put.expiry() instanceof ExpiryChange.Keep)) {
            return write(index, slot, put, ExpiryChange.timeAfter(put.expiry(), 0, now), null);
        }
        StoredValue previous = null;
        EntryInfo present;
        if (put.returnPrevious() || put.condition() instanceof Precondition.ValueIs) {
            previous = unlessExpired(store.get(slot, put.key()), now);
            present = EntryInfo.of(previous);
        } else {
            present = unlessExpired(store.describe(slot, put.key()), now);
        }
        StoredValue returned = put.returnPrevious() ? previous : null;
        if (!holds(put.condition(), present, previous)) {
            return new Written(false, present == null ? 0 : present.version(), returned);
        }
        long oldExpiry = present == null ? 0 : present.expiresAtMillis();
        return write(index, slot, put, ExpiryChange.timeAfter(put.expiry(), oldExpiry, now), returned);
    }

    private Written write(long index, int slot, Put put, long expiresAtMillis, @Nullable StoredValue previous) {
        if (expiresAtMillis == ExpiryChange.EXPIRED_ALREADY) {
            system.remove(slot, put.key());
            return new Written(true, 0, previous);
        }
        system.put(slot, put.key(), put.value(), index, expiresAtMillis);
        return new Written(true, index, previous);
    }

    private Written delete(long now, int slot, Delete delete) {
        if (delete.condition() instanceof Precondition.Always && !delete.returnPrevious()) {
            return new Written(existed(system.remove(slot, delete.key()), now), 0, null);
        }
        StoredValue previous = null;
        EntryInfo present;
        if (delete.returnPrevious() || delete.condition() instanceof Precondition.ValueIs) {
            previous = unlessExpired(store.get(slot, delete.key()), now);
            present = EntryInfo.of(previous);
        } else {
            present = unlessExpired(store.describe(slot, delete.key()), now);
        }
        StoredValue returned = delete.returnPrevious() ? previous : null;
        if (present == null) {
            system.remove(slot, delete.key());
            return new Written(false, 0, null);
        }
        if (!holds(delete.condition(), present, previous)) {
            return new Written(false, present.version(), returned);
        }
        system.remove(slot, delete.key());
        return new Written(true, 0, returned);
    }

    private CommandResult increment(long index, long now, int slot, IncrementOrCreate increment) {
        byte[] key = increment.key();
        StoredValue present = unlessExpired(store.get(slot, key), now);
        long sum;
        try {
            sum = Math.addExact(present == null ? 0 : DecimalIntegers.parse(present.value()), increment.delta());
        } catch (NumberFormatException e) {
            return NOT_AN_INTEGER;
        } catch (ArithmeticException e) {
            return OVERFLOW;
        }
        long expiresAtMillis =
                present == null ? ExpiryChange.timeAfter(increment.expiryOfNew(), 0, now) : present.expiresAtMillis();
        if (expiresAtMillis == ExpiryChange.EXPIRED_ALREADY) {
            system.remove(slot, key);
        } else {
            system.put(slot, key, DecimalIntegers.format(sum), index, expiresAtMillis);
        }
        return new CommandResult.Incremented(sum);
    }

    private boolean expire(long now, int slot, Expire expire) {
        EntryInfo present = unlessExpired(store.describe(slot, expire.key()), now);
        if (present == null) {
            return false;
        }
        long old = present.expiresAtMillis();
        long changed = ExpiryChange.timeAfter(expire.expiry(), old, now);
        if (!expire.rule().permits(old, changed)) {
            return false;
        }
        if (changed == ExpiryChange.EXPIRED_ALREADY) {
            system.remove(slot, expire.key());
        } else if (changed != old) {
            store.setExpiry(slot, expire.key(), changed);
        }
        return true;
    }

    private CommandResult batch(long index, long now, int slot, AtomicBatch batch) {
        for (Command.Requirement requirement : batch.requirements()) {
            if (!isMet(now, slot, requirement)) {
                return new BatchDone(false, List.of());
            }
        }
        List<Command.Step> steps = withoutPatches(now, slot, batch.steps());
        if (steps == null) {
            return new BatchDone(false, List.of());
        }
        long returned = returnedBytes(now, slot, steps);
        if (returned > CommandLimits.MAX_ANSWER_BYTES) {
            return new CommandResult.TooLarge(returned);
        }
        List<Written> results = new ArrayList<>(steps.size());
        for (Command.Step step : steps) {
            if (step instanceof Put put) {
                results.add(put(index, now, slot, put));
            } else if (step instanceof Delete delete) {
                results.add(delete(now, slot, delete));
            } else if (step instanceof Expire expire) {
                boolean applied = expire(now, slot, expire);
                EntryInfo present = unlessExpired(store.describe(slot, expire.key()), now);
                results.add(new Written(applied, present == null ? 0 : present.version(), null));
            } else if (step instanceof IncrementOrCreate increment) {
                boolean applied = increment(index, now, slot, increment) instanceof CommandResult.Incremented;
                EntryInfo present = unlessExpired(store.describe(slot, step.key()), now);
                results.add(new Written(
                        applied,
                        present == null ? 0 : present.version(),
                        applied ? unlessExpired(store.get(slot, step.key()), now) : null));
            } else {
                StoredValue value = unlessExpired(store.get(slot, step.key()), now);
                results.add(new Written(value != null, value == null ? 0 : value.version(), value));
            }
        }
        return new BatchDone(true, results);
    }

    /** Replaces each patch with the put that the patch stands for. Returns null if a patched key has changed. */
    private @Nullable List<Command.Step> withoutPatches(long now, int slot, List<Command.Step> steps) {
        List<Command.Step> replaced = null;
        for (int i = 0; i < steps.size(); i++) {
            if (steps.get(i) instanceof Patch patch) {
                Put put = patch.toPut(unlessExpired(store.get(slot, patch.key()), now));
                if (put == null) {
                    return null;
                }
                replaced = replaced == null ? new ArrayList<>(steps) : replaced;
                replaced.set(i, put);
            }
        }
        return replaced == null ? steps : replaced;
    }

    private boolean isMet(long now, int slot, Command.Requirement requirement) {
        if (requirement.condition() instanceof Precondition.Held held) {
            return system.leases.isHeld(requirement.key(), held.token());
        }
        if (requirement.condition() instanceof Precondition.Unwatched) {
            return !system.feeds.isWatched(slot, requirement.key());
        }
        if (requirement.condition() instanceof Precondition.OnRange range) {
            return RangeConditions.holds(store, slot, range, now);
        }
        if (requirement.condition() instanceof Precondition.ValueIs) {
            StoredValue value = unlessExpired(store.get(slot, requirement.key()), now);
            return holds(requirement.condition(), EntryInfo.of(value), value);
        }
        return holds(requirement.condition(), unlessExpired(store.describe(slot, requirement.key()), now), null);
    }

    /**
     * Returns an upper bound for the size of the results of a batch's steps. The bound lets an oversized batch be
     * rejected before any step runs. Otherwise every replica would have to hold the oversized results in memory.
     */
    @SuppressWarnings("ReferenceEquality")
    private long returnedBytes(long now, int slot, List<Command.Step> steps) {
        if (steps.size() < 2 || steps.stream().filter(CommandExecutor::returns).count() < 2) {
            return 0; // A single value always fits into a response.
        }
        long bytes = 0;
        Map<Bytes, Integer> lengths = new HashMap<>();
        for (Command.Step step : steps) {
            int length = lengths.computeIfAbsent(UnsafeBytes.wrap(step.key()), key -> {
                EntryInfo present = unlessExpired(store.describe(slot, step.key()), now);
                return present == null ? 0 : present.valueLength();
            });
            if (step instanceof IncrementOrCreate) {
                bytes += DecimalIntegers.MAX_LENGTH + CommandLimits.ANSWER_ITEM_BYTES;
                lengths.put(UnsafeBytes.wrap(step.key()), Math.max(length, DecimalIntegers.MAX_LENGTH));
            } else if (returns(step)) {
                bytes += length + CommandLimits.ANSWER_ITEM_BYTES;
            }
            if (step instanceof Put put) {
                boolean certain = put.condition() == Precondition.ALWAYS;
                int next = certain ? put.value().length : Math.max(length, put.value().length);
                lengths.put(UnsafeBytes.wrap(step.key()), next);
            } else if (step instanceof Delete delete && delete.condition() == Precondition.ALWAYS) {
                lengths.put(UnsafeBytes.wrap(step.key()), 0);
            }
        }
        return bytes;
    }

    static boolean returns(Command.Step step) {
        return step instanceof Command.Get
                || step instanceof IncrementOrCreate
                || (step instanceof Put put && put.returnPrevious())
                || (step instanceof Delete delete && delete.returnPrevious());
    }

    private Count evict(long now, List<byte[]> keys) {
        long evicted = 0;
        for (byte[] key : keys) {
            int slot = KeySlot.of(key);
            if (!owned.contains(slot) || system.intents.blocker(key, true, now) != null) {
                continue;
            }
            EntryInfo present = store.describe(slot, key);
            if (present != null && Timed.isExpired(present.expiresAtMillis(), now)) {
                store.write(slot, () -> system.remove(slot, key));
                evicted++;
            }
        }
        return new Count(evicted);
    }

    private Count deleteUnchanged(long now, DeleteUnchanged all) {
        long deleted = 0;
        for (int i = 0; i < all.keys().size(); i++) {
            Delete one = new Delete(
                    all.keys().get(i), new Precondition.VersionIs(all.versions().get(i)), false);
            if (onSlot(one.key(), slot -> delete(now, slot, one)) instanceof Written written && written.applied()) {
                deleted++;
            }
        }
        return new Count(deleted);
    }

    /** Evaluates a precondition. {@code value} is needed only for {@link Precondition.ValueIs}. */
    private static boolean holds(Precondition condition, @Nullable EntryInfo present, @Nullable StoredValue value) {
        if (condition instanceof Precondition.Always) {
            return true;
        }
        if (condition instanceof Precondition.Absent) {
            return present == null;
        }
        if (condition instanceof Precondition.Present) {
            return present != null;
        }
        if (condition instanceof Precondition.VersionIs is) {
            return present != null && present.version() == is.version();
        }
        if (condition instanceof Precondition.Unchanged is) {
            return present != null
                    && present.version() == is.version()
                    && present.expiresAtMillis() == is.expiresAtMillis();
        }
        return value != null
                && condition instanceof Precondition.ValueIs is
                && Arrays.equals(value.value(), is.value());
    }

    private static @Nullable StoredValue unlessExpired(@Nullable StoredValue value, long now) {
        return value == null || Timed.isExpired(value.expiresAtMillis(), now) ? null : value;
    }

    private static @Nullable EntryInfo unlessExpired(@Nullable EntryInfo entry, long now) {
        return entry == null || Timed.isExpired(entry.expiresAtMillis(), now) ? null : entry;
    }

    private static boolean existed(long expiresAtMillis, long now) {
        return expiresAtMillis != ShardStore.ABSENT && !Timed.isExpired(expiresAtMillis, now);
    }

    private static List<byte[]> keysOf(AtomicBatch batch) {
        List<byte[]> keys =
                new ArrayList<>(batch.requirements().size() + batch.steps().size());
        batch.requirements().forEach(requirement -> keys.add(requirement.key()));
        batch.steps().forEach(step -> keys.add(step.key()));
        return keys;
    }
}
