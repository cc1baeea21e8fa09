package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotStream;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.MalformedCheckpointException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The state machines that result from a base and the entries after it. Not thread-safe. */
public final class LogReplay implements AutoCloseable {

    /** Where the states are built. */
    public interface Host {
        /** Returns an empty state machine, whose slots do not matter. */
        ShardStateMachine newMachine(int group);

        /** Is called before more data is loaded, and ends the replay by throwing an exception. */
        void checkRoom(long entries, long bytes) throws IOException;

        /** Returns whether the disk has room for further temporary files of this size. */
        default boolean hasFileRoom(long bytes) throws IOException {
            return true;
        }

        /** Returns whether a failed download should be repeated. Is called on any thread. */
        default boolean isWanted() {
            return true;
        }

        /** Receives each state that the replay passes at the end of a segment. */
        default void onReached(RestorePoint point) {}
    }

    interface ItemSink {
        void accept(byte[] items) throws IOException;
    }

    private record Stored(CheckpointDirectory directory, CheckpointManifest manifest) {}

    private final Environment environment;
    private final Executor readers;
    private final Path scratch;
    private final Host host;
    private final SortedMap<Integer, ShardStateMachine> machines = new TreeMap<>();

    /** The time of the last item if that item was a cut. */
    private @Nullable Long cutMillis;

    private volatile boolean closed;

    /**
     * Creates an empty replay.
     *
     * @param scratch a directory for one snapshot at a time, which the replay creates and deletes
     */
    public LogReplay(Environment environment, Executor readers, Path scratch, Host host) {
        this.environment = environment;
        this.readers = readers;
        this.scratch = scratch;
        this.host = host;
    }

    /**
     * Builds the state at one of the log's points. Blocks.
     *
     * @throws DamagedLogException if the state cannot be restored
     */
    public void load(ShippedLog log, RestorePoint point) throws IOException {
        Downloads downloads =
                new Downloads(log.place, environment, Downloads.PATIENT, () -> !closed && host.isWanted());
        for (int group : point.base().streams().keySet()) {
            loadSnapshot(downloads, point.base(), group);
        }
        LogBatches batches = new LogBatches(log, point, downloads, readers);
        while (batches.hasNext()) {
            applyItems(batches.next());
            if (cutMillis != null && batches.nextSegment() < point.endSegment()) {
                host.onReached(new RestorePoint(point.base(), batches.nextSegment(), cutMillis));
            }
        }
        dropSuperseded();
    }

    void loadSnapshot(Downloads downloads, RestorePoint.Base base, int group) throws IOException {
        String stream = base.streamOf(group);
        load(stream, group, () -> downloads.read(stream, data -> store(data, group)));
    }

    /** Loads the snapshot of a group, and closes {@code data}. */
    void loadSnapshot(InputStream data, String stream, int group) throws IOException {
        try (data) {
            load(stream, group, () -> store(data, group));
        }
    }

    private Stored store(InputStream data, int group) throws IOException {
        FileTrees.delete(scratch);
        CheckpointDirectory directory = CheckpointDirectory.open(NodeFiles.system(), scratch, group);
        return new Stored(directory, SnapshotStream.store(data, directory));
    }

    private void load(String stream, int group, IoTasks.Task<Stored> download) throws IOException {
        try {
            Stored stored = download.run();
            CheckpointManifest manifest = stored.manifest;
            host.checkRoom(manifest.keys(), manifest.totalBytes());
            ShardStateMachine machine = host.newMachine(group);
            machines.put(group, machine);
            machine.onSplit((parent, split, child) -> {
                parent.childIsSafe(child.shardId());
                // The base may have a later snapshot of the child than of its parent.
                if (machines.putIfAbsent(child.shardId(), child) != null) {
                    child.close();
                }
            });
            machine.install(machine.load(stored.directory, manifest), Runnable::run);
        } catch (CheckpointDamagedException | MalformedCheckpointException e) {
            throw new DamagedLogException(stream, "is corrupt", e);
        } finally {
            FileTrees.delete(scratch);
        }
    }

    void applyItems(byte[] items) throws IOException {
        host.checkRoom(0, items.length);
        try {
            LogItems.read(ByteReader.from(ByteBuffer.wrap(items)), new LogItems.Visitor() {
                @Override
                public void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {
                    cutMillis = millis;
                }

                @Override
                public void run(int group, long firstIndex, List<byte[]> commands) {
                    cutMillis = null;
                    ShardStateMachine machine = machines.get(group);
                    // A group that is missing was merged away before the base was complete.
                    if (machine != null) {
                        apply(machine, firstIndex, commands);
                    }
                }
            });
        } catch (MalformedMessageException e) {
            throw new DamagedLogException(String.valueOf(e.getMessage()), e);
        } catch (BufferUnderflowException e) {
            throw new DamagedLogException("a batch is cut short", e);
        }
    }

    static void apply(ShardStateMachine machine, long firstIndex, List<byte[]> commands) {
        if (firstIndex > machine.appliedIndex() + 1) {
            throw new MalformedMessageException(
                    GroupName.of(machine.shardId()) + " lacks the entries before " + firstIndex);
        }
        for (long index = machine.appliedIndex() + 1; index < firstIndex + commands.size(); index++) {
            byte[] command = commands.get((int) (index - firstIndex));
            DiskAccess disk = machine.store().disk();
            if (disk != null) {
                disk.whenWritable().join();
            }
            if (command.length == 0) {
                machine.skip(index);
            } else {
                machine.apply(index, command);
            }
        }
        while (machine.needsMaintenance() && machine.maintain()) {
            // No other thread frees deleted entries or finishes the growth of a table.
        }
    }

    /** Drops the shards that were merged away before their last entries were shipped. */
    private void dropSuperseded() {
        List<ShardStateMachine.Ownership> all =
                shards().stream().map(ShardStateMachine::ownership).toList();
        shards().stream().filter(shard -> isSuperseded(shard.ownership(), all)).forEach(this::drop);
    }

    /** Returns whether another shard has owned the slots of a shard in a later epoch. */
    static boolean isSuperseded(ShardStateMachine.Ownership shard, List<ShardStateMachine.Ownership> all) {
        if (shard.slots().isEmpty()) {
            return false;
        }
        int slot = shard.slots().first();
        return isGivenAfter(slot, shard.epoch(), all)
                || all.stream()
                        .anyMatch(other ->
                                other.epoch() > shard.epoch() && other.slots().contains(slot));
    }

    /** Returns whether a later owner has given the slot away, in which case the slot may have no owner at present. */
    private static boolean isGivenAfter(int slot, long epoch, List<ShardStateMachine.Ownership> all) {
        return all.stream()
                .map(ShardStateMachine.Ownership::given)
                .anyMatch(given -> given != null
                        && given.epoch() > epoch
                        && given.slots().first() <= slot
                        && slot <= given.slots().last());
    }

    void drop(ShardStateMachine shard) {
        machines.remove(shard.shardId());
        shard.close();
    }

    /** Returns the shard that owns a slot in the highest epoch, or null if a merge is moving the slot. */
    @Nullable
    ShardStateMachine ownerOf(int slot) {
        return shards().stream()
                .filter(shard -> shard.ownership().slots().contains(slot))
                .max(Comparator.comparingLong(shard -> shard.ownership().epoch()))
                .orElse(null);
    }

    /** Returns the state machines of all groups except the catalog. */
    public List<ShardStateMachine> shards() {
        return machines.values().stream()
                .filter(machine -> machine.shardId() != Catalog.GROUP)
                .toList();
    }

    /** Takes ownership of a state that was built elsewhere. */
    void add(ShardStateMachine machine) {
        machines.put(machine.shardId(), machine);
    }

    boolean has(int group) {
        return machines.containsKey(group);
    }

    ShardStateMachine catalog() {
        return Objects.requireNonNull(machines.get(Catalog.GROUP));
    }

    /** Hands all state machines to the caller. */
    public Map<Integer, ShardStateMachine> take() {
        Map<Integer, ShardStateMachine> taken = new TreeMap<>(machines);
        machines.clear();
        return taken;
    }

    @Override
    public void close() {
        closed = true;
        take().values().forEach(ShardStateMachine::close);
    }
}
