package io.elastickv.redis.internal.server;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.blocking.BlockedClients;
import io.elastickv.redis.internal.blocking.BlockingCall;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Exec;
import io.elastickv.redis.internal.command.Handler;
import io.elastickv.redis.internal.command.Lookups;
import io.elastickv.redis.internal.command.RequestSizes;
import io.elastickv.redis.internal.command.Statistics;
import io.elastickv.redis.internal.command.Subscriber;
import io.elastickv.redis.internal.command.pipeline.CommandUnits;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.memory.RequestMemory;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.resp.RequestParser;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the commands of one connection and sends their replies in the order of the commands. A {@link Schedule}
 * decides when each command starts.
 *
 * <p>All methods except {@link #ended} must be called on the connection's event loop. Commands that complete on other
 * threads are handed to the event loop through a lock-free list. Adding a command wakes the event loop only if the list
 * was empty.
 */
final class CommandPipeline {

    /** The operations that the pipeline needs from its connection. */
    interface Connection extends Subscriber.Connection {
        /** Returns whether the current thread is the connection's event loop. */
        boolean inLoop();

        /**
         * Like {@link #flush}, but may first let the event loop read from the other connections that are ready. Under
         * load, grouping the reads and the writes in this way takes less processor time.
         */
        void flushSoon();

        /** Closes the connection after the written replies have been sent. */
        void close();
    }

    private static final Logger LOG = LoggerFactory.getLogger(CommandPipeline.class);
    private final CommandTable table;
    private final Statistics statistics;
    private final ClientState client;
    private final CommandRunner runner;
    private final Connection connection;
    private final ReplyBacklog backlog;
    private final RequestMemory.Account requests;
    private final KeptMemory kept;
    private final LeasedGets leased;
    private final int maxCalls;
    private final long maxBytes;

    private final ArrayDeque<PendingCall> calls = new ArrayDeque<>();
    private final Schedule schedule;
    private final AtomicReference<@Nullable PendingCall> ended = new AtomicReference<>();
    /**
     * The unfinished command that must end before the next command is accepted, or null if there is none. Such a
     * command either may wait for data, as {@code BLPOP} does, or is an {@code EXEC} that selects another database.
     */
    private @Nullable PendingCall waiting;

    private int unfinished;
    /**
     * The memory, in bytes, occupied by commands that have not completed and by replies that have not been written yet.
     */
    private long heldBytes;
    /** The part of {@link #heldBytes} that replies occupy. */
    private long heldReplyBytes;
    /** The estimated size of a reply, based on recent replies. */
    private long expectedReplyBytes = 1024;

    /** Whether accepted commands may be waiting to start until the client has read some replies. */
    private boolean startsDelayed;

    /** The memory of the replies of {@link #leased} that have been written but not flushed. */
    private long unflushedBytes;

    private boolean draining;
    private boolean closing;

    CommandPipeline(
            RedisServer server,
            ClientState client,
            Connection connection,
            ReplyBacklog backlog,
            RequestMemory.Account requests) {
        CommandUnits units = server.units();
        this.table = server.table();
        this.statistics = server.statistics();
        this.client = client;
        this.runner = server.runner();
        this.schedule = units == null ? new KeySchedule(calls) : new SerialSchedule(units);
        this.connection = connection;
        this.backlog = backlog;
        this.requests = requests;
        this.kept = new KeptMemory(client, requests);
        this.leased = new LeasedGets(server, client);
        this.maxCalls = server.config().maxCallsPerClient();
        this.maxBytes = server.config().maxUnreadBytes();
    }

    ClientState client() {
        return client;
    }

    ReplyBacklog backlog() {
        return backlog;
    }

    KeptMemory kept() {
        return kept;
    }

    CommandRunner runner() {
        return runner;
    }

    /**
     * Returns whether the connection should stop reading commands for now. Reading stops when either the commands in
     * flight or the buffered bytes reach their limit, or when the adapter is short of memory for commands or replies.
     *
     * <p>Many clients send all their commands before they read any reply. A completed command therefore no longer
     * counts toward the limit on commands in flight, even if its reply is unread. The reply still counts toward the
     * limit on buffered bytes.
     */
    boolean full() {
        return unfinished >= maxCalls
                || heldBytes > (client.authenticated() ? maxBytes : OutputLimits.UNAUTHENTICATED_HELD_BYTES)
                || (unfinished > 0 && unfinished * expectedReplyBytes > maxBytes)
                || requests.mustWait()
                || backlog.hasManyArrived()
                || backlog.mustWait();
    }

    /**
     * Returns whether accepted commands must wait until the client has read some replies. The size of a reply is
     * unknown when its command is accepted, so the replies of the accepted commands alone could exhaust the heap.
     */
    private boolean mustDelayStarts() {
        return (heldReplyBytes > maxBytes && !connection.writable()) || backlog.mustWait();
    }

    /** Returns whether an unfinished command, such as {@code BLPOP}, must end before the next is submitted. */
    boolean waiting() {
        return waiting != null;
    }

    /** Returns whether the connection is closing and accepts no more commands. */
    boolean closing() {
        return closing;
    }

    /** Accepts a command. The caller must call {@link #drain()} after submitting the last available command. */
    void submit(byte[][] arguments) {
        assert connection.inLoop();
        if (answerAtOnce(arguments)) {
            return;
        }
        leased.endRun();
        PendingCall call = new PendingCall(this, arguments);
        boolean wasDraining = draining;
        draining = true;
        calls.add(call);
        unfinished++;
        call.suppressed = client.suppressNext();
        statistics.commands.increment();
        try {
            begin(call, arguments);
        } catch (CommandException error) {
            call.fail(error);
        }
        heldBytes += call.requestBytes();
        // A blocking command may never finish, so no other command may wait for its memory.
        boolean blocking = waiting == call && !(call.handler instanceof Exec);
        call.runningBytes = blocking ? 0 : call.requestBytes() + RequestParser.runningBytes(arguments.length);
        requests.add(call.runningBytes);
        requests.received();
        kept.addCall(call.keptBytes);
        draining = wasDraining;
    }

    /** Writes the reply to a command if the command is next in order and a read lease provides the reply. */
    private boolean answerAtOnce(byte[][] arguments) {
        Reply found = calls.isEmpty() && connection.writable() ? leased.answer(arguments) : null;
        if (found == null) {
            return false;
        }
        requests.received();
        long bytes = ReplyBacklog.CALL_BYTES + found.weight();
        Reply reply = backlog.arrived(found, bytes);
        takeOverReply(bytes);
        connection.write(reply, client.resp3());
        backlog.written(reply, bytes);
        unflushedBytes += bytes;
        return true;
    }

    /** Queues an error after the replies to the earlier commands, and closes the connection after sending the error. */
    void abort(@Nullable String error) {
        assert connection.inLoop();
        PendingCall call = new PendingCall(this, new byte[0][]);
        call.done = true;
        call.resp3 = client.resp3();
        call.closeAfter = true;
        call.suppressed = client.suppressNext();
        call.reply = error == null ? Replies.NONE : Reply.error(error);
        closing = true;
        calls.add(call);
    }

    /** Closes the connection after the replies to the commands read so far, or immediately if no reply is pending. */
    void closeAfterReplies() {
        closing = true;
        PendingCall last = calls.peekLast();
        if (last != null) {
            last.closeAfter = true;
        } else {
            connection.close();
        }
    }

    private void begin(PendingCall call, byte[][] arguments) {
        if (Ascii.equal(arguments[0], "post") || Ascii.equal(arguments[0], "host:")) {
            LOG.warn(
                    "Redis client {} sent an HTTP request, so its connection was closed. A web page may be attacking"
                            + " this port.",
                    client.remoteAddress());
            closing = true;
            client.kill();
            return;
        }
        call.resp3 = client.resp3();
        long nowNanos = System.nanoTime();
        client.lastCommand(null, nowNanos);
        CommandSpec spec;
        try {
            spec = table.resolve(arguments);
            call.spec = spec;
            client.lastCommand(spec, nowNanos);
            CommandAdmission.check(client, spec, arguments);
            Bytes[] keys = spec.keysOf(call);
            RequestSizes.checkKeys(keys.length);
            kept.check(kept.of(spec, call));
            if (client.multi().takes(spec)) {
                client.multi().add(spec, call, call.requestBytes());
                call.queued = true;
                call.reply(Replies.QUEUED);
                return;
            }
            call.keys = keys;
        } catch (CommandException error) {
            call.refused = true;
            if (call.spec == null) {
                call.spec = table.find(arguments);
            }
            throw client.multi().refused(arguments[0], error);
        }
        long transactionBytes = client.multi().memoryBytes();
        Handler handler = spec.handler(call);
        CommandSpec.Order order = spec.order();
        call.handler = handler;
        if (BlockingCall.mayWait(call, spec)) {
            kept.check(KeptMemory.ofBlocking(call));
            call.keptBytes = KeptMemory.ofBlocking(call);
            waiting = call;
        }
        if (handler instanceof Exec exec) {
            call.keys = exec.keys();
            call.hold(exec.bytes());
            call.keptBytes = transactionBytes;
            order = exec.order();
            if (client.database() != call.database()) {
                // The transaction has run a SELECT, which is undone if the transaction fails. The database of the
                // following commands is therefore unknown until EXEC has its reply.
                waiting = call;
            }
        }
        if (order == CommandSpec.Order.IMMEDIATE) {
            call.run();
            call.resp3 = client.resp3();
            call.suppressed &= client.suppresses();
        } else {
            call.scheduled = true;
            schedule.add(call, order);
        }
    }

    /**
     * Starts the commands that no longer wait for earlier commands, processes the completed commands, and writes the
     * replies that are next in order.
     */
    void drain() {
        assert connection.inLoop();
        draining = true;
        boolean more = true;
        while (more) {
            more = false;
            startsDelayed = mustDelayStarts();
            while (!startsDelayed && schedule.startNext()) {
                more = true;
            }
            PendingCall finished = ended.getAndSet(null);
            while (finished != null) {
                more = true;
                PendingCall following = finished.next;
                finished.next = null;
                finish(finished);
                finished = following;
            }
        }
        draining = false;
        writeReplies();
    }

    /** Notifies the pipeline that a call has its reply or must run separately. May be called from any thread. */
    void ended(PendingCall call) {
        PendingCall head;
        do {
            head = ended.get();
            call.next = head;
        } while (!ended.compareAndSet(head, call));
        if (head == null && !(connection.inLoop() && draining)) {
            connection.execute(this::drain);
        }
    }

    private void finish(PendingCall call) {
        if (call.scheduled) {
            schedule.ended(call);
        }
        Reply reply = call.reply;
        if (reply == null) {
            return; // The schedule starts the call again.
        }
        call.done = true;
        unfinished--;

        heldReplyBytes += call.replyBytes;
        takeOverReply(call.replyBytes);
        count(call, reply);
        if (waiting == call) {
            waiting = null;
            if (call.handler instanceof Exec && !(reply instanceof Reply.Array)) {
                client.database(call.database());
            }
            if (BlockedClients.ABANDONED.equals(reply)) {
                // As in Redis, the commands that follow an abandoned command are never executed.
                closing = true;
                call.closeAfter = true;
            }
        }
        long requestBytes = call.release();
        requests.add(-call.runningBytes);
        kept.addCall(-call.keptBytes);
        heldBytes += call.replyBytes - requestBytes;
    }

    private void takeOverReply(long bytes) {
        backlog.add(bytes);
        expectedReplyBytes = Math.max(bytes - ReplyBacklog.CALL_BYTES, expectedReplyBytes - (expectedReplyBytes >> 4));
    }

    private void count(PendingCall call, Reply reply) {
        if (reply instanceof Reply.Failure failure) {
            statistics.error(failure);
        }
        CommandSpec spec = call.spec;
        if (spec == null || call.queued) {
            return;
        }
        if (call.refused) {
            spec.statistics().refused();
        } else {
            spec.statistics().ended(reply instanceof Reply.Failure);
            spec.statistics().took(call.nanos());
            Lookups.countReply(statistics, spec, call.size(), reply);
        }
    }

    /** Writes the replies of completed calls in order, for as long as the connection is writable. */
    void writeReplies() {
        assert connection.inLoop();
        leased.endRun();
        long leasedBytes = unflushedBytes;
        unflushedBytes = 0;
        boolean wrote = false;
        PendingCall first = calls.peek();
        while (first != null && first.done && connection.writable()) {
            calls.poll();
            Reply reply = first.reply;
            heldBytes -= first.replyBytes;
            heldReplyBytes -= first.replyBytes;
            if (reply != null) {
                if (!first.suppressed) {
                    connection.write(reply, first.resp3);
                    wrote = true;
                }
                backlog.written(reply, first.replyBytes);
            }
            if (first.afterReply != null) {
                first.afterReply.run();
            }
            if (first.closeAfter) {
                closing = true;
                calls.clear();
                connection.flush();
                connection.close();
                return;
            }
            first = calls.peek();
        }
        if (wrote || leasedBytes >= ReplyMemory.LARGE_BYTES) {
            connection.flush();
        } else if (leasedBytes > 0) {
            connection.flushSoon();
        }
        backlog.report();
        if (startsDelayed && !mustDelayStarts()) {
            startsDelayed = false;
            connection.execute(this::drain);
        }
    }
}
