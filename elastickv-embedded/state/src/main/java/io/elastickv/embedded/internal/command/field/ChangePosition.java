package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * A position in the sequence of changes to a slot's keys. {@code version} is the version that a command gave to the
 * keys it changed. {@code ordinal} distinguishes the changes made by that one command.
 */
public record ChangePosition(long version, long ordinal) implements Writable, Comparable<ChangePosition> {
    /** In a query, the position after the latest change. */
    public static final ChangePosition NOW = new ChangePosition(-1, 0);

    /**
     * Returns the position of a change. The position also encodes the slot, so positions are unique even if different
     * shards assigned the same version.
     */
    public static ChangePosition of(long version, int slot, int changeOfCommand) {
        return new ChangePosition(version, (long) slot << Integer.SIZE | changeOfCommand);
    }

    /** Returns the position after all changes of the command with the given version. */
    public static ChangePosition after(long version) {
        return new ChangePosition(version, Long.MAX_VALUE);
    }

    /** Returns the slot of a position that was created by {@link #of}. */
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
