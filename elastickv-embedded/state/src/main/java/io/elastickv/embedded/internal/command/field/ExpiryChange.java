package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The effect of a write on the expiry of its key. */
public sealed interface ExpiryChange extends Encodable {

    /**
     * Returned by {@link #timeAfter} if the expiry time has already passed, in which case the write deletes the key.
     */
    long EXPIRED_ALREADY = -1;

    /** The key does not expire. */
    ExpiryChange NEVER = new Never();

    /** The key keeps its current expiry. */
    ExpiryChange KEEP = new Keep();

    /** The key does not expire. */
    record Never() implements ExpiryChange {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(0);
        }
    }

    /** The key keeps its current expiry. A new key does not expire. */
    record Keep() implements ExpiryChange {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
        }
    }

    /**
     * The key expires after a duration, counted from the time at which the write is applied. That time is the shard's
     * log time, which is the largest timestamp of all commands applied so far.
     *
     * @param millis the duration in milliseconds; must be positive
     */
    record After(long millis) implements ExpiryChange {

        public After {
            if (millis <= 0) {
                throw new IllegalArgumentException("expiry after " + millis + " ms: must be positive");
            }
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
            out.putVarint(millis);
        }
    }

    /**
     * The key expires at a fixed time. If the shard's log time (the largest timestamp of all commands applied so far)
     * has already reached that time, the write deletes the key.
     *
     * @param epochMillis milliseconds since 1970
     */
    record At(long epochMillis) implements ExpiryChange {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
            out.putZigzag(epochMillis);
        }
    }

    /** Reads an expiry change's type code and fields. */
    static ExpiryChange read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 0 -> NEVER;
            case 1 -> KEEP;
            case 2 -> new After(in.getVarint());
            case 3 -> new At(in.getZigzag());
            default -> throw new MalformedMessageException("unknown expiry type " + type);
        };
    }

    /** Returns a key's expiry time after a change, 0 if the key never expires, or {@link #EXPIRED_ALREADY}. */
    static long timeAfter(ExpiryChange change, long old, long now) {
        if (change instanceof Never) {
            return 0;
        }
        if (change instanceof Keep) {
            return old;
        }
        if (change instanceof After after) {
            long time = now + after.millis();
            return time < 0 ? Long.MAX_VALUE : time;
        }
        long time = ((At) change).epochMillis();
        return time <= now ? EXPIRED_ALREADY : time;
    }
}
