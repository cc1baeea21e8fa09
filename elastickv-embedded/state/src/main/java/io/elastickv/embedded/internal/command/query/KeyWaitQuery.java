package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Fields;
import java.util.List;

/**
 * Adds keys to a wait set, or asks which keys of the wait set have changed (ADR 0057). A wait set is a list of keys
 * that a replica keeps in memory for one caller, and is not replicated. The result is a {@link KeyWaitAnswer}. Requires
 * cluster version 3.
 *
 * <p>The replica answers at once if the query adds keys to the wait set, that is, if {@code added} is not empty. A
 * query that adds no keys is a <em>poll</em>. The replica delays its answer to a poll until one of the awaited keys
 * changes or about a second has passed.
 *
 * @param slot the first slot that the wait set covers
 * @param setId the random number that identifies the wait set
 * @param sequence a counter that lets the replica notice that it has missed a query that added keys. The queries that
 *     add keys are numbered 1, 2, 3 and so on, and query 1 creates the wait set. A query that adds no keys (a poll)
 *     carries the highest of these numbers for which the caller has received an answer. If a poll carries 3 but the
 *     replica has seen only 2, for example, the replica knows that it lacks some keys.
 * @param added the keys to add
 * @param received the tickets of the changed keys that the answer to the previous poll listed
 */
public record KeyWaitQuery(int slot, long setId, long sequence, List<Item> added, List<Long> received)
        implements SlotQuery.OfService {

    /**
     * A key to wait for.
     *
     * @param ticket the number by which answers refer to this item
     * @param version the version that the caller has seen, or 0 if the key was absent
     */
    public record Item(long ticket, byte[] key, long version) implements Writable {
        public Item {
            CommandLimits.checkKey(key);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(ticket).putBytes(key).putZigzag(version);
        }
    }

    public boolean isPoll() {
        return added.isEmpty();
    }

    @Override
    public Execution execution() {
        return Execution.LONG_POLL;
    }

    @Override
    public List<byte[]> keysRead() {
        return added.stream().map(Item::key).toList();
    }

    @Override
    public boolean needsValues() {
        return false;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(42);
        out.putVarint(slot).putLong(setId).putVarint(sequence);
        out.putVarint(added.size()).putEach(added, out::put);
        out.putVarint(received.size()).putEach(received, ticket -> out.putVarint(ticket));
    }

    static KeyWaitQuery read(ByteReader in) {
        return new KeyWaitQuery(
                Fields.slot(in),
                in.getLong(),
                in.getVarint(),
                in.getList(in.getCount(4), () -> new Item(in.getVarint(), Fields.key(in), in.getZigzag())),
                in.getList(in.getCount(1), () -> in.getVarint()));
    }
}
