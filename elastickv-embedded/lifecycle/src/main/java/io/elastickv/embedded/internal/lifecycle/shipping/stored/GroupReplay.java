package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Builds the states of single groups, so that the other groups need no memory. The segments are downloaded once, and
 * are kept in local files. If the disk is too small for that, each group downloads the segments again. The methods
 * block. Not thread-safe.
 */
public final class GroupReplay implements AutoCloseable {
    private final Environment environment;
    private final Executor readers;
    private final Path scratch;
    private final ShippedLog log;
    private final RestorePoint point;
    private final RunFiles runs;

    /**
     * Prepares to build some groups' states at one of the log's points.
     *
     * @param scratch a directory that the replay creates and deletes
     */
    public GroupReplay(
            Environment environment,
            Executor readers,
            Path scratch,
            ShippedLog log,
            RestorePoint point,
            Set<Integer> groups) {
        this.environment = environment;
        this.readers = readers;
        this.scratch = scratch;
        this.log = log;
        this.point = point;
        // A shard without a snapshot needs its ancestors, which have lower IDs.
        int youngest = groups.stream()
                .filter(group -> !hasSnapshot(group))
                .max(Integer::compare)
                .orElse(0);
        this.runs = new RunFiles(scratch, point.millis(), group -> group < youngest || groups.contains(group));
    }

    private boolean hasSnapshot(int group) {
        return point.base().streams().containsKey(group);
    }

    /** Downloads the entries after the base. Must be called once, before {@link #build}. */
    public void download(LogReplay.Host host) throws IOException {
        FileTrees.delete(scratch);
        Files.createDirectories(scratch);
        LogBatches batches = new LogBatches(log, point, downloads(host), readers);
        while (batches.hasNext()) {
            byte[] items = batches.next();
            // The files may use half of the free space, because the states need the disk too.
            if (!host.hasFileRoom(runs.bytes() + 2L * items.length)) {
                runs.discard();
            }
            runs.add(items);
            if (runs.endsWithCut && batches.nextSegment() < point.endSegment()) {
                host.onReached(new RestorePoint(point.base(), batches.nextSegment(), runs.millis));
            }
        }
    }

    private Downloads downloads(LogReplay.Host host) {
        return new Downloads(log.place, environment, Downloads.PATIENT, host::isWanted);
    }

    /**
     * Returns the state of a group, which the caller must close.
     *
     * @return null if the group does not exist at this point, for example because its split has failed
     */
    public @Nullable ShardStateMachine build(int group, LogReplay.Host host) throws IOException {
        List<Integer> lineage = new ArrayList<>(List.of(group));
        while (!hasSnapshot(lineage.get(0))) {
            Integer parent = runs.parents.get(lineage.get(0));
            if (parent == null || lineage.contains(parent)) {
                return null;
            }
            lineage.add(0, parent);
        }
        try (LogReplay replay = new LogReplay(environment, readers, scratch.resolve("snapshot"), host)) {
            replay.loadSnapshot(downloads(host), point.base(), lineage.get(0));
            if (runs.isDiscarded) {
                applyFromSegments(replay, lineage, host);
            } else {
                for (int ancestor : lineage) {
                    runs.read(ancestor, items -> apply(replay, lineage, ancestor, items));
                }
            }
            ShardStateMachine state = replay.has(group) ? replay.take().get(group) : null;
            return state == null ? null : checked(state);
        }
    }

    private void applyFromSegments(LogReplay replay, List<Integer> lineage, LogReplay.Host host) throws IOException {
        LogBatches batches = new LogBatches(log, point, downloads(host), readers);
        while (batches.hasNext()) {
            List<Map.Entry<Integer, Writable>> found = new ArrayList<>();
            LogItems.read(ByteReader.from(ByteBuffer.wrap(batches.next())), new LogItems.Visitor() {
                @Override
                public void run(int group, long firstIndex, List<byte[]> commands) {
                    if (lineage.contains(group)) {
                        found.add(Map.entry(group, LogItems.run(group, firstIndex, commands)));
                    }
                }
            });
            for (Map.Entry<Integer, Writable> run : found) {
                apply(replay, lineage, run.getKey(), ByteWriter.encode(run.getValue()));
            }
        }
    }

    private static void apply(LogReplay replay, List<Integer> lineage, int group, byte[] items) throws IOException {
        if (replay.has(group)) {
            replay.applyItems(items);
            keepYoungest(replay, lineage);
        }
    }

    private static void keepYoungest(LogReplay replay, List<Integer> lineage) {
        int youngest = lineage.stream()
                .filter(replay::has)
                .reduce((older, younger) -> younger)
                .orElseThrow();
        replay.shards().stream().filter(shard -> shard.shardId() != youngest).forEach(replay::drop);
    }

    private ShardStateMachine checked(ShardStateMachine state) throws DamagedLogException {
        Position end = log.endsAt(point) ? log.positions().get(state.shardId()) : null;
        if (end != null && end.last().index() != state.appliedIndex()) {
            state.close();
            throw new DamagedLogException(
                    GroupName.of(state.shardId()) + " ends at entry " + state.appliedIndex() + " instead of "
                            + end.last().index(),
                    null);
        }
        return state;
    }

    @Override
    public void close() throws IOException {
        FileTrees.delete(scratch);
    }
}
