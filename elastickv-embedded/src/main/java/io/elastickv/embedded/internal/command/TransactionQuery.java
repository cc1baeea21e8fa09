package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.List;

/** The queries with which a transaction reads. */
public sealed interface TransactionQuery extends SlotQuery.OfService {

    /**
     * Reads keys of one slot for a transaction. The result is {@link TransactionAnswer.Observed}. If {@code yields} is
     * true and a writer is already waiting for one of the keys, the result is {@link QueryResult.Blocked} instead, so
     * that the writer goes first.
     */
    record Observe(int slot, List<byte[]> keys, boolean withValues, boolean yields) implements TransactionQuery {

        @Override
        public int type() {
            return 12;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out.putVarint(slot), keys);
            out.putBoolean(withValues).putBoolean(yields);
        }
    }

    /** Reads the fields of the query with the given type code. */
    static TransactionQuery read(int type, ByteReader in) {
        return switch (type) {
            case 12 -> new Observe(Fields.slot(in), Fields.keys(in), in.getBoolean(), in.getBoolean());
            default -> throw new MalformedMessageException("unknown query type " + type);
        };
    }
}
