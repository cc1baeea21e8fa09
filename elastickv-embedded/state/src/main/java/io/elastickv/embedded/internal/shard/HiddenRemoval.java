package io.elastickv.embedded.internal.shard;

import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.function.IntToLongFunction;

/**
 * Applies a {@link HiddenCommand} for a slot that the shard owns. No transaction may hold a conflicting lock. The
 * constants of this class affect the replicated state, so changing a constant changes how the log is applied.
 */
final class HiddenRemoval implements HiddenCommand.Handler {
    /** A command that clears a space stops at the end of the slot in which the work reaches this amount. */
    private static final int MAX_WORK = 32_768;

    /** The work for one slot is its number of deleted keys, up to this number. More keys are cut off in one step. */
    private static final int MAX_WORK_PER_SLOT = 32;

    private final ServiceState system;
    private final ShardStore store;

    HiddenRemoval(ServiceState system, ShardStore store) {
        this.system = system;
        this.store = store;
    }

    @Override
    public CommandResult apply(HiddenCommand.DropPages drop) {
        int slot = drop.slot();
        byte[] ownerKey = Footprint.ownerOf(drop);
        EntryInfo owner = store.describe(slot, ownerKey);
        if (owner == null || owner.version() != drop.ownerVersion()) {
            return new CommandResult.Count(0);
        }
        KeyInterval pages = Footprint.pagesOf(drop);
        long count = store.read(slot, reader -> reader.count(pages));
        store.beginWrite(slot);
        store.removeRange(slot, pages);
        system.remove(slot, ownerKey);
        store.endWrite(slot);
        return new CommandResult.Count(count + 1);
    }

    @Override
    public CommandResult apply(HiddenCommand.ClearSpace clear) {
        system.feeds.restart(clear.space());
        return forSlots(clear.slot(), clear.space(), slot -> clearSlot(slot, clear.space()));
    }

    /** Loads the data that a command will read. May be called from any thread. */
    void prefetch(HiddenCommand.ClearSpace clear, DiskAccess disk) {
        if (CachedReads.areRequired()) {
            throw new CachedReads.Miss(); // Even cached, the keys are too many to be read twice on an event loop.
        }
        long nowMillis = store.logTimeMillis();
        forSlots(clear.slot(), clear.space(), slot -> {
            long live = 0;
            for (KeyInterval keys : store.read(slot, reader -> reader.intervalsOf(clear.space()))) {
                disk.prepareRemoval(slot, keys);
                live += store.read(slot, reader -> reader.countLive(keys, nowMillis));
            }
            if (clear.space() == HiddenKeys.VISIBLE) {
                disk.prepareRemoval(slot, KeyInterval.withPrefix(MarkedKeys.PREFIX));
            }
            return live;
        });
    }

    /** Runs an action, which returns a slot's number of live keys, on as many slots as one command clears. */
    private CommandResult forSlots(int first, byte space, IntToLongFunction action) {
        byte[] prefix = space == HiddenKeys.VISIBLE ? new byte[0] : UnsafeBytes.array(HiddenKeys.prefix(space));
        int last = system.entries.lastSlot;
        long work = 0;
        for (int slot = store.nextSlot(first, prefix); slot <= last; slot = store.nextSlot(slot + 1, prefix)) {
            work += Math.min(MAX_WORK_PER_SLOT, action.applyAsLong(slot));
            if (work >= MAX_WORK) {
                return new CommandResult.Cleared(first, slot);
            }
        }
        return new CommandResult.Cleared(first, last);
    }

    /**
     * Returns the number of deleted keys that had not expired. Expired keys are not counted, because the result of a
     * command must not depend on whether a replica still stores an expired key.
     */
    private long clearSlot(int slot, byte space) {
        long nowMillis = system.entries.now();
        long live = 0;
        for (KeyInterval keys : store.read(slot, reader -> reader.intervalsOf(space))) {
            system.keyWaits.changed(slot, keys);
            live += store.read(slot, reader -> reader.countLive(keys, nowMillis));
            store.write(slot, () -> store.removeRange(slot, keys));
        }
        if (space == HiddenKeys.VISIBLE) {
            MarkedKeys.unmarkAll(store, slot);
        }
        return live;
    }
}
