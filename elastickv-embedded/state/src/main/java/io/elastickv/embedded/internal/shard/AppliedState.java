package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shard.session.SessionTable;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreCapture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A shard's complete state. The shard creates a new instance whenever the shard gains or loses slots or installs a
 * checkpoint. Any thread may read the state, but only the thread that applies the shard's commands modifies the state.
 */
public final class AppliedState {

    public final long epoch;
    public final SlotRanges owned;
    public final TrackedStore store;
    final SessionTable sessions;
    /**
     * The offset in the formula: version of a write = log index + offset.
     *
     * <p>The offset keeps a key's version growing when the key moves between shards. For example, a key with version
     * 900 moves to a shard whose log is only at index 100. With an offset of at least 800, the next write gives the key
     * a version above 900.
     */
    final long versionOffset;

    final @Nullable GivenChunk given;
    public final ServiceState system;
    final ServiceExecutor executor;
    public final QueryExecutor queries;
    public final LoadMeter meter;

    /**
     * The data that has arrived so far from another shard during a merge. The data is discarded when this shard's slot
     * ownership changes. Used only on the thread that applies log entries.
     */
    ArrivingChunk arriving = ArrivingChunk.NOTHING;

    private volatile @Nullable PartialCopy copy;

    /** Whether this instance is a {@link #placeholder}. Set before the instance is published. */
    private boolean placeholder;

    /**
     * Whether this {@code AppliedState} has started its own journal of the store's recent changes. The store may still
     * hold a journal from an earlier {@code AppliedState}, and this instance must not use that journal.
     */
    private boolean journalStarted;

    /**
     * Creates a state.
     *
     * @param before the previous state, which hands over its watch histories for the owned slots; if null, the
     *     histories are read from the store
     */
    AppliedState(
            long epoch,
            SlotRanges owned,
            ShardStore entries,
            SessionTable sessions,
            LoadMeter meter,
            long versionOffset,
            @Nullable GivenChunk given,
            @Nullable ServiceState before) {
        this.epoch = epoch;
        this.owned = owned;
        this.store = TrackedStore.of(entries);
        this.sessions = sessions;
        this.versionOffset = versionOffset;
        this.given = given;
        this.meter = meter;
        this.system = owned.isEmpty()
                ? new ServiceState(store, 0, -1, null)
                : new ServiceState(store, owned.first(), owned.last(), before);
        this.executor = new ServiceExecutor(
                epoch, owned, this.store, system, new CommandExecutor(epoch, owned, store, system, meter));
        this.queries = new QueryExecutor(epoch, owned, store, system, meter);
    }

    /**
     * Returns a state that has the same slots as this state, but no data. The placeholder stands in while a snapshot is
     * loading, and must not be used to answer queries or to apply commands.
     */
    AppliedState placeholder(SessionLimits limits) {
        ShardStore empty = owned.isEmpty() ? store.newEmpty(0, 0) : store.newEmpty(owned.first(), owned.last());
        AppliedState next =
                new AppliedState(epoch, owned, empty, new SessionTable(limits), meter, versionOffset, null, null);
        next.placeholder = true;
        return next;
    }

    /**
     * Returns the state that follows a change of the shard's slots or stores. The new state keeps the client sessions,
     * the version offset and the watch histories.
     */
    AppliedState successor(long newEpoch, SlotRanges slots, ShardStore entries, @Nullable GivenChunk away) {
        return new AppliedState(newEpoch, slots, entries, sessions, meter, versionOffset, away, system);
    }

    /** Returns a state with the same slots and entries, whose services load their state from the store again. */
    AppliedState rebuilt(long newEpoch, long newVersionOffset) {
        return new AppliedState(newEpoch, owned, store, sessions, meter, newVersionOffset, given, null);
    }

    boolean isPlaceholder() {
        return placeholder;
    }

    /** Returns the progress of a merge that is copying slots into the store, or null if there is no such merge. */
    @Nullable
    PartialCopy copy() {
        return copy;
    }

    void setCopy(@Nullable PartialCopy progress) {
        copy = progress;
        store.limitClear(progress == null ? null : owned);
    }

    /**
     * Returns the journal of recent changes, and starts one if necessary. Must be called on the apply thread.
     *
     * @param version the version of the last applied command
     */
    public ChangeJournal journal(long version) {
        ChangeJournal journal = journalStarted ? store.journal() : null;
        if (journal == null) {
            journal = new ChangeJournal(version, versionOffset);
            store.recordIn(journal);
            system.intents.onWriteLock(store::locked);
            journalStarted = true;
        }
        journal.markUsed();
        return journal;
    }

    /**
     * Returns the store that holds a slot. The slot may be owned by this shard, or may have been given away with its
     * entries still stored here.
     */
    TrackedStore storeOf(int slot) {
        return given != null && given.range().contains(slot) ? given.store() : store;
    }

    /** Captures the state as of the entry at {@code index}. See {@link ShardStateMachine#beginCapture()}. */
    StateCapture beginCapture(long index, Function<ShardStore, StoreCapture> capture) {
        system.flush();
        return new StateCapture(
                index,
                epoch,
                owned,
                capture.apply(store),
                new SessionsPart.Contents(sessions, arriving, copy),
                versionOffset,
                given == null ? null : given.slots(),
                given == null ? null : capture.apply(given.store()));
    }

    boolean isCapturing() {
        return store.isCapturing() || (given != null && given.store().isCapturing());
    }

    /**
     * Aborts the capture that {@link #beginCapture} started, if it is still open. Reading from that capture then fails.
     */
    void endCapture(String why) {
        store.endCapture(why);
        if (given != null) {
            given.store().endCapture(why);
        }
    }

    /** Frees the stores. Blocks until their readers have finished. */
    void close() {
        store.close();
        if (given != null) {
            given.store().close();
        }
    }
}
