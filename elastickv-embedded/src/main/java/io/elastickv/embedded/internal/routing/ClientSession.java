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
 * Has every command applied exactly once at a shard (Ongaro's dissertation, section 6.3): the session's id is given by
 * the command that opened it; every command has a sequence number that its retries repeat, and the state machine
 * answers a repeated one with the first result. A command says below which sequence number all answers have arrived, so
 * that results can be forgotten.
 *
 * <p>Opens the sessions and leaves them, by commands that the shard's client sends like any other. On that client's
 * loop.
 */
final class ClientSession {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    /** For how long to try a command that opens or ends a session. */
    private static final long UPKEEP_NANOS = 10_000_000_000L;

    private final String self;
    private final ShardRoute route;
    private final EventLoop loop;
    private final ShardClient client;
    private final SessionWindow window = new SessionWindow();
    private boolean opening;
    private boolean admitting;

    ClientSession(String self, ShardRoute route, EventLoop loop, ShardClient client) {
        this.self = self;
        this.route = route;
        this.loop = loop;
        this.client = client;
    }

    /** Whether there is one. */
    boolean isOpen() {
        return window.isOpen();
    }

    /** Opens a session unless there is one: before it is needed, if this node is going to write. */
    void open() {
        if (opening || !window.wantsAnother() || client.isClosed() || client.isRetired()) {
            return;
        }
        opening = true;
        long now = loop.nowNanos();
        // It serves all that wait, so it is tried for as long as any of them has time.
        client.take(new ShardOperation.Write(
                ShardOperation.NO_SLOT, new Command.OpenSession(self), now, now + UPKEEP_NANOS, new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        opening = false;
                        if (result instanceof CommandResult.SessionOpened opened) {
                            window.opened(opened);
                            admitWaiting();
                        } else {
                            LOG.error(
                                    "{}: unexpected result for a request to open a client session: {}",
                                    GroupName.of(route.id()),
                                    result);
                        }
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        opening = false;
                        LOG.debug("{}: could not open a client session", GroupName.of(route.id()), failure);
                        if (window.hasWaiting()) {
                            open();
                        }
                    }
                }));
    }

    /** Lets the client of a new owner of some of the slots open a session if this one has one. */
    void prepare(ClientSession next) {
        if (window.isOpen()) {
            next.loop.executeUnlessEnded(next::open);
        }
    }

    /**
     * Lets the shard forget what it remembers of the session, because this node will not use it again. That takes a
     * command that does nothing, and acknowledges all before it. If it does not get through the shard forgets in time.
     *
     * @param then is run once, at the latest when {@code nanos} are over
     */
    void leave(long nanos, Runnable then) {
        if (client.isClosed() || client.isRetired() || !window.isUsed()) {
            then.run();
            return;
        }
        long now = loop.nowNanos();
        client.take(new ShardOperation.Write(
                ShardOperation.NO_SLOT, new Command.EvictExpired(List.of()), now, now + nanos, new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        then.run();
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        LOG.debug(
                                "{}: could not close the client session; it will expire when idle",
                                GroupName.of(route.id()),
                                failure);
                        then.run();
                    }
                }));
    }

    /**
     * Lets the shard forget the results of a session that is not used any more: an empty command says that all have
     * arrived.
     */
    private void acknowledgeAll(SessionWindow.Session former) {
        long now = loop.nowNanos();
        ShardOperation.Write last = new ShardOperation.Write(
                ShardOperation.NO_SLOT, new Command.DeleteAll(List.of()), now, now + UPKEEP_NANOS, new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        // Nothing is left to do.
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        LOG.debug(
                                "{}: could not close client session {}; it will expire when idle",
                                GroupName.of(route.id()),
                                former.id,
                                failure);
                    }
                });
        last.sessionId = former.id;
        last.sequence = former.unusedSequence();
        last.ackedBelow = last.sequence;
        last.maybeApplied = true; // so that it goes into no other session if the shard has forgotten this one
        client.take(last);
    }

    /** Whether {@code write} has its number, or needs none; if not it waits for a session that has room. */
    boolean number(ShardOperation.Write write) {
        if (write.sessionId != 0
                || write.command instanceof Command.OpenSession
                || write.command instanceof Command.AdvanceTime) {
            return true; // in the session that it came with, or harmless when repeated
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
     * The command with its number. Anew for each attempt: the bytes of an earlier one may be in the log, stamped with
     * its time.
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

    /** Sends what waited for a number, as far as there is room now. */
    void admitWaiting() {
        if (admitting) {
            return; // what is admitted may end or go elsewhere at once; the loop below sees to the next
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
     * A command that has certainly not been applied gives its number back: however often it is refused, it holds up no
     * other. Every attempt with that number was answered, so that no copy is on its way that could still be applied.
     */
    void giveBack(ShardOperation.Write write) {
        if (write.home == this) {
            window.leave(write);
            write.home = null;
        } else {
            window.removeWaiting(write);
        }
    }

    /** {@code write} goes on at another shard: with its number if it may have been applied, else without. */
    void sendAway(ShardOperation.Write write) {
        if (!write.maybeApplied) {
            giveBack(write);
        } else if (write.home == this) {
            write.ackedBelow = window.ackedBelow(write);
        }
    }

    /** {@code write} has ended at this shard, in this session or in that of another one. */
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

    /** The shard has forgotten session {@code id}, or never knew it. */
    void unknown(long id) {
        if (window.isOpen() && id == window.id()) {
            LOG.info("{}: client session {} has expired; opening a new session", GroupName.of(route.id()), id);
            window.lost();
        }
    }

    /** Lets go of commands whose time was up while they waited. */
    void forgetEnded() {
        window.forgetEnded();
    }

    /** Forgets all. */
    void clear() {
        window.clear();
    }
}
