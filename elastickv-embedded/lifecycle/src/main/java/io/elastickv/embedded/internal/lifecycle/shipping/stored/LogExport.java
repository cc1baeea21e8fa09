package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.api.BackupInfo;
import io.elastickv.embedded.internal.backup.OfflineExport;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotStream;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the states of the shipped log into backup files, without writing to the meeting place. An export first
 * downloads its streams, because the log's writer may soon delete them. It then replays one shard at a time. The
 * methods block.
 */
public final class LogExport {
    private static final Logger LOG = LoggerFactory.getLogger(LogExport.class);

    /** The state that follows {@code first} after a number of cuts, or else {@code last}. Both have the same base. */
    public record Moment(RestorePoint first, RestorePoint last, long cuts) {
        /** Returns the moment of a known state. */
        public static Moment of(RestorePoint point) {
            return new Moment(point, point, Long.MAX_VALUE);
        }
    }

    /** A time in which every moment can be exported. */
    public record Span(long fromMillis, long untilMillis) {}

    private final ShippedLog log;

    private LogExport(ShippedLog log) {
        this.log = log;
    }

    /** Reads the log, including every batch that was stored before this call. */
    public static LogExport open(MeetingStore place) throws IOException {
        return new LogExport(ShippedLog.readBesideWriter(place, Environment.SYSTEM));
    }

    public ShippedLog log() {
        return log;
    }

    /** Returns the times without a gap or known damage, with the oldest first. */
    public List<Span> spans() {
        List<Span> spans = new ArrayList<>();
        boolean continues = false;
        for (LogPeriod period : log.head.history.periods()) {
            boolean readable = log.head.history.isReadable(period.last());
            if (readable) {
                long from = continues
                        ? spans.remove(spans.size() - 1).fromMillis
                        : Math.min(period.first().millis(), period.last().millis()); // A clock may have been ahead.
                spans.add(new Span(from, period.last().millis()));
            }
            continues = readable && period.continued();
        }
        return spans;
    }

    /** Returns the state that the cluster had at a time, if the log covers that time. */
    public Optional<Moment> at(long millis) throws IOException {
        ExecutorService readers = newReaders();
        try {
            return new MomentSearch(log, millis, readers).run();
        } finally {
            readers.shutdownNow();
        }
    }

    private static ExecutorService newReaders() {
        return Environment.SYSTEM.newPool("elastickv-export", Environment.UNBOUNDED);
    }

    /** Returns whether the log still keeps the streams of a moment that was found in an earlier head. */
    public boolean keeps(Moment moment) {
        return log.streams().containsAll(log.head.streamsOf(moment.last));
    }

    /** Estimates the size of a state's base and batches. The head has no sizes of single segments. */
    public long estimateBytes(RestorePoint point) {
        LogHead head = log.head;
        if (log.endsAt(point)) {
            return point.base().bytes()
                    + head.loggedBytes
                    - head.loggedBytesAtBase
                    + log.tail.stream().mapToLong(batch -> batch.length).sum();
        }
        long segments = point.endSegment() - point.base().firstSegment();
        return point.base().bytes() + segments * (head.loggedBytes / Math.max(1, head.nextSegment));
    }

    /**
     * Writes a state to a new file.
     *
     * @param scratch an empty directory, which the caller deletes afterwards
     */
    public BackupInfo write(Moment moment, Path target, Path scratch) throws IOException {
        Iterator<RestorePoint> ways = log.head.history.waysTo(moment.last).iterator();
        while (true) {
            Path files = Files.createDirectory(scratch.resolve("attempt"));
            try {
                return write(moment, ways.next(), target, files);
            } catch (DamagedLogException e) {
                StreamName name = StreamName.parse(e.part());
                if (!ways.hasNext() || name == null || name.isSegment()) {
                    throw e;
                }
                LOG.warn("{}. The export uses an earlier base", e.getMessage());
                FileTrees.delete(files);
            }
        }
    }

    private BackupInfo write(Moment moment, RestorePoint point, Path target, Path scratch) throws IOException {
        RestorePoint.Base base = point.base();
        List<Integer> shards = base.streams().keySet().stream()
                .filter(group -> group != Catalog.GROUP)
                .toList();
        ExecutorService readers = newReaders();
        try (ExportStorage storage = new ExportStorage();
                LogReplay replay = new LogReplay(Environment.SYSTEM, readers, scratch.resolve("checkpoint"), storage);
                OfflineExport export = new OfflineExport(scratch.resolve("spool"))) {
            Downloads downloads = new Downloads(log.place, Environment.SYSTEM, Downloads.BRIEF, () -> true);
            for (int shard : shards) {
                downloads.read(base.streamOf(shard), data -> copySnapshot(data, snapshotOf(shard, scratch)));
            }
            RunFiles runs = new RunFiles(scratch, moment.first.millis(), group -> true);
            LogBatches batches = new LogBatches(log, point, downloads, readers);
            while (batches.nextSegment() < moment.first.endSegment()) {
                runs.add(batches.next());
            }
            runs.cutsLeft = moment.cuts;
            while (batches.hasNext() && !runs.hasEnded) {
                runs.add(batches.next());
            }
            for (int shard : shards) {
                try {
                    addWithDescendants(base, shard, scratch, runs, replay, export);
                } catch (ExportStorage.HeapFullException e) {
                    replay.shards().forEach(replay::drop);
                    storage.switchToDisk(scratch.resolve("disk"), e);
                    addWithDescendants(base, shard, scratch, runs, replay, export);
                }
                Files.delete(snapshotOf(shard, scratch));
            }
            return export.write(target, log.cluster(), runs.hasEnded ? runs.millis : point.millis());
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            readers.shutdownNow();
        }
    }

    private static Path copySnapshot(InputStream data, Path file) throws IOException {
        Files.copy(data, file, StandardCopyOption.REPLACE_EXISTING);
        try (InputStream copy = Files.newInputStream(file)) {
            SnapshotStream.verify(copy);
        }
        return file;
    }

    private static void addWithDescendants(
            RestorePoint.Base base, int root, Path scratch, RunFiles runs, LogReplay replay, OfflineExport export)
            throws IOException {
        replay.loadSnapshot(Files.newInputStream(snapshotOf(root, scratch)), base.streamOf(root), root);
        while (!replay.shards().isEmpty()) {
            ShardStateMachine shard = replay.shards().get(0);
            // A descendant that has its own snapshot is replayed from that snapshot.
            if (shard.shardId() == root || !base.streams().containsKey(shard.shardId())) {
                runs.read(shard.shardId(), replay::applyItems);
                export.add(shard);
            }
            replay.drop(shard);
        }
    }

    private static Path snapshotOf(int shard, Path scratch) {
        return scratch.resolve("snapshot-" + shard);
    }
}
