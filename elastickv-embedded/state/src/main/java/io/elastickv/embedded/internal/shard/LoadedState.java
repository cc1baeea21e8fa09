package io.elastickv.embedded.internal.shard;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A shard's state that was read from a checkpoint and is ready to be installed. Not thread-safe. */
public final class LoadedState implements AutoCloseable {

    private final CheckpointDirectory directory;
    private final CheckpointManifest manifest;
    private final ShardStore store;
    private final @Nullable ShardStore given;
    private final SessionsPart.Contents remembered;
    private boolean taken;

    LoadedState(
            CheckpointDirectory directory,
            CheckpointManifest manifest,
            ShardStore store,
            @Nullable ShardStore given,
            SessionsPart.Contents remembered) {
        this.directory = directory;
        this.given = given;
        this.manifest = manifest;
        this.store = store;
        this.remembered = remembered;
    }

    /** Returns the index of the last log entry that the state includes. */
    public long index() {
        return manifest.index();
    }

    /** Transfers ownership of the state to the caller. The state reports its load to {@code meter}. */
    AppliedState take(LoadMeter meter) {
        if (taken) {
            throw new IllegalStateException("the state at index " + index() + " was already installed or freed");
        }
        taken = true;
        SlotRanges owned = ownedIn(manifest);
        if (!owned.isEmpty()) {
            meter.cover(owned.first(), owned.last());
        }
        GivenSlots slots = manifest.given();
        AppliedState state = new AppliedState(
                manifest.epoch(),
                owned,
                store,
                remembered.sessions(),
                meter,
                manifest.versionOffset(),
                slots == null || given == null ? null : new GivenChunk(slots, TrackedStore.of(given)),
                null);
        state.arriving = remembered.arriving();
        state.setCopy(remembered.copy());
        directory.markInstalled(manifest);
        Optional.ofNullable(store.disk()).ifPresent(DiskAccess::markInstalled);
        return state;
    }

    /** Opens a view of the state, from which a checkpoint in the format of snapshots can be written. */
    public StateCapture capture() {
        CaptureBound unchanging = new CaptureBound(0, 0);
        return new StateCapture(
                index(),
                manifest.epoch(),
                ownedIn(manifest),
                store.beginCapture(unchanging),
                remembered,
                manifest.versionOffset(),
                manifest.given(),
                given == null ? null : given.beginCapture(unchanging));
    }

    /** Returns the slots that the shard owns according to {@code manifest}. */
    static SlotRanges ownedIn(CheckpointManifest manifest) {
        return manifest.slots().isEmpty()
                ? SlotRanges.NONE
                : SlotRanges.of(manifest.slots().stream()
                        .map(span -> new SlotRange(span.first(), span.last()))
                        .toList());
    }

    /** Frees the state unless it was installed. Idempotent. */
    @Override
    public void close() {
        if (!taken) {
            taken = true;
            store.close();
            if (given != null) {
                given.close();
            }
        }
    }
}
