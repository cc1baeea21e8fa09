package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.ArrayList;
import java.util.List;

/**
 * A merge chunk: the data that moves from one shard to another together with some slots. The chunk contains the entries
 * and the client sessions, so that the new owner answers a retry as the old owner would have.
 *
 * @param logTimeMillis the latest timestamp in the log of the shard that gives the slots away. The receiving shard
 *     needs this time so that entries that have expired stay expired.
 * @param versionFloor a version that is at least as high as every key version that the old owner has assigned in these
 *     slots
 * @param entries the entries of the slots, including expired entries, whose expiry must still be reported to watches
 * @param sessions all sessions of the old owner
 */
public record MergeChunk(long logTimeMillis, long versionFloor, List<Entry> entries, List<Session> sessions) {

    /** A key with its stored value. */
    public record Entry(byte[] key, StoredValue value) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            value.write(out.putBytes(key));
        }
    }

    /** The retained result of a command. */
    public record Result(long sequence, CommandResult result) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(sequence).put(result);
        }
    }

    /**
     * A client session.
     *
     * @param id the session's ID. The special ID 0 stands for all closed sessions together, and for that ID only
     *     {@code lastUseMillis} is meaningful.
     * @param lastUseMillis the log time of the session's last use
     * @param floor the results of smaller sequence numbers have been discarded
     * @param results the retained results, ordered by sequence number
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

        /** Reads a session that {@link #writeTo} has written. */
        public static Session read(ByteReader in) {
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

    public MergeChunk {
        entries = List.copyOf(entries);
        sessions = List.copyOf(sessions);
    }

    void write(ByteWriter out) {
        out.putVarint(logTimeMillis).putVarint(versionFloor);
        out.putVarint(entries.size()).putEach(entries, out::put);
        out.putVarint(sessions.size()).putEach(sessions, out::put);
    }

    static MergeChunk read(ByteReader in) {
        return new MergeChunk(
                in.getVarint(),
                in.getVarint(),
                in.getList(in.getCount(4), () -> new Entry(Fields.key(in), StoredValue.read(in))),
                in.getList(in.getCount(4), () -> Session.read(in)));
    }
}
