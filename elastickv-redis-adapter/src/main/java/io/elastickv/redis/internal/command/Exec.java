package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.command.leader.Watches;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Executes the commands that a client has queued since {@code MULTI}. There are three kinds of commands:
 *
 * <ul>
 *   <li>The data commands run atomically at the leader, as one request.
 *   <li>Commands that affect only the connection or the adapter, such as {@code SELECT}, run when {@code EXEC} arrives.
 *   <li>Commands on a whole database, such as {@code FLUSHDB}, cannot be part of a store transaction. Such a command
 *       runs before the store transaction if the client queued it before the first command on keys, and otherwise after
 *       that transaction.
 * </ul>
 */
public final class Exec implements Handler {

    private final List<QueuedCommand> commands;
    private final Watches watches;
    private final long bytes;
    private final Statistics statistics;
    private final Bytes[] keys;
    private final List<LeaderRequest.Step> steps = new ArrayList<>();

    /** The database that is selected at each command. */
    private final int[] databases;

    private final Reply[] replies;

    /** The memory of the replies of the commands that have run in the adapter. */
    private final AtomicLong adapterReplyBytes = new AtomicLong();

    /** Completes when the commands that started on the arrival of {@code EXEC} have their replies. */
    private CompletableFuture<?> started = CompletableFuture.completedFuture(null);

    /** The index of the first data command, or 0 if there is none. */
    private int firstData;

    /** Prepares the transaction, and starts the commands that affect only the connection or the adapter. */
    Exec(List<QueuedCommand> commands, Watches watches, long bytes, Call exec) {
        this.commands = commands;
        this.watches = watches;
        this.bytes = bytes;
        this.statistics = exec.client().server().statistics();
        this.databases = new int[commands.size()];
        this.replies = new Reply[commands.size()];
        Arrays.fill(replies, Replies.NONE);
        Set<Bytes> distinct = new LinkedHashSet<>(watches.keys());

        for (int i = 0; i < replies.length; i++) {
            QueuedCommand command = commands.get(i);
            databases[i] = exec.client().database();
            if (command.isData()) {
                firstData = steps.isEmpty() ? i : firstData;
                steps.add(new LeaderRequest.Step(command.arguments(), databases[i], exec.resp3()));
                Collections.addAll(distinct, command.spec().keysOf(Arguments.of(command.arguments(), databases[i])));
            } else if (!command.isSeparate()) {
                CompletableFuture<?> done = runInAdapter(exec, i);
                started = done.isDone() ? started : CompletableFuture.allOf(started, done);
                if (adapterReplyBytes.get() > Reply.MAX_BYTES) {
                    throw new CommandException(Execution.TOO_LARGE);
                }
            }
        }
        this.keys = distinct.toArray(new Bytes[0]);
    }

    /** Returns the distinct store keys that the transaction watches or declares. */
    public Bytes[] keys() {
        return keys;
    }

    /** Returns the memory, in bytes, that the queued commands occupy. */
    public long bytes() {
        return bytes;
    }

    /** Returns when the transaction may start, relative to the other commands of its connection. */
    public CommandSpec.Order order() {
        boolean alone = commands.stream().anyMatch(command -> command.spec().order() == CommandSpec.Order.ALONE);
        return alone ? CommandSpec.Order.ALONE : CommandSpec.Order.BY_KEY;
    }

    @Override
    public void handle(Call call) {
        long startNanos = System.nanoTime();
        call.reply(
                started.thenCompose(done -> runSeparate(call, 0, firstData))
                        .thenCompose(done -> runData(call))
                        .thenCompose(result -> finish(call, result)),
                reply -> counted(reply, System.nanoTime() - startNanos));
    }

    private CompletableFuture<?> runInAdapter(Call exec, int index) {
        return commands.get(index).run(exec, databases[index]).thenAccept(reply -> {
            long weight = reply.weight();
            long before = adapterReplyBytes.getAndAdd(weight);
            boolean fits = before == 0 || weight <= Replies.OK.weight() || before + weight <= Reply.MAX_BYTES;
            replies[index] = fits
                    ? reply
                    : Reply.error("ERR the replies of the transaction exceed " + Reply.MAX_BYTES
                            + " bytes: split the transaction");
        });
    }

    /** Runs the separate commands between two indexes, one after another. */
    private CompletableFuture<?> runSeparate(Call call, int from, int to) {
        for (int i = from; i < to; i++) {
            if (commands.get(i).isSeparate()) {
                int next = i + 1;
                return runInAdapter(call, i).thenCompose(done -> runSeparate(call, next, to));
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Reply> runData(Call call) {
        if (steps.isEmpty() && keys.length == 0) {
            return CompletableFuture.completedFuture(Replies.EMPTY_ARRAY);
        }
        Map<Bytes, Watches.Seen> watched = watches.seen();
        if (watched == null) {
            return CompletableFuture.completedFuture(Replies.NULL_ARRAY);
        }
        return call.runner().run(call.user(), steps, false, null, watched).exceptionally(ErrorReplies::replyTo);
    }

    private CompletableFuture<Reply> finish(Call call, Reply result) {
        if (!(result instanceof Reply.Array all)) {
            boolean flushed = commands.subList(0, firstData).stream()
                    .anyMatch(command -> command.isSeparate() && command.spec().writes());
            if (flushed) {
                // A single error would tell the client that nothing has happened, but the flush has taken effect.
                Arrays.setAll(replies, i -> replies[i] instanceof Reply.Nothing ? result : replies[i]);
            }
            return CompletableFuture.completedFuture(flushed ? Reply.array(replies) : result);
        }
        int step = 0;
        for (int i = firstData; i < replies.length; i++) {
            if (commands.get(i).isData()) {
                replies[i] = all.items().get(step++);
            }
        }
        return runSeparate(call, firstData, replies.length).thenApply(done -> Reply.array(replies));
    }

    /** Adds the commands to the statistics. Each command gets an equal share of the transaction's duration. */
    private Reply counted(Reply reply, long nanos) {
        if (reply instanceof Reply.Array) {
            for (int i = 0; i < replies.length; i++) {
                CommandStatistics counters = commands.get(i).spec().statistics();
                counters.ended(replies[i] instanceof Reply.Failure);
                counters.took(nanos / replies.length);
                Lookups.countReply(
                        statistics, commands.get(i).spec(), commands.get(i).arguments().length, replies[i]);
                if (replies[i] instanceof Reply.Failure failure) {
                    statistics.error(failure);
                }
            }
        }
        return reply;
    }
}
