package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes an {@code EXEC} as a transaction of the store. The queued commands run in order against an {@link Overlay},
 * which collects their writes in memory. If the store retries the transaction after a conflict, the commands run again.
 *
 * <p>A transaction whose commands read no stored keys, such as a series of {@code SET} and {@code MSET} commands, takes
 * a shortcut. Its writes are sent directly to the store as one batch. To detect this case, the commands first run once
 * on the event loop as a trial.
 */
public final class Transaction implements Handler {

    /**
     * The maximum total size of the values that a transaction's commands may write in one attempt. The limit keeps an
     * attempt to about one second at most, because most of an attempt's time goes into copying the written values.
     */
    private static final long MAX_WRITTEN_BYTES = 1L << 30;

    private static final String TOO_LARGE = "ERR transaction too large: replies of more than " + Reply.MAX_BYTES
            + " bytes, or parts of values changed too often: not applied";

    private final List<QueuedCommand> commands;
    private final Watches watches;
    private final long bytes;
    private final ClientState client;
    private final Server server;
    private final TransactionLimiter limiter;
    private final Bytes[] keys;
    /**
     * The replies of the commands without keys, which run only once. Each attempt at the transaction copies this array,
     * runs the commands that do have keys, and adds those commands' replies to the copy.
     */
    private final Reply[] replies;

    /** The duration of each command in its latest execution, in nanoseconds. */
    private final long[] nanos;

    /**
     * Creates the transaction, and immediately runs the queued commands that have no keys. Commands without keys affect
     * only the connection and the Redis server, not the stored data. They therefore run only once, on the event loop,
     * even if the transaction is retried.
     */
    Transaction(
            List<QueuedCommand> commands,
            Watches watches,
            long bytes,
            Call exec,
            Server server,
            TransactionLimiter limiter) {
        this.commands = commands;
        this.watches = watches;
        this.bytes = bytes;
        this.client = exec.client();
        this.server = server;
        this.limiter = limiter;
        Set<Bytes> distinct = new LinkedHashSet<>(watches.keys());
        commands.forEach(command -> Collections.addAll(distinct, command.keys()));
        this.keys = distinct.toArray(new Bytes[0]);
        CommandSpec.checkSameSlot(keys);
        this.replies = new Reply[commands.size()];
        this.nanos = new long[replies.length];
        long replyBytes = 0;
        for (int i = 0; i < replies.length; i++) {
            replies[i] = commands.get(i).keys().length == 0 ? run(i, exec.store()) : Replies.NONE;
            replyBytes += replies[i].weight();
            if (replyBytes > Reply.MAX_BYTES) {
                throw new CommandException(TOO_LARGE);
            }
        }
    }

    /** Returns the distinct keys that the transaction watches or accesses. */
    public Bytes[] keys() {
        return keys;
    }

    /** Returns the memory, in bytes, that the queued commands occupy. */
    public long bytes() {
        return bytes;
    }

    @Override
    public void handle(Call call) {
        call.reply(result(call.store()), this::counted);
    }

    private CompletableFuture<Reply> result(AsyncKeyValueStore store) {
        if (keys.length == 0) {
            return CompletableFuture.completedFuture(Reply.array(replies));
        }
        Overlay trial = new Overlay(null, watches.keys(), server.clock().millis());
        Reply reply = run(trial, Multi.MAX_BYTES);
        if (reply != null && !trial.needsStoredKeys()) {
            Batch batch = trial.toBatch();
            return batch.actions().isEmpty()
                    ? CompletableFuture.completedFuture(reply)
                    : store.execute(batch).thenApply(applied -> reply);
        }
        // Tell the store that the transaction may read any of its keys. The keys that the commands actually read are
        // not known in advance, because they can depend on the stored data.
        List<Bytes> declared = List.of(keys);
        List<Bytes> valueKeys = trial.keysOfReadValues();
        return limiter.transact(store, declared, transaction -> {
            if (watches.changed(transaction::metadata)) {
                return Replies.NULL_ARRAY;
            }
            Overlay overlay = new Overlay(transaction, declared, server.clock().millis());
            overlay.prefetchValues(valueKeys);
            Reply result = run(overlay, MAX_WRITTEN_BYTES);
            if (result == null) {
                throw new CommandException(TOO_LARGE);
            }
            overlay.flush();
            return result;
        });
    }

    private Reply run(int command, AsyncKeyValueStore store) {
        long startNanos = System.nanoTime();
        Reply reply = commands.get(command).run(client, store);
        nanos[command] = System.nanoTime() - startNanos;
        return reply;
    }

    /**
     * Runs the commands against the overlay. Returns the array of replies, or null if the replies or the writes exceed
     * their size limit.
     */
    private @Nullable Reply run(Overlay overlay, long maxWrittenBytes) {
        AsyncKeyValueStore view = new OverlayStore(overlay);
        Reply[] all = replies.clone();
        long replyBytes = 0;
        for (int i = 0; i < all.length; i++) {
            if (commands.get(i).keys().length > 0) {
                all[i] = run(i, view);
                overlay.checkReads();
            }
            replyBytes += all[i].weight();
            if (replyBytes > Reply.MAX_BYTES || overlay.writtenBytes() > maxWrittenBytes) {
                return null;
            }
        }
        return Reply.array(all);
    }

    private Reply counted(Reply reply) {
        if (reply instanceof Reply.Array array) {
            for (int i = 0; i < replies.length; i++) {
                Reply each = array.items().get(i);
                CommandStatistics statistics = commands.get(i).spec().statistics();
                statistics.ended(each instanceof Reply.Failure);
                statistics.took(nanos[i]);
                if (each instanceof Reply.Failure failure) {
                    server.statistics().error(failure);
                }
            }
        }
        return reply;
    }
}
