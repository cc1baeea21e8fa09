package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;

/** The storage on which {@link SplitModelTest} runs. */
public interface ModelStorage {

    /** Returns an empty store for all slots. */
    ShardStore newStore(StorageOptions options);

    /** Returns an empty directory for the checkpoints of a shard. */
    default CheckpointDirectory newDirectory(int shard) throws IOException {
        return CheckpointDirectory.open(new FaultyFiles(), Path.of("/data/checkpoints/" + shard), shard);
    }

    /** Returns an empty state machine that owns all slots. */
    default ShardStateMachine newMachine(int shard, long epoch, StorageOptions options) {
        return new ShardStateMachine(
                shard, epoch, SlotRanges.of(0, KeySlot.COUNT - 1), newStore(options), SessionLimits.FIRST);
    }

    /** Returns a storage in memory. */
    static ModelStorage of(StorageKind engine) {
        return options -> new MemoryStore(engine, options, 0, KeySlot.COUNT - 1, KeySlot::of);
    }
}
