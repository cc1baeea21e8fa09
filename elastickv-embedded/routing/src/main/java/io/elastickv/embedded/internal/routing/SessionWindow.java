package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.CommandResult;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Assigns sequence numbers to the commands that this node sends to one shard, so that the shard can deduplicate
 * retries. The window holds the current client session, the session's unanswered commands in sequence order, and the
 * commands that wait for a number. Only the shard's {@link ShardClient} uses an instance.
 *
 * <p>A command may be rerouted to another shard and keep its sequence number. Such a command stays in this window until
 * the command finishes at the other shard.
 *
 * <p>A command that was definitely not applied releases its sequence number. The retry of that command gets a new
 * number.
 *
 * <p>A session is <em>full</em> when the distance from its oldest unanswered sequence number to its newest number
 * reaches a limit. A single command that stays unanswered for a long time can therefore make the session full and block
 * all new commands.
 *
 * <p>If a session can issue no more sequence numbers only because a few old commands are still unanswered, the client
 * opens a new session for its new commands. The old session stays in use for the old commands, and ends when the last
 * of them finishes.
 */
final class SessionWindow {

    /**
     * The maximum span of sequence numbers that a session may have in flight. This limit bounds the number of results
     * that the state machine keeps for the session.
     */
    private static final int MAX_COMMANDS = 16_384;
    /**
     * How many sequence numbers beyond {@link #MAX_COMMANDS} a session may issue to commands that release locks. Writes
     * that are waiting for a lock could otherwise use up all available numbers. The command that releases the lock
     * would then get no number, and the writes would stay blocked.
     */
    private static final int RESERVED_COMMANDS = 4_096;
    /**
     * A full session is replaced by a new session only if fewer than this many of its commands are unanswered. A
     * session is full when its newest sequence number is too far ahead of its oldest unanswered number. A single slow
     * command can thus fill a session, and a new session lets later commands get past that command.
     */
    private static final int FEW_COMMANDS = MAX_COMMANDS / 2;
    /**
     * The maximum number of old sessions that may still have unanswered commands after this node has switched to a
     * newer session. The shard stores command results for each of these sessions in order to answer retries, so the
     * limit also bounds the number of stored results.
     */
    private static final int MAX_REPLACED = 8;

    /** A client session that the shard has opened for this node. */
    static final class Session {
        final long id;
        private final long openedMillis;
        private final ArrayDeque<Place> places = new ArrayDeque<>();
        private long nextSequence = 1;
        private int inFlight;
        private boolean replaced;

        private Session(long id, long openedMillis) {
            this.id = id;
            this.openedMillis = openedMillis;
        }

        /** Returns a sequence number that no command of this session has used. */
        long unusedSequence() {
            return nextSequence;
        }

        private boolean isFull() {
            return places.size() >= MAX_COMMANDS;
        }
    }

    /** The sequence number that a command holds in a session. */
    static final class Place {
        private final Session session;
        private final long sequence;
        /** Whether the command has finished or has released this number. */
        private boolean ended;

        private Place(Session session, long sequence) {
            this.session = session;
            this.sequence = sequence;
        }
    }

    private final ArrayDeque<ShardOperation.Write> waiting = new ArrayDeque<>();
    private final ArrayDeque<Session> ended = new ArrayDeque<>();
    private @Nullable Session current;
    private int replaced;

    /** Returns whether there is a current session. */
    boolean isOpen() {
        return current != null;
    }

    /**
     * Returns whether a new session should be opened. That is the case if there is no session yet. It is also the case
     * if a few old, unanswered commands keep the current session from assigning further sequence numbers.
     */
    boolean wantsAnother() {
        return current == null || (current.isFull() && current.inFlight < FEW_COMMANDS && replaced < MAX_REPLACED);
    }

    /** Returns whether a command has been numbered in the current session, so that the shard may be keeping results. */
    boolean isUsed() {
        return current != null && current.nextSequence > 1;
    }

    /** Returns the ID of the current session, or 0 if there is no session. */
    long id() {
        return current == null ? 0 : current.id;
    }

    /** Makes a newly opened session the current session, replacing the previous session if there is one. */
    void opened(CommandResult.SessionOpened opened) {
        Session before = current;
        current = new Session(opened.sessionId(), opened.openedMillis());
        if (before != null) {
            before.replaced = true;
            replaced++;
            trim(before);
        }
    }

    /**
     * Discards the current session because the shard no longer knows it. No further results of that session are
     * acknowledged to the shard.
     */
    void lost() {
        if (current != null) {
            current.places.clear();
            current = null;
        }
    }

    /**
     * Assigns the next sequence number to the write and returns true. If there is no session or the session is full,
     * queues the write and returns false.
     */
    boolean enter(ShardOperation.Write write) {
        Session session = current;
        if (session == null || (session.isFull() && !fitsIntoReserve(session, write))) {
            waiting.add(write);
            return false;
        }
        Place place = new Place(session, session.nextSequence++);
        session.places.add(place);
        session.inFlight++;
        write.place = place;
        write.sessionId = session.id;
        write.openedMillis = session.openedMillis;
        write.sequence = place.sequence;
        return true;
    }

    private static boolean fitsIntoReserve(Session session, ShardOperation.Write write) {
        return write.endsTransaction() && session.places.size() < MAX_COMMANDS + RESERVED_COMMANDS;
    }

    /** Removes and returns the next queued write, or returns null if no write is queued or the session has no room. */
    ShardOperation.@Nullable Write nextToEnter() {
        if (current == null || current.isFull()) {
            return null;
        }
        ShardOperation.Write next;
        while ((next = waiting.poll()) != null && next.done) {
            // Skip writes that timed out in the queue.
        }
        return next;
    }

    /** Returns whether any unfinished write is waiting for a sequence number. */
    boolean hasWaiting() {
        forgetEnded();
        return !waiting.isEmpty();
    }

    /** Removes the writes that timed out in the queue. */
    void forgetEnded() {
        waiting.removeIf(write -> write.done);
    }

    /** Removes a write from the queue because the write is being rerouted. */
    void removeWaiting(ShardOperation.Write write) {
        waiting.remove(write);
    }

    /**
     * Releases the write's sequence number. The caller must be sure that the write has not been applied with that
     * number and never will be.
     */
    void leave(ShardOperation.Write write) {
        ended(write);
        write.place = null;
        write.sessionId = 0;
        write.sequence = 0;
    }

    /**
     * Records that the write has finished, at this shard or at another shard, and advances the window past the oldest
     * finished commands.
     */
    void ended(ShardOperation.Write write) {
        Place place = write.place;
        if (place != null && !place.ended) {
            place.ended = true;
            place.session.inFlight--;
            trim(place.session);
        }
    }

    private void trim(Session session) {
        Place head;
        while ((head = session.places.peek()) != null && head.ended) {
            session.places.poll();
        }
        if (session.replaced && session.places.isEmpty()) {
            session.replaced = false;
            replaced--;
            ended.add(session);
        }
    }

    /**
     * Removes and returns a replaced session whose last command has finished, or returns null if there is none. The
     * shard may discard the results of that session.
     */
    @Nullable
    Session nextEnded() {
        return ended.poll();
    }

    /**
     * Returns the acknowledgment to send with a write. The shard may discard the results of all sequence numbers below
     * the returned number.
     *
     * <p>The result is the sequence number of the session's oldest unanswered write, because the client may still retry
     * that write. The result never exceeds the sequence number of {@code write}. If the session has been lost, the
     * method returns 0, so that the shard keeps all stored results.
     */
    long ackedBelow(ShardOperation.Write write) {
        Place oldest = write.place == null ? null : write.place.session.places.peek();
        return oldest == null ? 0 : Math.min(oldest.sequence, write.sequence);
    }

    /** Discards the current session, the ended sessions and all queued writes. */
    void clear() {
        waiting.clear();
        ended.clear();
        current = null;
    }
}
