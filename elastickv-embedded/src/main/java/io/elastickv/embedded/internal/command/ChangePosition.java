package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A place among the changes of a slot: the version of a command, and a number for each of its changes. */
public record ChangePosition(long version, long ordinal) implements Writable, Comparable<ChangePosition> {
    /** In a query: behind the latest change. */
    public static final ChangePosition NOW = new ChangePosition(-1, 0);

    /** With the slot in it no two changes have the same one, also where different logs gave their versions. */
    public static ChangePosition of(long version, int slot, int changeOfCommand) {
        return new ChangePosition(version, (long) slot << Integer.SIZE | changeOfCommand);
    }

    /** Behind all changes of a command. */
    public static ChangePosition after(long version) {
        return new ChangePosition(version, Long.MAX_VALUE);
    }

    /** Of one that {@link #of} has made. */
    public int slot() {
        return (int) (ordinal >> Integer.SIZE);
    }

    public ChangePosition max(ChangePosition other) {
        return compareTo(other) >= 0 ? this : other;
    }

    @Override
    public int compareTo(ChangePosition other) {
        return version != other.version ? Long.compare(version, other.version) : Long.compare(ordinal, other.ordinal);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putZigzag(version).putVarint(ordinal);
    }

    public static ChangePosition read(ByteReader in) {
        return new ChangePosition(in.getZigzag(), in.getVarint());
    }
}
