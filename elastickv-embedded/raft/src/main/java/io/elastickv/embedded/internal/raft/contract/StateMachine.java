package io.elastickv.embedded.internal.raft.contract;

/** The state machine to which a replica applies committed commands. */
public interface StateMachine {

    /**
     * Applies a committed command. This method is called on the group's event loop, in log order, and once per index.
     * It must be deterministic and must not block. An exception stops the replica permanently.
     *
     * @param index the entry's log index
     * @param payload the command, which must not be modified
     * @return the result, which is passed to the proposer if the proposer is on this node
     */
    Object apply(long index, byte[] payload);

    /** Called instead of {@link #apply}, and in the same order, for an entry that contains no command. */
    default void skip(long index) {}

    /**
     * Returns the largest timestamp of any applied command, in milliseconds since the epoch. Called on the group's
     * event loop.
     */
    long logTimeMillis();
}
