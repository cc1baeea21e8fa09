package io.elastickv.embedded.internal.shard;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.util.List;

/**
 * The slots that a shard has handed to another shard in a merge, together with their entries. The entries are
 * read-only.
 *
 * @param slots the slots, the receiving shard, and the ownership epoch (the version of the shard's slot assignment) of
 *     the handover
 * @param store a store that contains only these slots
 */
record GivenChunk(GivenSlots slots, TrackedStore store) {

    SlotRange range() {
        return new SlotRange(slots.slots().first(), slots.slots().last());
    }

    /**
     * Reads from {@code store} all entries of the slots that this shard hands over in a merge. Returns the entries,
     * together with {@code logTimeMillis} and the client sessions, in the form that is sent to the receiving shard. May
     * be called from any thread.
     */
    MergeChunk read(long logTimeMillis, List<MergeChunk.Session> sessions) {
        SlotSpan span = slots.slots();
        List<MergeChunk.Entry> entries = ChunkReader.read(store, span.first(), span.last());
        return new MergeChunk(logTimeMillis, slots.versionFloor(), entries, sessions);
    }
}
