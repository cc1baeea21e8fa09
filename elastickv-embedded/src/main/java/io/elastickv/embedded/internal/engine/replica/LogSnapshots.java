package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Translates between two ways of identifying a checkpoint. The Raft protocol uses the log index. The checkpoint files,
 * and the nodes that transfer the files, use the command index, which counts the individual commands in the log entries
 * (see {@link Applier}).
 */
final class LogSnapshots implements GroupSnapshots {

    private final ShardCheckpoints files;
    private final ShardStateMachine machine;
    private final Applier applier;

    /**
     * Maps the command index of each checkpoint to its log index. The map also covers deleted checkpoints that another
     * node may still be reading.
     */
    private final ConcurrentNavigableMap<Long, Long> logIndexes = new ConcurrentSkipListMap<>();

    /**
     * Identifies the latest fetched snapshot that turned out to be too old for the Raft protocol, so that the next
     * fetch asks for a newer one. The value is the snapshot's command index, which counts individual commands instead
     * of log entries.
     */
    private volatile long rejectedCommandIndex;

    LogSnapshots(ShardCheckpoints files, ShardStateMachine machine, Applier applier) {
        this.files = files;
        this.machine = machine;
        this.applier = applier;
    }

    /** Returns the stored checkpoints, newest first. Thread-safe. */
    List<Snapshot> stored() {
        return files.directory().manifests().stream().map(this::describe).toList();
    }

    private Snapshot describe(CheckpointManifest manifest) {
        long logIndex = CheckpointPosition.of(manifest).index();
        logIndexes.put(manifest.index(), logIndex);
        return new Snapshot(logIndex, manifest.term(), manifest.totalBytes(), manifest.keys());
    }

    /**
     * Records that the log has been compacted up to {@code logIndex}. This method forgets the log indexes of all
     * checkpoints before that index.
     */
    void compacted(long logIndex) {
        logIndexes.values().removeIf(index -> index < logIndex);
    }

    @Override
    public Capture capture(long index, long term, Configuration configuration) {
        long commandIndex = machine.appliedIndex();
        Capture capture = files.capture(commandIndex, term, CheckpointPosition.encode(index, applier.members()));
        logIndexes.put(commandIndex, index);
        return new Capture() {
            @Override
            public List<Snapshot> write() {
                capture.write();
                return stored();
            }

            @Override
            public void close() {
                capture.close();
            }
        };
    }

    @Override
    public long liveBytes() {
        return files.liveBytes();
    }

    @Override
    public boolean isOnDisk() {
        return files.isOnDisk();
    }

    @Override
    public boolean areOutdated() {
        return files.areOutdated();
    }

    @Override
    public void shareNoFiles() {
        files.shareNoFiles();
    }

    @Override
    public List<Snapshot> keepOnly(Snapshot newest) {
        for (CheckpointManifest manifest : files.directory().manifests()) {
            if (describe(manifest).equals(newest)) {
                files.keepOnly(ShardCheckpoints.snapshot(manifest));
            }
        }
        return stored();
    }

    @Override
    public void fetch(String node, long leastIndex, FetchCallback callback) {
        // The caller needs a snapshot that reaches the log index leastIndex, but the other node identifies snapshots by
        // their number of commands. One log entry can hold many commands, so this node cannot convert the index
        // exactly. It therefore asks for a number of commands that may be too low. If the fetched snapshot ends before
        // leastIndex, locate() rejects it.
        long leastCommandIndex = Math.max(leastIndex, Math.max(machine.appliedIndex(), rejectedCommandIndex) + 1);
        files.fetch(node, leastCommandIndex, new FetchCallback() {
            @Override
            public void fetched(Incoming incoming) {
                Incoming fetched;
                try {
                    fetched = locate(incoming, leastIndex);
                } catch (IOException | RuntimeException e) {
                    incoming.close();
                    callback.failed(e);
                    return;
                }
                callback.fetched(fetched);
            }

            @Override
            public void failed(Throwable cause) {
                callback.failed(cause);
            }
        });
    }

    private Incoming locate(Incoming incoming, long leastIndex) throws IOException {
        long commandIndex = incoming.snapshot().index();
        CheckpointManifest manifest = files.directory().manifests().stream()
                .filter(stored -> stored.index() == commandIndex)
                .findFirst()
                .orElseThrow(() -> new IOException("the fetched snapshot has been deleted"));
        SnapshotPoint point = CheckpointPosition.of(manifest);
        if (point.index() < leastIndex) {
            rejectedCommandIndex = commandIndex;
            throw new IOException(
                    "the snapshot ends at log entry " + point.index() + ", but entry " + leastIndex + " is needed");
        }
        return atLogIndex(incoming, point, describe(manifest));
    }

    /** Returns a fetched snapshot together with its position in the log. */
    private Incoming atLogIndex(Incoming incoming, SnapshotPoint point, Snapshot snapshot) {
        return new Incoming() {

            @Override
            public Snapshot snapshot() {
                return snapshot;
            }

            @Override
            public Configuration configuration() {
                return new Configuration(point.index(), point.members().names(), List.of());
            }

            @Override
            public boolean discardsState() {
                return incoming.discardsState();
            }

            @Override
            public void load(LoadCallback callback) {
                incoming.load(callback);
            }

            @Override
            public void install() {
                incoming.install();
                applier.installed(point, machine.appliedIndex());
            }

            @Override
            public void close() {
                incoming.close();
            }
        };
    }

    @Override
    public void cancelFetch() {
        files.cancelFetch();
    }

    @Override
    public long pinnedIndex() {
        long commandIndex = files.pinnedIndex();
        if (commandIndex == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        Map.Entry<Long, Long> pinned = logIndexes.floorEntry(commandIndex);
        return pinned == null ? 0 : pinned.getValue();
    }

    @Override
    public void follows(String node) {
        files.follows(node);
    }
}
