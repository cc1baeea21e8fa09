package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogReplay;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.engine.NativeHeap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Lets a replay build its states in the storage of this node. */
record ReplayHost(NodeAccess node, Room room, BooleanSupplier wanted, Consumer<RestorePoint> progress)
        implements LogReplay.Host {
    private static final int RESERVE_DIVISOR = 16;

    /** Throws an exception unless the node has room for more entries, whose size in a checkpoint is given. */
    interface Room {
        void check(long entries, long bytes) throws IOException;
    }

    /** Returns a directory for the temporary files of a replay. */
    static Path scratch(NodeAccess node, String name) {
        return Objects.requireNonNull(node.context().config().storage().dataDirectory())
                .resolve(LocalBackups.DIRECTORY)
                .resolve(name);
    }

    ReplayHost with(Room other) {
        return new ReplayHost(node, other, wanted, progress);
    }

    @Override
    public ShardStateMachine newMachine(int group) {
        return node.replicas().restored().newMachine(group);
    }

    @Override
    public boolean isWanted() {
        return wanted.getAsBoolean() && !node.host().hasEnded();
    }

    @Override
    public void onReached(RestorePoint reached) {
        progress.accept(reached);
    }

    private void checkWanted() throws IOException {
        if (!isWanted()) {
            throw new IOException("the restore is no longer needed");
        }
    }

    /** Leaves a part of the disk's reserve to the write-ahead log, whose failure would end the node. */
    @Override
    public boolean hasFileRoom(long bytes) throws IOException {
        checkWanted();
        DiskSpace disk = DiskSpace.of(scratch(node, ""));
        return disk.freeBytes() - bytes >= disk.reserveBytes() / RESERVE_DIVISOR;
    }

    @Override
    public void checkRoom(long entries, long bytes) throws IOException {
        checkWanted();
        NativeHeap.trimIfWorthwhile(); // The states of earlier replays must not count as used memory.
        try {
            room.check(entries, bytes);
        } catch (IOException e) {
            throw new LogRestore.TooLargeException(e);
        }
    }
}
