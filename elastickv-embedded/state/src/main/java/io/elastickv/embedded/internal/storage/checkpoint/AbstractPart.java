package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;

/** A part of a capture whose description is fixed when the capture begins. */
public abstract class AbstractPart implements CheckpointSource.Part {

    private final CheckpointFile.Kind kind;
    private final SlotSpan slots;
    private final long lastChange;
    private final long keys;

    protected AbstractPart(CheckpointFile.Kind kind, SlotSpan slots, long lastChange, long keys) {
        this.kind = kind;
        this.slots = slots;
        this.lastChange = lastChange;
        this.keys = keys;
    }

    @Override
    public final CheckpointFile.Kind kind() {
        return kind;
    }

    @Override
    public final SlotSpan slots() {
        return slots;
    }

    @Override
    public final long lastChange() {
        return lastChange;
    }

    @Override
    public final long keys() {
        return keys;
    }

    @Override
    public boolean step(CheckpointOutput out) throws IOException {
        return stepEntries(out);
    }

    @Override
    public void release() {
        // By default, a part holds no data of its own.
    }
}
