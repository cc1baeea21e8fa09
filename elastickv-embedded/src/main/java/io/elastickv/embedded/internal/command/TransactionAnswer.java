package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The results of the queries with which a transaction reads. */
public sealed interface TransactionAnswer extends SlotAnswer.OfService {

    /** The state of some keys as of one version of their slot. */
    record Observed(long version, List<Seen> keys) implements TransactionAnswer {
        /** The state of a key. The key has not been written or deleted after the version {@code unchangedSince}. */
        public record Seen(@Nullable StoredValue value, long unchangedSince) implements Writable {

            @Override
            public void writeTo(ByteWriter out) {
                StoredValue.writeNullable(value, out);
                out.putVarint(unchangedSince);
            }

            public static Seen read(ByteReader in) {
                return new Seen(StoredValue.readNullable(in), in.getVarint());
            }
        }

        @Override
        public int type() {
            return 14;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(version).putVarint(keys.size()).putEach(keys, out::put);
        }

        static Observed read(ByteReader in) {
            return new Observed(in.getVarint(), in.getList(in.getCount(2), () -> Seen.read(in)));
        }
    }

    /** Reads the fields of the query result with the given type code. */
    static TransactionAnswer read(int type, ByteReader in) {
        return switch (type) {
            case 14 -> Observed.read(in);
            default -> throw new MalformedMessageException("unknown query result type " + type);
        };
    }
}
