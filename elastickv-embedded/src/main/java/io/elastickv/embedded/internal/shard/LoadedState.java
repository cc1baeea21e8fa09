package io.elastickv.embedded.internal.shard;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import org.jspecify.annotations.Nullable;

/** A state read from a checkpoint, to be installed. Not thread-safe. */
public final class LoadedState implements AutoCloseable {

    private final CheckpointManifest manifest;
    private final ShardStore store;
    private final @Nullable ShardStore given;
    private final SessionsPart.Contents remembered;
    private boolean taken;

    LoadedState(
            CheckpointManifest manifest,
            ShardStore store,
            @Nullable ShardStore given,
            SessionsPart.Contents remembered) {
        this.given = given;
        this.manifest = manifest;
        this.store = store;
        this.remembered = remembered;
    }

    /** Where it comes from. */
    public CheckpointManifest manifest() {
        return manifest;
    }

    /** The entries of the log up to here are in it. */
    public long index() {
        return manifest.index();
    }

    /** The state, which {@code meter} measures; it is the caller's from now on. */
    AppliedState take(LoadMeter meter) {
        if (taken) {
            throw new IllegalStateException("the state of entry " + index() + " is installed or freed already");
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
                slots == null || given == null ? null : new GivenPiece(slots, given),
                null);
        state.arriving = remembered.arriving();
        return state;
    }

    /** The slots that the shard serves in the state of {@code manifest}. */
    static SlotRanges ownedIn(CheckpointManifest manifest) {
        return manifest.slots().isEmpty()
                ? SlotRanges.NONE
                : SlotRanges.of(manifest.slots().stream()
                        .map(span -> new SlotRange(span.first(), span.last()))
                        .toList());
    }

    /** Frees it, unless it was installed. Idempotent. */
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
