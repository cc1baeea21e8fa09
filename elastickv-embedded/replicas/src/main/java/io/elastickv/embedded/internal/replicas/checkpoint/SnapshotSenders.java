package io.elastickv.embedded.internal.replicas.checkpoint;

import java.util.Optional;
import java.util.function.Consumer;

/** Decides which replica sends a snapshot. Thread-safe and non-blocking. */
public interface SnapshotSenders {

    /** Lets the leader send all snapshots. */
    SnapshotSenders LEADER = new SnapshotSenders() {
        @Override
        public void choose(int group, String receiver, long leastIndex, Consumer<Optional<String>> chosen) {
            chosen.accept(Optional.empty());
        }

        @Override
        public boolean isLocal(int group, String member) {
            return false;
        }
    };

    /**
     * Looks for a follower that should send a snapshot instead of the local leader.
     *
     * @param chosen receives the follower's member ID, if there is one, on any thread
     */
    void choose(int group, String receiver, long leastIndex, Consumer<Optional<String>> chosen);

    /** Returns whether the local replica of a group has the given member ID and an intact state. */
    boolean isLocal(int group, String member);
}
