package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.CommandResult;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The session of this node at one shard: its id, the commands in it whose results have not arrived, in the order of
 * their sequence numbers, and those that wait for a place. A command that has gone on to another shard with its number
 * stays in it until it has ended there. One that was certainly not applied gives its place back, and gets another
 * number when it is tried again. Owned by the shard's client.
 *
 * <p>What a session may have under way is a span of numbers. One command whose outcome stays unknown for long would
 * hold up all that come a span later; so another session takes over when few are left in a full one, which ends with
 * the last of them.
 */
final class SessionWindow {

    /** The most numbers of one session under way: what bounds the results that the state machine keeps for it. */
    private static final int MAX_COMMANDS = 16_384;
    /** A full session with fewer commands under way is succeeded by another. */
    private static final int FEW_COMMANDS = MAX_COMMANDS / 2;
    /** So many full sessions may wait for their last commands; they bound what the state machine keeps, too. */
    private static final int MAX_FORMER = 8;

    /** One session at the shard. */
    static final class Session {
        final long id;
        private final long openedMillis;
        private final ArrayDeque<Place> places = new ArrayDeque<>();
        private long nextSequence = 1;
        private int underWay;
        private boolean former;

        private Session(long id, long openedMillis) {
            this.id = id;
            this.openedMillis = openedMillis;
        }

        /** A number that no command of it has. */
        long unusedSequence() {
            return nextSequence;
        }

        private boolean isFull() {
            return places.size() >= MAX_COMMANDS;
        }
    }

    /** A command's number in a session. */
    static final class Place {
        private final Session session;
        private final long sequence;
        /** Whether the command has ended, or has left the number behind. */
        private boolean ended;

        private Place(Session session, long sequence) {
            this.session = session;
            this.sequence = sequence;
        }
    }

    private final ArrayDeque<ShardOperation.Write> waiting = new ArrayDeque<>();
    private final ArrayDeque<Session> ended = new ArrayDeque<>();
    private @Nullable Session present;
    private int former;

    /** Whether there is a session. */
    boolean isOpen() {
        return present != null;
    }

    /** Whether a session is needed: there is none, or a few old commands hold up all others. */
    boolean wantsAnother() {
        return present == null || (present.isFull() && present.underWay < FEW_COMMANDS && former < MAX_FORMER);
    }

    /** Whether there is a session in which something was sent: the shard may remember results of it. */
    boolean isUsed() {
        return present != null && present.nextSequence > 1;
    }

    /** The session's id; 0 if there is none. */
    long id() {
        return present == null ? 0 : present.id;
    }

    /** There is a session, or another one, from now on. */
    void opened(CommandResult.SessionOpened opened) {
        Session before = present;
        present = new Session(opened.sessionId(), opened.openedMillis());
        if (before != null) {
            before.former = true;
            former++;
            trim(before);
        }
    }

    /** The shard does not know the session any more: nothing of it will be told to the shard any more. */
    void lost() {
        if (present != null) {
            present.places.clear();
            present = null;
        }
    }

    /** Gives {@code write} its place and number; if there is no room or no session, it waits. */
    boolean enter(ShardOperation.Write write) {
        Session session = present;
        if (session == null || session.isFull()) {
            waiting.add(write);
            return false;
        }
        Place place = new Place(session, session.nextSequence++);
        session.places.add(place);
        session.underWay++;
        write.place = place;
        write.sessionId = session.id;
        write.openedMillis = session.openedMillis;
        write.sequence = place.sequence;
        return true;
    }

    /** A command that waits, for which there is room now; null if there is none. */
    ShardOperation.@Nullable Write nextToEnter() {
        if (present == null || present.isFull()) {
            return null;
        }
        ShardOperation.Write next;
        while ((next = waiting.poll()) != null && next.done) {
            // Its time was up while it waited.
        }
        return next;
    }

    /** Whether commands wait. */
    boolean hasWaiting() {
        forgetEnded();
        return !waiting.isEmpty();
    }

    /** Lets go of those whose time was up while they waited. */
    void forgetEnded() {
        waiting.removeIf(write -> write.done);
    }

    /** {@code write}, which waits, goes elsewhere. */
    void removeWaiting(ShardOperation.Write write) {
        waiting.remove(write);
    }

    /** Takes {@code write} out of the session: it has certainly not been applied with its number, and never will be. */
    void leave(ShardOperation.Write write) {
        ended(write);
        write.place = null;
        write.sessionId = 0;
        write.sequence = 0;
    }

    /** The command has ended, here or elsewhere; forgets the oldest ones, as far as they have. */
    void ended(ShardOperation.Write write) {
        Place place = write.place;
        if (place != null && !place.ended) {
            place.ended = true;
            place.session.underWay--;
            trim(place.session);
        }
    }

    private void trim(Session session) {
        Place head;
        while ((head = session.places.peek()) != null && head.ended) {
            session.places.poll();
        }
        if (session.former && session.places.isEmpty()) {
            session.former = false;
            former--;
            ended.add(session);
        }
    }

    /** A former session whose last command has ended: the shard may forget its results. Null if there is none. */
    @Nullable
    Session nextEnded() {
        return ended.poll();
    }

    /**
     * The oldest command of the session whose result has not arrived: {@code write} itself, or one before it; 0, which
     * says nothing, for a command of a lost session.
     */
    long ackedBelow(ShardOperation.Write write) {
        Place oldest = write.place == null ? null : write.place.session.places.peek();
        return oldest == null ? 0 : Math.min(oldest.sequence, write.sequence);
    }

    /** Forgets all. */
    void clear() {
        waiting.clear();
        ended.clear();
        present = null;
    }
}
