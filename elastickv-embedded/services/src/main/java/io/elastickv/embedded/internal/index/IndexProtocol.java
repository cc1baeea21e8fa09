package io.elastickv.embedded.internal.index;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.Fields;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages with which a node searches the indexes of another node. */
final class IndexProtocol {

    private static final int VERSION = 1;
    static final int MAX_WAIT_MILLIS = 60_000;

    private IndexProtocol() {}

    /** Identifies an index and the version of its function. */
    record IndexId(String map, String name, long version) {
        @Override
        public String toString() {
            return "index " + name + " of map " + map;
        }
    }

    /** A shard with all the slots that the caller expects it to own. */
    record Shard(int id, SlotRange slots) {}

    /** The outcome for one shard. The order of the constants is part of the protocol. */
    enum Status {
        ANSWERED,
        /** The node lacks this version of the index. Earlier transactions have ended, so the caller may scan. */
        MISSING,
        /** The node has no replica, or the replica could not confirm in time that it is current. */
        UNAVAILABLE,
        /** The shard owns other slots than the caller expects. */
        MOVED,
        /** The index is being built, or has not caught up in time. */
        BEHIND,
        /** A transaction that writes to the map has not ended in time. */
        BLOCKED,
        NO_ROOM;

        private static final List<Status> ALL = List.of(values());
    }

    /** A recent value and its terms, with which a caller compares its own function. */
    record Sample(byte[] value, byte[] terms) {}

    /**
     * A query for several shards of one node.
     *
     * @param checkedWorker the ID of the receiver's worker if the caller needs no samples from that worker, or 0
     */
    record Request(IndexId index, long checkedWorker, int waitMillis, List<Shard> shards, IndexQuery query)
            implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putText(index.map).putText(index.name).putLong(index.version);
            out.putLong(checkedWorker).putVarint(waitMillis).putVarint(shards.size());
            out.putEach(
                    shards,
                    shard -> out.putVarint(shard.id)
                            .putVarint(shard.slots.first())
                            .putVarint(shard.slots.last()));
            out.put(query);
        }

        static Request decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "index query",
                    bytes,
                    in -> new Request(
                            new IndexId(in.expectVersion(VERSION).getText(), in.getText(), in.getLong()),
                            in.getLong(),
                            in.getVarint(MAX_WAIT_MILLIS),
                            in.getList(in.getCount(3), () -> readShard(in)),
                            IndexQuery.read(in)));
        }

        private static Shard readShard(ByteReader in) {
            return new Shard(in.getVarint(Integer.MAX_VALUE), new SlotRange(Fields.slot(in), Fields.slot(in)));
        }
    }

    /**
     * The answer to a request.
     *
     * @param matches the combined result of the shards whose status is {@code ANSWERED}
     * @param failure describes an entry whose terms could not be computed, or is null
     */
    record Answer(
            List<Status> statuses,
            Matches matches,
            @Nullable String failure,
            long worker,
            List<Sample> samples) implements Writable {

        static Answer of(int shards, Status status) {
            return new Answer(Collections.nCopies(shards, status), Matches.NONE, null, 0, List.of());
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION)
                    .putVarint(statuses.size())
                    .putEach(statuses, status -> out.putByte(Status.ALL.indexOf(status)));
            out.put(matches).putOptionalText(failure).putLong(worker).putVarint(samples.size());
            out.putEach(samples, sample -> out.putBytes(sample.value).putBytes(sample.terms));
        }

        static Answer decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "index answer",
                    bytes,
                    in -> new Answer(
                            in.getList(in.expectVersion(VERSION).getCount(1), () -> in.getOneOf(Status.ALL)),
                            Matches.read(in),
                            in.getOptionalText(),
                            in.getLong(),
                            in.getList(
                                    in.getCount(2), () -> new Sample(Fields.value(in), in.getBytes(Rows.MAX_BYTES)))));
        }
    }
}
