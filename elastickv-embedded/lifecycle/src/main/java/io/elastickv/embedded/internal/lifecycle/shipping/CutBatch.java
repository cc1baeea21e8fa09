package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Chunk;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Read;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Split;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.shard.SplitHost;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the entries between the log's positions and a cut, and appends them as one batch. Used once. */
final class CutBatch {
    /** The number of groups that are read at once. A chunk can be as large as the largest command. */
    private static final int READ_AHEAD = (int) Math.max(1, Math.min(8, HeapBudget.HEAP_BYTES >> 27));

    enum Outcome {
        SHIPPED,

        /** A later cut may succeed. */
        INCOMPLETE,

        /** No replica has the entries that follow the log, so a new base is necessary. */
        GAP
    }

    private final Sources sources;

    /** The nodes that were asked for the cut, which lacks the reports of slow followers. */
    private final Set<String> nodes;

    private final ShippedLogWriter writer;
    private final Standings cut;

    /** The newest cut, from whose leaders the entries are read. */
    private final Standings newest;

    private final Runnable onProgress;
    private final Map<Integer, Position> positions;
    private final Map<Integer, Position> ignored = new TreeMap<>();
    private final Map<Integer, Supplier<Chunk>> firstChunks = new HashMap<>();
    private final Iterator<Integer> unrequested;

    CutBatch(
            Sources sources,
            Set<String> nodes,
            ShippedLogWriter writer,
            Standings cut,
            Standings newest,
            Runnable onProgress) {
        this.sources = sources;
        this.nodes = nodes;
        this.writer = writer;
        this.cut = cut;
        this.newest = newest;
        this.onProgress = onProgress;
        this.positions = new TreeMap<>(writer.log().positions());
        this.unrequested = cut.groups().iterator();
    }

    /** Appends the batch, and stores it unless {@code defers} is set. */
    Outcome ship(long cutMillis, boolean defers) throws IOException {
        for (int group : cut.groups()) {
            readAhead();
            Outcome outcome = add(group);
            if (outcome != Outcome.SHIPPED) {
                return outcome;
            }
        }
        // The entries may have revealed a shard that has no leader yet.
        if (!cut.covers(positions)) {
            return Outcome.INCOMPLETE;
        }
        List<Integer> ended = cut.ended(positions);
        positions.entrySet().removeAll(writer.log().positions().entrySet());
        boolean hasChanged = !positions.isEmpty() || !ended.isEmpty();
        if (hasChanged && defers) {
            writer.defer(cutMillis, positions, ended);
        } else if (hasChanged) {
            writer.commit(cutMillis, positions, ended);
        }
        if (writer.hasDeferred()) {
            return Outcome.SHIPPED; // The replicas must keep the entries until a later survey reports them as stored.
        }
        ignored.putAll(positions);
        sources.tell(nodes, sources.shipped(ignored, writer.log().hasBase()));
        return Outcome.SHIPPED;
    }

    private void readAhead() {
        while (firstChunks.size() < READ_AHEAD && unrequested.hasNext()) {
            int group = unrequested.next();
            Position before = positions.get(group);
            if (before != null
                    && before.last().index() < cut.lead(group).stored().index()) {
                firstChunks.put(group, request(newest.leader(group).node(), group, before.last()));
            }
        }
    }

    private Supplier<Chunk> request(String node, int group, EntryId after) {
        return sources.read(
                node, new Read(group, after, cut.lead(group).stored().index()));
    }

    private Outcome add(int group) throws IOException {
        Position before = positions.get(group);
        EntryId end = cut.lead(group).stored();
        if (before == null) {
            // The last entries of a shard that was merged away are released without being shipped.
            ignored.put(group, new Position(end, false));
            return cut.isMergedAway(group) ? Outcome.SHIPPED : Outcome.GAP;
        }
        EntryId last = before.last();
        while (last.index() < end.index()) {
            Chunk chunk = read(group, last);
            if (chunk.run().length == 0) {
                return chunk.gone() ? Outcome.GAP : Outcome.INCOMPLETE;
            }
            writer.add(chunk.run());
            onProgress.run();
            for (Split split : chunk.splits()) {
                EntryId birth = new EntryId(
                        split.index(), SplitHost.FIRST_TERM, split.members().version());
                positions.putIfAbsent(
                        split.child(), new Position(birth, before.marked() && cut.allWait(split.members()), group));
            }
            last = chunk.last();
        }
        positions.put(group, cut.next(group, before));
        return last.matches(end) ? Outcome.SHIPPED : Outcome.GAP;
    }

    /** Asks the leader first. A leader that has started from a snapshot may lack entries that a follower has. */
    private Chunk read(int group, EntryId after) {
        Supplier<Chunk> requested = firstChunks.remove(group);
        Chunk ofLeader = (requested == null ? request(newest.leader(group).node(), group, after) : requested).get();
        if (!ofLeader.gone()) {
            return ofLeader;
        }
        Stream<String> reported = newest.replicasOf(group).stream().map(ReplicaReport::node);
        Stream<String> unheard = nodes.stream().filter(node -> !newest.nodes().contains(node));
        return Stream.concat(reported, unheard)
                .map(node -> request(node, group, after).get())
                .filter(chunk -> chunk.run().length > 0)
                .findFirst()
                .orElse(ofLeader);
    }
}
