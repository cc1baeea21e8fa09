package io.elastickv.api;

import java.util.Optional;

/** A candidacy of this node. After a lost leadership it stands again, until it is closed. Thread-safe. */
public interface Election extends AutoCloseable {
    /** Called in turns, on a thread of the election. A method that throws gives the leadership up. */
    @FunctionalInterface
    interface Listener {
        /** This node leads. Start the work elsewhere and return: {@link #deposed} comes only afterwards. */
        void elected(Fence fence);

        /** It leads no more. When the election is closed, the next one is elected only after this has returned. */
        default void deposed() {}
    }

    /** The fence while this node leads, as far as {@link Grant#isHeld} can tell. */
    Optional<Fence> leadership();

    /** Resigns, and waits for the listener. Idempotent. */
    @Override
    void close();
}
