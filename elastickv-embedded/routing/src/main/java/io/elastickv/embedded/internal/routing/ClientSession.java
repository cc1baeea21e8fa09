package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ensures that a shard applies each command exactly once (Ongaro's dissertation, section 6.3). Every command gets a
 * sequence number, and a retry carries the same number. The state machine answers a retry with the stored result of the
 * first attempt.
 *
 * <p>Each command also tells the shard up to which sequence number the client has received all results. The shard can
 * then discard those results.
 *
 * <p>Sessions are opened and closed with ordinary commands. Must be used on the event loop of the shard's client.
 */
final class ClientSession {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    /** The timeout of a command that opens or closes a session. */
    private static final long SESSION_COMMAND_TIMEOUT_NANOS = 10_000_000_000L;

    private final String self;
    private final String groupName;
    private final EventLoop loop;
    private final ShardClient client;
    private final SessionWindow window = new SessionWindow();
    private boolean opening;
    private boolean admitting;

    ClientSession(String self, ShardRoute route, EventLoop loop, ShardClient client) {
        this.self = self;
        this.groupName = GroupName.of(route.id());
        this.loop = loop;
        this.client = client;
    }

    /** Returns whether a session is open. */
    boolean isOpen() {
        return window.isOpen();
    }

    /** Opens a session if one is needed. May be called in advance of the first write. */
    void open() {
        if (opening || !window.wantsAnother() || client.isClosed() || client.isRetired()) {
            return;
        }
        opening = true;
        // All waiting commands need the session, so a failed request is repeated while any of them is waiting.
        Completion<CommandResult> completion = Completion.of(this::opened, this::notOpened);
        client.take(newWrite(new Command.OpenSession(self), SESSION_COMMAND_TIMEOUT_NANOS, completion));
    }

    private void opened(CommandResult result) {
        opening = false;
        if (result instanceof CommandResult.SessionOpened opened) {
            window.opened(opened);
            admitWaiting();
        } else {
            LOG.error("{}: unexpected result for a request to open a client session: {}", groupName, result);
        }
    }

    private void notOpened(ElastickvException failure) {
        opening = false;
        LOG.debug("{}: could not open a client session", groupName, failure);
        if (window.hasWaiting()) {
            open();
        }
    }

    private ShardOperation.Write newWrite(Command command, long timeoutNanos, Completion<CommandResult> completion) {
        long now = loop.nowNanos();
        return new ShardOperation.Write(ShardOperation.NO_SLOT, command, now, now + timeoutNanos, completion);
    }

    /**
     * Opens the session {@code next} in advance, so that the first write to a new shard need not wait for a session.
     * Called when the new shard has taken over slots from the shard of this session. Does nothing unless this session
     * is open.
     */
    void prepare(ClientSession next) {
        if (window.isOpen()) {
            next.loop.executeUnlessEnded(next::open);
        }
    }

    /**
     * Lets the shard discard the session's results, because this node will not use the session again. Sends an empty
     * command that acknowledges all earlier commands. If that command fails, the session expires when idle.
     *
     * @param then runs once, after at most {@code nanos}
     */
    void leave(long nanos, Runnable then) {
        if (client.isClosed() || client.isRetired() || !window.isUsed()) {
            then.run();
            return;
        }
        Completion<CommandResult> completion = Completion.of(result -> then.run(), failure -> {
            LOG.debug("{}: could not close the client session; it will expire when idle", groupName, failure);
            then.run();
        });
        client.take(newWrite(new Command.EvictExpired(List.of()), nanos, completion));
    }

    /** Sends an empty command that acknowledges all results of a session that is no longer used. */
    private void acknowledgeAll(SessionWindow.Session former) {
        Completion<CommandResult> completion = Completion.of(
                result -> {},
                failure -> LOG.debug(
                        "{}: could not close client session {}; it will expire when idle",
                        groupName,
                        former.id,
                        failure));
        ShardOperation.Write last =
                newWrite(new Command.DeleteAll(List.of()), SESSION_COMMAND_TIMEOUT_NANOS, completion);
        last.sessionId = former.id;
        last.sequence = former.unusedSequence();
        last.ackedBelow = last.sequence;
        last.maybeApplied = true; // Prevents a retry in another session.
        client.take(last);
    }

    /**
     * Assigns a sequence number to the command if the command needs one. Returns false if the command has to wait,
     * because no session is open or the session has too many commands in flight.
     */
    boolean number(ShardOperation.Write write) {
        if (write.sessionId != 0
                || write.command instanceof Command.OpenSession
                || write.command instanceof Command.AdvanceTime) {
            return true; // The command already has a number, or is harmless when repeated.
        }
        write.retryAtNanos = Long.MIN_VALUE;
        if (window.enter(write)) {
            write.home = this;
            return true;
        }
        if (window.isOpen()) {
            write.overloaded = true;
            write.lastProblem = "too many writes from this node are waiting for their results";
        }
        open();
        return false;
    }

    /**
     * Encodes the command with its sequence number. Each attempt needs a new array, because the log may own the array
     * of an earlier attempt.
     */
    byte[] encode(ShardOperation.Write write) {
        if (write.sessionId == 0) {
            return CommandCodec.encode(Envelope.of(write.command));
        }
        return CommandCodec.encode(
                write.home == this
                        ? new Envelope(write.sessionId, write.sequence, window.ackedBelow(write), 0, write.command)
                        : new Envelope(
                                write.sessionId,
                                write.openedMillis,
                                write.sequence,
                                write.ackedBelow,
                                0,
                                write.command));
    }

    /** Sends the commands that are waiting for a sequence number, as far as the session has room. */
    void admitWaiting() {
        if (admitting) {
            return; // An admitted command has ended immediately, and the outer call continues with the next command.
        }
        admitting = true;
        try {
            ShardOperation.Write next;
            while (!client.isClosed() && (next = window.nextToEnter()) != null) {
                client.attempt(next);
            }
            SessionWindow.Session former;
            while (!client.isClosed() && (former = window.nextEnded()) != null) {
                acknowledgeAll(former);
            }
            if (!opening && window.wantsAnother() && window.hasWaiting()) {
                open();
            }
        } finally {
            admitting = false;
        }
    }

    /**
     * Takes the sequence number away from a command that has definitely not been applied, so that a retry gets a new
     * number. The caller must first have received an answer to every request that was sent with the old number.
     *
     * <p>A session's newest sequence number may be only a limited distance ahead of its oldest unanswered number. If a
     * command kept its number while it was rejected again and again, it would therefore delay newer commands.
     */
    void giveBack(ShardOperation.Write write) {
        if (write.home == this) {
            window.leave(write);
            write.home = null;
        } else {
            window.removeWaiting(write);
        }
    }

    /**
     * Prepares to redirect a command to the shard that has taken over the command's slot. A command that may already
     * have been applied keeps its sequence number. The new shard has a copy of this session's results, and recognizes a
     * duplicate by that number. A command that was certainly not applied cannot be a duplicate, so it leaves this
     * session and gets a new number at the new shard.
     */
    void sendAway(ShardOperation.Write write) {
        if (!write.maybeApplied) {
            giveBack(write);
        } else if (write.home == this) {
            write.ackedBelow = window.ackedBelow(write);
        }
    }

    /** Records that a command has ended at this shard. The command may belong to the session of another shard. */
    void ended(ShardOperation.Write write) {
        ClientSession home = write.home;
        if (home == this) {
            window.ended(write);
        } else if (home != null) {
            home.loop.executeUnlessEnded(() -> {
                home.window.ended(write);
                home.admitWaiting();
            });
        }
    }

    /** Handles the answer that the shard does not know the session. */
    void unknown(long id) {
        if (window.isOpen() && id == window.id()) {
            LOG.info("{}: client session {} has expired; opening a new session", groupName, id);
            window.lost();
        }
    }

    /** Removes the commands that timed out while they were waiting for a sequence number. */
    void forgetEnded() {
        window.forgetEnded();
    }

    /** Discards the sessions and the waiting commands. */
    void clear() {
        window.clear();
    }
}
