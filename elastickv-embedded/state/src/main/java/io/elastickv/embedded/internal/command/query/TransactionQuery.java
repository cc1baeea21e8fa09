package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.RangeQuery.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The queries with which a transaction reads. */
public sealed interface TransactionQuery extends SlotQuery.OfService {

    @Override
    default Execution execution() {
        return Execution.ON_LOOP;
    }

    @Override
    default boolean allowsLease() {
        return true;
    }

    /**
     * Reads keys of one slot for a transaction while the second cluster version is active. The result is
     * {@link TransactionAnswer.Observed}.
     *
     * @param yields whether this read lets a waiting writer of the same keys go first. Only replicas of release 0.1.0
     *     use this flag. Later releases ignore the flag, because they queue writers at the leader.
     */
    record Observe(int slot, List<byte[]> keys, boolean withValues, boolean yields) implements TransactionQuery {

        @Override
        public List<byte[]> keysRead() {
            return keys;
        }

        @Override
        public boolean dependsOnWholeShard() {
            return true;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(12);
            Fields.putKeys(out.putVarint(slot), keys);
            out.putBoolean(withValues).putBoolean(yields);
        }
    }

    /**
     * Reads keys or a page of a range from one shard, and also checks whether earlier reads are still valid (ADR 0044).
     * Both parts see the same state of the shard. Requires cluster version 3.
     *
     * <p>If the shard owns all slots from {@code slot} to {@code lastSlot}, the result is
     * {@link TransactionAnswer.Found}. Otherwise the result is {@link TransactionAnswer.Divided}.
     *
     * @param keys the keys to read
     * @param maxValueBytes the maximum total size of the values in the answer. For the keys beyond this size, the
     *     answer contains only metadata.
     * @param page the page to read, or null
     * @param changesAfter the version after which the answer should list the changed keys, or {@link #NO_VERSION}
     * @param asOfMillis the time by which the query judges expiry, or 0 if the query uses the leader's clock
     */
    record Read(
            int slot,
            int lastSlot,
            List<byte[]> keys,
            int maxValueBytes,
            @Nullable Page page,
            List<Check> checks,
            long changesAfter,
            long asOfMillis)
            implements TransactionQuery {

        /** A value that is lower than every version of a shard. */
        public static final long NO_VERSION = -1;

        public Read {
            Fields.checkSlotOrder(slot, lastSlot);
            keys.forEach(CommandLimits::checkKey);
        }

        /** Returns a query for the versions and lengths of keys in one slot, without their values. */
        public static Read ofMetadata(int slot, List<byte[]> keys) {
            return new Read(slot, slot, keys, 0, null, List.of(), NO_VERSION, 0);
        }

        @Override
        public Read asOf(long millis) {
            return new Read(slot, lastSlot, keys, maxValueBytes, page, checks, changesAfter, millis);
        }

        @Override
        public List<byte[]> keysRead() {
            return keys;
        }

        @Override
        public boolean needsValues() {
            return maxValueBytes > 0;
        }

        @Override
        public @Nullable Page rangeRead() {
            return page;
        }

        /** Returns false if the query only confirms values. Other reads rely on the version of the whole shard. */
        @Override
        public boolean dependsOnWholeShard() {
            return !keys.isEmpty()
                    || page != null
                    || changesAfter != NO_VERSION
                    || checks.isEmpty()
                    || checks.stream().anyMatch(check -> check.since() != NO_VERSION);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(18);
            Fields.putKeys(out.putVarint(slot).putVarint(lastSlot), keys);
            out.putVarint(maxValueBytes).putBoolean(page != null);
            if (page != null) {
                page.writeBody(out);
            }
            out.putVarint(checks.size()).putEach(checks, out::put);
            out.putZigzag(changesAfter).putVarint(asOfMillis);
        }

        static Read read(ByteReader in) {
            return new Read(
                    Fields.slot(in),
                    Fields.slot(in),
                    Fields.keys(in),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getBoolean() ? Page.read(in) : null,
                    in.getList(in.getCount(4), () -> Check.read(in)),
                    in.getZigzag(),
                    in.getVarint());
        }
    }

    /**
     * Asks whether a key or a range is still as it was read.
     *
     * @param read the requirement with which a commit would validate the read
     * @param since the last version of the shard at which the requirement is known to have been met
     */
    record Check(Command.Requirement read, long since) implements Writable {

        @Override
        public void writeTo(ByteWriter out) {
            out.putBytes(read.key()).put(read.condition()).putZigzag(since);
        }

        static Check read(ByteReader in) {
            return new Check(new Command.Requirement(Fields.key(in), Precondition.read(in)), in.getZigzag());
        }
    }
}
