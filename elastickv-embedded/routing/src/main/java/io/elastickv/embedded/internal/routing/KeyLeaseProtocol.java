package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.KeyGrants;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** The messages of key leases, which docs/formats/messages.md describes. An empty answer is a refusal. */
final class KeyLeaseProtocol {
    static final byte[] REFUSED = {};
    static final byte[] ACCEPTED = {1};
    static final long TIMEOUT_NANOS = 2_000_000_000L;

    private static final int VERSION = 1;

    /** What a holder asks of a replica. */
    sealed interface Action extends Writable {}

    /** Asks for the leader's grant. The answer is {@link Opened}. */
    record Open(long epoch) implements Action {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(1).putLong(epoch);
        }
    }

    /** Asks for a follower's grant. */
    record Support(long epoch, long term, String member) implements Action {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(2).putLong(epoch).putLong(term).putText(member);
        }
    }

    /** Removes parts from the leader's grant, and then adds keys. The answer is {@link Fetched}. */
    record Fetch(long horizonMillis, int maxBytes, List<Integer> dropped, List<byte[]> keys) implements Action {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(3).putLong(horizonMillis).putInt(maxBytes);
            out.putVarint(dropped.size()).putEach(dropped, out::putInt);
            Fields.putKeys(out, keys);
        }
    }

    /** Returns a grant. */
    record Return() implements Action {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(4);
        }
    }

    record Request(int shard, long number, Action action) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putInt(shard).putLong(number).put(action);
        }

        static Request decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "key lease request",
                    bytes,
                    in -> new Request(in.expectVersion(VERSION).getInt(), in.getLong(), readAction(in)));
        }

        private static Action readAction(ByteReader in) {
            return switch (in.getByte()) {
                case 1 -> new Open(in.getLong());
                case 2 -> new Support(in.getLong(), in.getLong(), in.getText());
                case 3 -> new Fetch(in.getLong(), in.getInt(), readParts(in), Fields.keys(in));
                case 4 -> new Return();
                default -> throw new IllegalArgumentException("the action is unknown");
            };
        }
    }

    record Opened(long leaderMillis, KeyGrants.Electorate electorate) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putLong(leaderMillis).putLong(electorate.term());
            out.putVarint(electorate.voters().size()).putEach(electorate.voters(), out::putText);
        }

        static Opened read(ByteReader in) {
            return new Opened(
                    in.getLong(), new KeyGrants.Electorate(in.getLong(), in.getList(in.getCount(1), in::getText)));
        }
    }

    /**
     * The values of the first requested keys. An empty element belongs to a key that gets no lease.
     *
     * @param full whether the leader has recently run out of memory for grants
     */
    record Fetched(long leaderMillis, boolean full, List<Optional<QueryResult.Value>> values) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putLong(leaderMillis).putBoolean(full).putVarint(values.size());
            for (Optional<QueryResult.Value> value : values) {
                out.putBoolean(value.isPresent());
                value.ifPresent(found -> StoredValue.writeNullable(found.value(), out));
            }
        }

        static Fetched read(ByteReader in) {
            return new Fetched(in.getLong(), in.getBoolean(), in.getList(in.getCount(1), () -> readValue(in)));
        }

        private static Optional<QueryResult.Value> readValue(ByteReader in) {
            return in.getBoolean()
                    ? Optional.of(new QueryResult.Value(StoredValue.readNullable(in)))
                    : Optional.empty();
        }
    }

    /** Tells a holder to drop some parts, or its lease if the list is empty. */
    record Invalidation(int shard, long number, List<Integer> parts) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putInt(shard).putLong(number);
            out.putVarint(parts.size()).putEach(parts, out::putInt);
        }

        static Invalidation decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "key invalidation",
                    bytes,
                    in -> new Invalidation(in.expectVersion(VERSION).getInt(), in.getLong(), readParts(in)));
        }
    }

    private static List<Integer> readParts(ByteReader in) {
        return in.getList(in.getCount(Integer.BYTES), in::getInt);
    }

    private KeyLeaseProtocol() {}
}
