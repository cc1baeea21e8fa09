package io.elastickv.embedded.internal.simulation;

import java.util.TreeSet;

/** A client's session with one group. */
final class Session {

    /** The session ID, or 0 until the session is open. */
    long id;

    /** The group's log time at which the session was opened. */
    long openedMillis;

    private long nextSequence = 1;
    private final TreeSet<Long> outstanding = new TreeSet<>();

    long take() {
        outstanding.add(nextSequence);
        return nextSequence++;
    }

    void done(long sequence) {
        outstanding.remove(sequence);
    }

    /** Returns the sequence number below which every command has been answered or abandoned. */
    long ackedBelow(long sequence) {
        return outstanding.isEmpty() ? sequence : Math.min(sequence, outstanding.first());
    }
}
