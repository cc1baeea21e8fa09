package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/** Sorts the runs of the log into one temporary file per group, so that a group can be replayed alone. */
final class RunFiles implements LogItems.Visitor {
    private final Path directory;
    private final IntPredicate wanted;

    /** The shard whose entries include the split that creates a shard, by the new shard. */
    final Map<Integer, Integer> parents = new TreeMap<>();

    /** Whether the last item was a cut. */
    boolean endsWithCut;

    /** The runs of the present items, up to and after their last accepted cut. */
    private final Map<Integer, List<Writable>> accepted = new TreeMap<>();

    private final Map<Integer, List<Writable>> open = new TreeMap<>();

    /** The length of each file, in all and up to the last accepted cut. */
    private final Map<Integer, Long> lengths = new TreeMap<>();

    private final Map<Integer, Long> acceptedLengths = new TreeMap<>();

    /** The number of further cuts to accept. */
    long cutsLeft = Long.MAX_VALUE;

    private boolean hasCut;

    /** The time of the last accepted cut. */
    long millis;

    /** Whether a cut was not accepted, so that all further items are ignored. */
    boolean hasEnded;

    /** Whether the files were deleted, so that further items only reveal the splits and the cuts. */
    boolean isDiscarded;

    /** Creates empty files for the items after a state of the time {@code millis}. */
    RunFiles(Path directory, long millis, IntPredicate wanted) {
        this.wanted = wanted;
        this.directory = directory;
        this.millis = millis;
    }

    /** Appends the runs among some items, up to the last accepted cut. */
    void add(byte[] items) throws IOException {
        hasCut = false;
        LogItems.read(items, this);
        if (hasCut) {
            write(accepted);
            acceptedLengths.putAll(lengths);
        }
        write(open);
    }

    @Override
    public void run(int group, long firstIndex, List<byte[]> commands) {
        endsWithCut = false;
        if (!wanted.test(group)) {
            return;
        }
        for (byte[] command : commands) {
            OwnershipCommand.SplitShard split = command.length == 0 ? null : CommandCodec.splitIn(command);
            if (split != null) {
                parents.put(split.newShard(), group);
            }
        }
        if (!isDiscarded) {
            open.computeIfAbsent(group, first -> new ArrayList<>()).add(LogItems.run(group, firstIndex, commands));
        }
    }

    @Override
    public void cut(long cutMillis, Map<Integer, Position> changed, List<Integer> ended) {
        endsWithCut = true;
        hasEnded |= cutsLeft-- <= 0;
        if (!hasEnded) {
            open.forEach((group, runs) ->
                    accepted.computeIfAbsent(group, first -> new ArrayList<>()).addAll(runs));
            open.clear();
            hasCut = true;
            millis = cutMillis;
        }
    }

    /** Moves runs to their files. Each file gets a length, followed by the runs of its group. */
    private void write(Map<Integer, List<Writable>> runs) throws IOException {
        for (Map.Entry<Integer, List<Writable>> group : runs.entrySet()) {
            Writable content = out -> out.putEach(group.getValue(), out::put);
            int length = ByteWriter.sizeOf(content);
            Files.write(
                    fileOf(group.getKey()),
                    ByteWriter.encode(out -> out.putInt(length).put(content)),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
            lengths.merge(group.getKey(), (long) Integer.BYTES + length, Long::sum);
        }
        runs.clear();
    }

    /** Passes on the runs of a group, in their order. */
    void read(int group, LogReplay.ItemSink sink) throws IOException {
        long left = (hasEnded ? acceptedLengths : lengths).getOrDefault(group, 0L);
        if (left == 0) {
            return;
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(fileOf(group))))) {
            while (left > 0) {
                byte[] items = new byte[in.readInt()];
                in.readFully(items);
                left -= Integer.BYTES + items.length;
                sink.accept(items);
            }
        }
    }

    /** Returns the total size of the files. */
    long bytes() {
        return lengths.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Deletes the files, and writes no further ones. */
    void discard() throws IOException {
        isDiscarded = true;
        for (int group : lengths.keySet()) {
            Files.delete(fileOf(group));
        }
        lengths.clear();
    }

    private Path fileOf(int group) {
        return directory.resolve("runs-" + group);
    }
}
