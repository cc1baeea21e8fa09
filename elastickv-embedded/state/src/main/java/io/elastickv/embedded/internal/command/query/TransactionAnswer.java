package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The results of the queries with which a transaction reads. */
public sealed interface TransactionAnswer extends SlotAnswer.OfService {

    /** The state of some keys as of one version of their slot. */
    record Observed(long version, List<Seen> keys) implements TransactionAnswer {
        /**
         * The state of a key, together with a version ({@code unchangedSince}) after which the key has been neither
         * written nor deleted.
         */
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
        public void writeTo(ByteWriter out) {
            out.putType(14);
            out.putVarint(version).putVarint(keys.size()).putEach(keys, out::put);
        }

        static Observed read(ByteReader in) {
            return new Observed(in.getVarint(), in.getList(in.getCount(2), () -> Seen.read(in)));
        }
    }

    /**
     * The state of a key in a {@link Found}.
     *
     * @param value the entry, or null if the key is absent; the entry's value is empty if the answer omits it
     * @param valueLength the length of the stored value
     * @param unchangedSince a version after which the key has not been written, deleted, expired or given another
     *     expiry
     */
    record KeyState(@Nullable StoredValue value, int valueLength, long unchangedSince) implements Writable {

        @Override
        public void writeTo(ByteWriter out) {
            StoredValue.writeNullable(value, out);
            out.putVarint(valueLength).putVarint(unchangedSince);
        }

        static KeyState read(ByteReader in) {
            return new KeyState(
                    StoredValue.readNullable(in), in.getVarint(CommandLimits.MAX_VALUE_BYTES), in.getVarint());
        }
    }

    /** The result of a {@link TransactionQuery.Check}. */
    enum Verdict {
        /** The key or range has not changed at any time since the version that the check names. */
        UNCHANGED,
        /** The key or range is as it was read, but may have been different in the meantime. */
        EQUAL,
        /**
         * The key or range has changed since it was read. This includes a key that is known to have changed and changed
         * back.
         */
        CHANGED
    }

    /**
     * The answer to a {@link TransactionQuery.Read}. All parts of the answer describe the same state of the shard.
     *
     * @param version the version of the last command that the shard has applied
     * @param nowMillis the time by which expiry was judged
     * @param keys the states of the requested keys; if the values are large, only those of the first keys
     * @param page the requested page, or null if the query requested none
     * @param verdicts the result of each check
     * @param changes the keys that were changed or locked for writing after the requested version, as short hashes
     *     ({@linkplain #fingerprint fingerprints}). Null if the query did not ask for the changes, or if the replica
     *     does not know the changes.
     */
    record Found(
            long version,
            long nowMillis,
            List<KeyState> keys,
            @Nullable RangePage page,
            List<Verdict> verdicts,
            @Nullable List<Integer> changes)
            implements TransactionAnswer {

        private static final int HASH_BITS = 17;
        private static final List<Verdict> VERDICTS = List.of(Verdict.UNCHANGED, Verdict.EQUAL, Verdict.CHANGED);

        /** Returns a number that consists of a key's slot and a short hash of the key. The hash is never zero. */
        public static int fingerprint(int slot, byte[] key) {
            return wholeSlot(slot) | Math.max(1, (Arrays.hashCode(key) * 0x9E3779B9) >>> (Integer.SIZE - HASH_BITS));
        }

        /**
         * Returns the special fingerprint that stands for all keys of a slot. This number is lower than the fingerprint
         * of any key in the slot.
         */
        public static int wholeSlot(int slot) {
            return slot << HASH_BITS;
        }

        /** Returns the slot of a fingerprint. */
        public static int slotOf(int fingerprint) {
            return fingerprint >>> HASH_BITS;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(18);
            out.putVarint(version).putVarint(nowMillis).putVarint(keys.size()).putEach(keys, out::put);
            out.putBoolean(page != null);
            if (page != null) {
                page.writeBody(out);
            }
            out.putVarint(verdicts.size()).putEach(verdicts, verdict -> out.putByte(VERDICTS.indexOf(verdict)));
            out.putBoolean(changes != null);
            if (changes != null) {
                out.putVarint(changes.size()).putEach(changes, out::putInt);
            }
        }

        static Found read(ByteReader in) {
            return new Found(
                    in.getVarint(),
                    in.getVarint(),
                    in.getList(in.getCount(3), () -> KeyState.read(in)),
                    in.getBoolean() ? RangePage.read(in) : null,
                    in.getList(in.getCount(1), () -> in.getOneOf(VERDICTS)),
                    in.getBoolean() ? in.getList(in.getCount(Integer.BYTES), in::getInt) : null);
        }
    }

    /**
     * The shard owns the slots of a {@link TransactionQuery.Read} only up to {@code lastSlot}, and has read nothing.
     */
    record Divided(int lastSlot) implements TransactionAnswer {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(19);
            out.putVarint(lastSlot);
        }
    }
}
