package io.elastickv.embedded.internal.raft;

/** Lets tests in other packages fail a replica, as an unrecoverable error would. */
public final class FailedGroups {

    private FailedGroups() {}

    /** Fails the replica. Must be called on the group's event loop. */
    public static void fail(ReplicaGroup group) {
        group.fail("a test injected this failure", new OutOfMemoryError("injected"));
    }
}
