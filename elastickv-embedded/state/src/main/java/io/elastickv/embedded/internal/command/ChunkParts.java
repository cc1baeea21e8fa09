package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Divides the data that a shard merge moves (a {@link MergeChunk}) into parts, if the data is too large for one
 * command.
 */
public final class ChunkParts {

    private final MergeChunk whole;
    private final int mostBytes;
    private final List<MergeChunk> parts = new ArrayList<>();
    private List<MergeChunk.Entry> entries = new ArrayList<>();
    private List<MergeChunk.Session> sessions = new ArrayList<>();
    private int bytes;

    private ChunkParts(MergeChunk whole, int mostBytes) {
        this.whole = whole;
        this.mostBytes = mostBytes;
    }

    /**
     * Divides a chunk into one or more parts of at most about {@code mostBytes} each. A single entry or command result
     * above that size gets a separate part. If the results of a client session are spread over several parts, the
     * session appears in each of those parts.
     */
    public static List<MergeChunk> of(MergeChunk whole, int mostBytes) {
        ChunkParts division = new ChunkParts(whole, mostBytes);
        for (MergeChunk.Entry entry : whole.entries()) {
            division.makeRoom(ByteWriter.sizeOf(entry));
            division.entries.add(entry);
        }
        whole.sessions().forEach(division::add);
        division.endPart();
        return division.parts;
    }

    private void add(MergeChunk.Session session) {
        List<MergeChunk.Result> results = new ArrayList<>();
        for (MergeChunk.Result result : session.results()) {
            if (isFullWith(ByteWriter.sizeOf(result)) && !results.isEmpty()) {
                sessions.add(with(session, results));
                results = new ArrayList<>();
            }
            makeRoom(ByteWriter.sizeOf(result));
            results.add(result);
        }
        if (results.isEmpty()) {
            makeRoom(ByteWriter.sizeOf(session));
        }
        sessions.add(with(session, results));
    }

    private static MergeChunk.Session with(MergeChunk.Session session, List<MergeChunk.Result> results) {
        return new MergeChunk.Session(session.id(), session.lastUseMillis(), session.floor(), results);
    }

    private boolean isFullWith(int more) {
        return bytes > 0 && bytes + more > mostBytes;
    }

    private void makeRoom(int more) {
        if (isFullWith(more)) {
            endPart();
        }
        bytes += more;
    }

    private void endPart() {
        parts.add(new MergeChunk(whole.logTimeMillis(), whole.versionFloor(), entries, sessions));
        entries = new ArrayList<>();
        sessions = new ArrayList<>();
        bytes = 0;
    }
}
