package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.ArrayList;
import java.util.List;

/**
 * What goes from one shard to another with some slots: the entries, and what is remembered of sessions, so that a retry
 * is answered by the new owner as the old one would have.
 *
 * @param logTimeMillis the log's time of the old owner: what was expired there stays so
 * @param versionFloor no version that the old owner gave in these slots is larger
 * @param entries of these slots, also expired ones: a watch has yet to be told of them
 * @param sessions all of the old owner
 */
public record Piece(long logTimeMillis, long versionFloor, List<Entry> entries, List<Session> sessions) {

    /** An entry. */
    public record Entry(byte[] key, StoredValue value) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            value.write(out.putBytes(key));
        }
    }

    /** A result that is remembered. */
    public record Result(long sequence, CommandResult result) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(sequence).put(result);
        }
    }

    /**
     * A session.
     *
     * @param id its id; 0 for all that were closed, of which only the last use counts
     * @param lastUseMillis when it was used last, by the log's time
     * @param floor smaller sequences are forgotten
     * @param results in the order of their sequences
     */
    public record Session(long id, long lastUseMillis, long floor, List<Result> results) implements Writable {
        public Session {
            results = List.copyOf(results);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(id).putVarint(lastUseMillis).putVarint(floor);
            out.putVarint(results.size()).putEach(results, out::put);
        }
    }

    public Piece {
        entries = List.copyOf(entries);
        sessions = List.copyOf(sessions);
    }

    void write(ByteWriter out) {
        out.putVarint(logTimeMillis).putVarint(versionFloor);
        out.putVarint(entries.size()).putEach(entries, out::put);
        out.putVarint(sessions.size()).putEach(sessions, out::put);
    }

    static Piece read(ByteReader in) {
        return new Piece(
                in.getVarint(),
                in.getVarint(),
                in.getList(in.getCount(4), () -> new Entry(Fields.key(in), StoredValue.read(in))),
                in.getList(in.getCount(4), () -> readSession(in)));
    }

    private static Session readSession(ByteReader in) {
        long id = in.getVarint();
        long lastUseMillis = in.getVarint();
        long floor = in.getVarint();
        List<Result> results = new ArrayList<>();
        long least = floor;
        for (int count = in.getCount(2); count > 0; count--) {
            long sequence = in.getVarint();
            if (sequence < least) {
                throw new MalformedMessageException("results of session " + id + " are out of order");
            }
            least = sequence + 1;
            results.add(new Result(sequence, CommandResult.read(in)));
        }
        return new Session(id, lastUseMillis, floor, results);
    }
}
