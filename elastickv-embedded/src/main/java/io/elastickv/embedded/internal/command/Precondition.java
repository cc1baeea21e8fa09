package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** A condition that a key must meet when a write is applied, or else the write has no effect. */
public sealed interface Precondition extends Encodable {

    /** Always true. */
    Precondition ALWAYS = new Always();

    /** The key does not exist. */
    Precondition ABSENT = new Absent();

    /** The key exists. */
    Precondition PRESENT = new Present();

    /** Always true. */
    record Always() implements Precondition {
        @Override
        public int type() {
            return 0;
        }
    }

    /** The key does not exist. */
    record Absent() implements Precondition {
        @Override
        public int type() {
            return 1;
        }
    }

    /** The key exists. */
    record Present() implements Precondition {
        @Override
        public int type() {
            return 2;
        }
    }

    /** The key exists with this version. */
    record VersionIs(long version) implements Precondition {
        @Override
        public int type() {
            return 3;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(version);
        }
    }

    /**
     * The key exists with this value.
     *
     * @param value the expected value, which is compared byte by byte
     */
    record ValueIs(byte[] value) implements Precondition {

        public ValueIs {
            CommandLimits.checkValue(value);
        }

        @Override
        public int type() {
            return 4;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putBytes(value);
        }
    }

    /**
     * The key exists with this version and this expiry time.
     *
     * @param expiresAtMillis the expected expiry time in milliseconds since 1970, or 0 for no expiry
     */
    record Unchanged(long version, long expiresAtMillis) implements Precondition {
        @Override
        public int type() {
            return 5;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(version);
            out.putVarint(expiresAtMillis);
        }
    }

    /**
     * Requires that a lock is still held with this fencing token. The condition is checked on the internal key that
     * stores the lock's holders and waiters. It may be used only as a condition for a whole batch, not for a single
     * write.
     */
    record Held(long token) implements Precondition {

        @Override
        public int type() {
            return 6;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(token);
        }
    }

    /** Reads a precondition's type code and fields. */
    static Precondition read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 0 -> ALWAYS;
            case 1 -> ABSENT;
            case 2 -> PRESENT;
            case 3 -> new VersionIs(in.getVarint());
            case 4 -> new ValueIs(Fields.value(in));
            case 5 -> new Unchanged(in.getVarint(), in.getVarint());
            case 6 -> new Held(in.getVarint());
            default -> throw new MalformedMessageException("unknown precondition type " + type);
        };
    }
}
