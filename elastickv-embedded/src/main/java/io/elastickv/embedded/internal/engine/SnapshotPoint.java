package io.elastickv.embedded.internal.engine;

/**
 * The position of a checkpoint in the log.
 *
 * @param index the index of the last entry that the checkpoint contains
 * @param term the term of that entry
 * @param members the value of {@link CommittedEntry#members()} for that entry
 */
public record SnapshotPoint(long index, long term, Members members) {

    /** The position of a state to which no entry has been applied. */
    public static final SnapshotPoint NONE = new SnapshotPoint(0, 0, Members.NONE);
}
