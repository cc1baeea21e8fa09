package io.elastickv.embedded.internal.backup;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.EntrySink;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Provides the entries of a {@link StateCapture} to an export. A {@code StateCapture} is a copy-on-write view of a
 * shard, the same kind of view from which checkpoints are written. The shard's client sessions are not exported,
 * because the cluster that imports the backup has no use for them.
 */
public final class CheckpointedState implements CapturedState {

    private final StateCapture capture;
    private final SlotRanges owned;
    private final boolean onDisk;
    private Iterator<CheckpointSource.Part> parts;
    private CheckpointSource.@Nullable Part part;

    /** Wraps {@code capture} and takes ownership of it. */
    public CheckpointedState(StateCapture capture, boolean onDisk) {
        this.capture = capture;
        this.onDisk = onDisk;
        this.owned = SlotRanges.of(slotsOf(capture));
        this.parts = capture.parts().iterator();
    }

    private static List<SlotRange> slotsOf(StateCapture capture) {
        return capture.slots().stream()
                .map(span -> new SlotRange(span.first(), span.last()))
                .toList();
    }

    @Override
    public List<SlotRange> slots() {
        return owned.ranges();
    }

    @Override
    public long logTimeMillis() {
        return capture.logTimeMillis();
    }

    @Override
    public boolean step(EntrySink sink) throws IOException {
        CheckpointSource.Part present = part;
        if (present == null) {
            if (!parts.hasNext()) {
                return false;
            }
            present = parts.next();
            if (present.kind() != CheckpointFile.Kind.BUCKET) {
                present.release();
                return true;
            }
            part = present;
        }
        if (!present.stepEntries(onlyOwned(sink))) {
            part = null;
        }
        return true;
    }

    /**
     * Filters out the entries of slots that the shard does not own. After handing slots to another shard, a shard may
     * still store the entries of those slots. The backup gets these entries from the new owner instead.
     */
    private EntrySink onlyOwned(EntrySink sink) {
        return (key, value, version, expiresAtMillis) -> {
            if (owned.contains(KeySlot.of(key))) {
                sink.putEntry(key, value, version, expiresAtMillis);
            }
        };
    }

    @Override
    public boolean isOnDisk() {
        return onDisk;
    }

    @Override
    public void rewind() {
        capture.parts().stream()
                .filter(each -> each.kind() == CheckpointFile.Kind.BUCKET)
                .forEach(CheckpointSource.Part::rewind);
        parts = capture.parts().iterator();
        part = null;
    }

    @Override
    public void close() {
        capture.close();
    }
}
