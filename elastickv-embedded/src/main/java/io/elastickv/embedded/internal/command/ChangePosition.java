package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A place among the changes of a slot: the version of a command, and the number of one of its changes. */
public record ChangePosition(long version, int ordinal) implements Writable, Comparable<ChangePosition> {
    /** In a query: behind the latest change. */
    public static final ChangePosition NOW = new ChangePosition(-1, 0);

    /** Behind all changes of a command. */
    public static ChangePosition after(long version) {
        return new ChangePosition(version, Integer.MAX_VALUE);
    }

    public ChangePosition max(ChangePosition other) {
        return compareTo(other) >= 0 ? this : other;
    }

    @Override
    public int compareTo(ChangePosition other) {
        return version != other.version
                ? Long.compare(version, other.version)
                : Integer.compare(ordinal, other.ordinal);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putZigzag(version).putVarint(ordinal);
    }

    public static ChangePosition read(ByteReader in) {
        return new ChangePosition(in.getZigzag(), in.getVarint(Integer.MAX_VALUE));
    }
}
