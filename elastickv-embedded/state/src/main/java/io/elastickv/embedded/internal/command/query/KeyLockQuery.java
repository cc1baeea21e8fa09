package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.TransactionId;
import java.util.List;

/**
 * A request to take or release the key locks of a transaction (ADR 0042). A shard's leader keeps these locks only in
 * memory, so the state machine never sees these requests. The result is {@link QueryResult.Locked}. Requires cluster
 * version 3.
 */
public sealed interface KeyLockQuery extends Query.OnSlot {

    /** Returns an ID of the transaction attempt to which the locks belong. */
    TransactionId owner();

    @Override
    default Execution execution() {
        return Execution.LOCK_TABLE;
    }

    /**
     * Locks several keys atomically: either all of the keys are locked, or none is. The request goes to the shard that
     * owns {@code slot}.
     *
     * @param shared the keys that other attempts may lock as shared keys too
     * @param exclusive the keys that no other attempt may lock
     * @param inOrder whether this attempt of the transaction locks shards in ascending order of their slots. The value
     *     is true if the attempt so far holds locks only in shards with lower slots than this shard. Only then can the
     *     request wait for other key locks without risking a deadlock.
     * @param ageMillis the time since the transaction's first attempt began, which determines the place in the queue
     */
    record Acquire(
            int slot, TransactionId owner, List<byte[]> shared, List<byte[]> exclusive, boolean inOrder, int ageMillis)
            implements KeyLockQuery {

        public Acquire {
            shared.forEach(CommandLimits::checkKey);
            exclusive.forEach(CommandLimits::checkKey);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(40);
            Fields.putKeys(out.putVarint(slot).put(owner), shared);
            Fields.putKeys(out, exclusive);
            out.putBoolean(inOrder);
            out.putVarint(ageMillis);
        }

        static Acquire read(ByteReader in) {
            return new Acquire(
                    Fields.slot(in),
                    TransactionId.read(in),
                    Fields.keys(in),
                    Fields.keys(in),
                    in.getBoolean(),
                    in.getVarint(Integer.MAX_VALUE));
        }
    }

    /** Releases all locks of the attempt in the shard that owns {@code slot}. */
    record Release(int slot, TransactionId owner) implements KeyLockQuery {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(41);
            out.putVarint(slot).put(owner);
        }

        static Release read(ByteReader in) {
            return new Release(Fields.slot(in), TransactionId.read(in));
        }
    }
}
