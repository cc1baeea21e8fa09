package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.system.SystemState;
import org.jspecify.annotations.Nullable;

/**
 * All that a shard has and remembers, for as long as it owns the same slots: a change of them makes another one, and an
 * installed state replaces it as a whole. Changed by the apply thread, read by any.
 */
final class AppliedState {

    final long epoch;
    final SlotRanges owned;
    final ShardStore store;
    final SessionTable sessions;
    /** Versions are indexes of the log and so much, as other shards gave versions in slots that were taken in. */
    final long versionOffset;

    final @Nullable GivenPiece given;
    final SystemState system;
    final SystemExecutor executor;
    final QueryExecutor queries;

    /** What is being taken in, until the slots that are owned change; on the apply thread. */
    ArrivingPiece arriving = ArrivingPiece.NOTHING;

    /** @param before hands its histories of these slots on to this state; with null they are read from the store */
    AppliedState(
            long epoch,
            SlotRanges owned,
            ShardStore store,
            SessionTable sessions,
            LoadMeter meter,
            long versionOffset,
            @Nullable GivenPiece given,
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

    /** Holds it as it is now, after the entry at {@code index}; see {@link ShardStateMachine#beginCapture()}. */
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

    /** Lets a capture fail that may be going on. */
    void endCapture(String why) {
        store.endCapture(why);
        if (given != null) {
            given.store().endCapture(why);
        }
    }

    /** See {@link ShardStateMachine#tidyUp}. */
    boolean tidyUp(int entries) {
        boolean more = given != null && given.store().moveEntries(entries);
        return store.moveEntries(entries) || more;
    }

    /** Frees the stores, once their readers have left; blocks for that. */
    void close() {
        store.close();
        if (given != null) {
            given.close();
        }
    }
}
