package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.system.SystemState;
import org.jspecify.annotations.Nullable;

/**
 * A shard's complete state for as long as the shard owns the same slots. A change of slot ownership creates a new
 * instance, and installing a checkpoint replaces the instance. Only the apply thread modifies the state; any thread may
 * read it.
 */
final class AppliedState {

    final long epoch;
    final SlotRanges owned;
    final ShardStore store;
    final SessionTable sessions;
    /**
     * The amount that is added to a log index to get the version of a write. Slots that came from another shard may
     * contain versions that are higher than this shard's log index, and the offset keeps their versions increasing.
     */
    final long versionOffset;

    final @Nullable GivenChunk given;
    final SystemState system;
    final SystemExecutor executor;
    final QueryExecutor queries;

    /**
     * The parts received so far of the data that another shard is transferring to this shard in a merge. A change of
     * slot ownership discards the parts. Used on the apply thread only.
     */
    ArrivingChunk arriving = ArrivingChunk.NOTHING;

    /**
     * Creates a state.
     *
     * @param before the previous state, which hands over its watch histories for the owned slots; if null, the
     *     histories are read from the store
     */
    AppliedState(
            long epoch,
            SlotRanges owned,
            ShardStore store,
            SessionTable sessions,
            LoadMeter meter,
            long versionOffset,
            @Nullable GivenChunk given,
            @Nullable SystemState before) {
        this.epoch = epoch;
        this.owned = owned;
        this.store = store;
        this.sessions = sessions;
        this.versionOffset = versionOffset;
        this.given = given;
        this.system = owned.isEmpty()
                ? new SystemState(store, 0, -1, null)
                : new SystemState(store, owned.first(), owned.last(), before);
        this.executor =
                new SystemExecutor(epoch, owned, system, new CommandExecutor(epoch, owned, store, system, meter));
        this.queries = new QueryExecutor(epoch, owned, store, system, meter);
    }

    /** Captures the state as of the entry at {@code index}. See {@link ShardStateMachine#beginCapture()}. */
    StateCapture beginCapture(long index, CaptureBound bound) {
        return new StateCapture(
                index,
                epoch,
                owned,
                store.beginCapture(bound),
                sessions.capture(),
                sessions.limitsOfLog(),
                arriving,
                versionOffset,
                given == null ? null : given.slots(),
                given == null ? null : given.store().beginCapture(bound));
    }

    boolean isCapturing() {
        return store.isCapturing() || (given != null && given.store().isCapturing());
    }

    /** Makes the open copy-on-write view of the state fail, if there is one. */
    void endCapture(String why) {
        store.endCapture(why);
        if (given != null) {
            given.store().endCapture(why);
        }
    }

    /** See {@link ShardStateMachine#moveSplitEntries}. */
    boolean moveSplitEntries(int entries) {
        boolean more = given != null && given.store().moveEntries(entries);
        return store.moveEntries(entries) || more;
    }

    /** Frees the stores. Blocks until their readers have finished. */
    void close() {
        store.close();
        if (given != null) {
            given.close();
        }
    }
}
