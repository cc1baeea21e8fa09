package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LossMarker;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.RestoreMarker;
import io.elastickv.embedded.internal.command.StateChange;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Applies the commands that replace the state machine's {@link AppliedState}. Methods must be called on the apply
 * thread unless stated otherwise. There are three groups of such commands:
 *
 * <ul>
 *   <li>commands that split the shard;
 *   <li>commands that hand slots to another shard or take slots over;
 *   <li>commands that raise the counter from which new key versions are taken. These are used after a data loss or a
 *       restore from a backup.
 * </ul>
 */
final class OwnershipExecutor {

    private static final CommandResult DONE = new CommandResult.Done();

    private final ShardStateMachine machine;
    private final LoadMeter meter;
    private final ChunkReceiver receiver;
    private SplitHost host;
    /** The child shards whose state can so far be recovered only from this shard's log. */
    private final Set<Integer> unsafeChildren = ConcurrentHashMap.newKeySet();

    OwnershipExecutor(ShardStateMachine machine, LoadMeter meter, SplitHost host) {
        this.machine = machine;
        this.meter = meter;
        this.host = host;
        this.receiver = new ChunkReceiver(machine, () -> this.host.ownerChanged(machine));
    }

    /** Returns the callback that creates the child replica when the shard splits. */
    SplitHost host() {
        return host;
    }

    /**
     * Sets the callback that creates the child replica when the shard splits. Must be called before the first entry is
     * applied.
     */
    void onSplit(SplitHost newHost) {
        host = newHost;
    }

    /** See {@link ShardStateMachine#unsafeChildren}. May be called from any thread. */
    Set<Integer> unsafeChildren() {
        return Set.copyOf(unsafeChildren);
    }

    /** See {@link ShardStateMachine#childIsSafe}. May be called from any thread. */
    void childIsSafe(int shard) {
        unsafeChildren.remove(shard);
    }

    /**
     * Executes the command at {@code index}.
     *
     * @param now the log time
     */
    CommandResult execute(AppliedState present, long index, long now, StateChange command) {
        if (command instanceof OwnershipCommand) {
            // These commands move entries between stores, and then read the prepared transactions from the stores
            // again.
            present.system.intents.flush();
        }
        return command.applyTo(new StateChange.Handler() {
            @Override
            public CommandResult apply(OwnershipCommand.SplitShard split) {
                return split(present, index, split);
            }

            @Override
            public CommandResult apply(OwnershipCommand.GiveSlots give) {
                return give(present, index, give);
            }

            @Override
            public CommandResult apply(OwnershipCommand.AbsorbSlots absorb) {
                return receiver.absorb(present, index, now, absorb);
            }

            @Override
            public CommandResult apply(OwnershipCommand.AbsorbPart part) {
                return receiver.absorb(present, index, now, part);
            }

            @Override
            public CommandResult apply(OwnershipCommand.CopyPart part) {
                return receiver.copy(present, index, now, part);
            }

            @Override
            public CommandResult apply(OwnershipCommand.DiscardCopy discard) {
                PartialCopy copy = present.copy();
                if (copy != null && copy.id().equals(discard.id())) {
                    receiver.discardCopy(present);
                }
                return DONE;
            }

            @Override
            public CommandResult apply(OwnershipCommand.DropSlots drop) {
                return drop(present, drop);
            }

            @Override
            public CommandResult apply(OwnershipCommand.RaiseEpoch raise) {
                return raiseEpoch(present, raise);
            }

            @Override
            public CommandResult apply(LossMarker loss) {
                raiseVersions(present, index, now, loss.millis()).system.feeds.restart();
                return DONE;
            }

            @Override
            public CommandResult apply(RestoreMarker restore) {
                return restore(present, index, now, restore);
            }
        });
    }

    private CommandResult split(AppliedState present, long index, OwnershipCommand.SplitShard split) {
        SlotRanges owned = present.owned;
        int slot = split.firstSlot();
        if (split.expectedEpoch() != present.epoch
                || present.given != null
                || owned.isEmpty()
                || slot <= owned.first()
                || slot > owned.last()) {
            return new CommandResult.WrongShard(present.epoch);
        }
        receiver.discardCopy(present);
        present.system.feeds.divideBefore(slot);
        // Publish the shard's smaller slot range first, and only then move the other slots' data to the new shard's
        // store. A concurrent read that finds its data gone is retried. The retry must see that this shard no longer
        // owns the slot.
        machine.replaceState(present.successor(split.epoch(), owned.below(slot), present.store, null));
        ShardStore rightStore = present.store.split(slot);
        LoadMeter rightMeter = meter.split(slot);
        AppliedState right = new AppliedState(
                split.newEpoch(),
                owned.from(slot),
                rightStore,
                present.sessions.copy(),
                rightMeter,
                present.versionOffset,
                null,
                present.system);
        ShardStateMachine child = new ShardStateMachine(machine, split.newShard(), right, rightMeter, index);
        unsafeChildren.add(split.newShard());
        host.split(machine, split, child);
        return new CommandResult.ShardSplit(index);
    }

    private CommandResult give(AppliedState present, long index, OwnershipCommand.GiveSlots give) {
        SlotRanges owned = present.owned;
        GivenChunk before = present.given;
        GivenSlots slots = new GivenSlots(
                give.epoch(), new SlotSpan(give.first(), give.last()), give.to(), index + present.versionOffset);
        if (before != null) {
            return isSame(before.slots(), slots) ? DONE : new CommandResult.WrongShard(present.epoch);
        }
        if (give.expectedEpoch() != present.epoch
                || owned.ranges().size() != 1
                || give.first() != owned.first()
                || give.last() > owned.last()) {
            return new CommandResult.WrongShard(present.epoch);
        }
        receiver.discardCopy(present);
        present.system.feeds.divideBefore(give.last() + 1);
        boolean all = give.last() == owned.last();
        // Put the slots that this shard gives away and the slots that it keeps into separate stores, so that later
        // commands cannot modify the given slots by mistake. It is the kept slots that move to a new store, which the
        // shard uses from now on. The old store is set aside with the given slots.
        ShardStore kept = all ? present.store.newEmpty(give.last(), give.last()) : present.store.split(give.last() + 1);
        SlotRanges left = all ? SlotRanges.NONE : owned.from(give.last() + 1);
        machine.replaceState(present.successor(give.epoch(), left, kept, new GivenChunk(slots, present.store)));
        meter.cover(all ? give.last() : left.first(), owned.last());
        host.ownerChanged(machine);
        return DONE;
    }

    private static boolean isSame(GivenSlots one, GivenSlots other) {
        return one.epoch() == other.epoch() && one.slots().equals(other.slots()) && one.to() == other.to();
    }

    private CommandResult raiseEpoch(AppliedState present, OwnershipCommand.RaiseEpoch raise) {
        if (raise.expectedEpoch() != present.epoch) {
            return new CommandResult.WrongShard(present.epoch);
        }
        receiver.discardCopy(present);
        present.system.flush();
        machine.replaceState(present.rebuilt(raise.epoch(), present.versionOffset));
        host.ownerChanged(machine);
        return DONE;
    }

    private CommandResult restore(AppliedState present, long index, long now, RestoreMarker restore) {
        if (!present.owned.contains(restore.slot())) {
            return new CommandResult.WrongShard(present.epoch);
        }
        if (restore.millis() > now) {
            raiseVersions(present, index, now, restore.millis());
        }
        return new CommandResult.Covered(present.owned.endOfRun(restore.slot()));
    }

    /**
     * Makes the versions of later writes jump to at least the time {@code millis}, expressed in microseconds since
     * 1970.
     *
     * <p>Versions that are assigned after this call are higher than all versions that were assigned before the time
     * {@code millis}. The reason is that a version never exceeds the current time in microseconds. Versions can grow in
     * only two ways:
     *
     * <ul>
     *   <li>This method makes them jump, but only as far as the clock.
     *   <li>Each log entry adds one, and a log gets fewer than one entry per microsecond.
     * </ul>
     */
    private AppliedState raiseVersions(AppliedState present, long index, long now, long millis) {
        long offset = Math.max(present.versionOffset, TimeUnit.MILLISECONDS.toMicros(millis) - index);
        present.system.flush();
        AppliedState next = present.rebuilt(present.epoch, offset);
        next.arriving = present.arriving;
        next.setCopy(present.copy());
        next.system.entries.begin(index + offset, now);
        machine.replaceState(next);
        return next;
    }

    private CommandResult drop(AppliedState present, OwnershipCommand.DropSlots drop) {
        GivenChunk given = present.given;
        if (given == null) {
            return DONE;
        }
        if (given.slots().epoch() != drop.epoch()) {
            return new CommandResult.WrongShard(present.epoch);
        }
        machine.replaceState(present.successor(present.epoch, present.owned, present.store, null));
        machine.discard(given.store(), "the slots that were handed to another shard were deleted");
        return DONE;
    }
}
