package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import java.util.concurrent.atomic.AtomicInteger;

/** Amounts of free memory for nodes that fetch snapshots. */
public final class SnapshotRooms {

    private SnapshotRooms() {}

    static MemoryRoom heap(long freeBytes, long limitBytes) {
        return new MemoryRoom(false, new Pool(freeBytes, limitBytes), Pool.UNLIMITED);
    }

    /** Returns a memory in which every other snapshot, starting with the first, does not fit beside the old state. */
    public static SnapshotMemory everyOtherTimeFull() {
        AtomicInteger snapshots = new AtomicInteger();
        return new SnapshotMemory(
                () -> snapshots.getAndIncrement() % 2 == 0 ? heap(0, 1) : MemoryRoom.UNKNOWN,
                () -> MemoryRoom.UNKNOWN,
                DataSize.NONE);
    }
}
