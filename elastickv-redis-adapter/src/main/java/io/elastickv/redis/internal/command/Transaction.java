package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes an {@code EXEC} with optimistic concurrency control. The transaction reads the data that its commands need
 * and runs the commands in order against an {@link Overlay}, which holds that data and collects the writes in memory.
 * It then commits the writes in one batch, provided that none of the keys it read has changed. After a conflict, the
 * transaction starts again. The transaction therefore takes effect atomically, and its replies reflect the state at the
 * moment when it takes effect.
 */
public final class Transaction implements Handler {

    /**
     * The maximum total size of the values that a transaction's commands may write in one attempt. Running the commands
     * consists mostly of copying those values, and copying this many bytes takes at most about a second.
     */
    private static final long MAX_WRITTEN_BYTES = 1L << 30;

    private static final String TOO_LARGE = "ERR transaction too large: replies of more than " + Reply.MAX_BYTES
            + " bytes, or parts of values changed too often: not applied";

    private final List<QueuedCommand> commands;
    private final Watches watches;
    private final long bytes;
    private final ClientState client;
    private final Server server;
    private final Retry retry;
    private final Bytes[] keys;
    /**
     * The replies of the commands that have no keys and therefore run only once. The commands with keys may run several
     * times, and each execution adds their replies to a copy of this array.
     */
    private final Reply[] replies;

    /** The duration of each command in its latest execution, in nanoseconds. */
    private final long[] nanos;

    private final boolean writes;
    /**
     * The data that the commands needed from the store in earlier executions of this transaction. Executions never
     * overlap, so no lock is required.
     */
    private final Snapshot.NeededReads neededReads = new Snapshot.NeededReads();

    /**
     * Creates the transaction and runs those of its commands that have no keys. Such commands affect only the
     * connection and the Redis server, not the stored data. They therefore run only once, on the event loop, even if
     * the transaction is retried.
     */
    Transaction(List<QueuedCommand> commands, Watches watches, long bytes, Call exec, Server server, Retry retry) {
        this.commands = commands;
        this.watches = watches;
        this.bytes = bytes;
        this.client = exec.client();
        this.server = server;
        this.retry = retry;
        Set<Bytes> distinct = new LinkedHashSet<>(watches.keys());
        commands.forEach(command -> Collections.addAll(distinct, command.keys()));
        this.keys = distinct.toArray(new Bytes[0]);
        CommandSpec.checkSameSlot(keys);
        this.writes = commands.stream().anyMatch(command -> command.spec().writes());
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
        // First run the commands without reading anything from the store. Commands such as SET, SETEX and MSET need no
        // existing data, so a transaction that contains only such commands commits directly and never conflicts.
        Snapshot nothing = new Snapshot();
        Overlay blind = new Overlay(nothing, server.clock().millis(), Multi.MAX_BYTES);
        Reply reply = run(blind);
        watches.keys().forEach(neededReads::info);
        neededReads.add(blind.neededReads());
        if (reply == null && neededReads.isEmpty()) {
            // The transaction is too large to run on the event loop. To move it to another thread, request a read whose
            // result is not needed: the commands will run again on the thread that completes the read.
            neededReads.info(keys[0]);
        }
        if (reply != null && neededReads.isEmpty()) {
            return apply(store, nothing, blind, reply).thenApply(Optional::orElseThrow);
        }
        return writes
                ? retry.untilDone(store, Collections.min(List.of(keys)), () -> attempt(store))
                : retry.untilDone(() -> attempt(store));
    }

    /**
     * Makes one attempt to read the data, run the commands and commit their writes. The result is empty if a key
     * changed between the read and the commit.
     */
    private CompletableFuture<Optional<Reply>> attempt(AsyncKeyValueStore store) {
        return read(store, new Snapshot(), neededReads);
    }

    private CompletableFuture<Optional<Reply>> read(
            AsyncKeyValueStore store, Snapshot snapshot, Snapshot.NeededReads more) {
        // A read-only transaction has no commit that would check whether its keys have changed. It must therefore read
        // all values as of one point in time.
        return snapshot.read(store, more, !writes && more.needsValues()).thenCompose(done -> {
            if (!done) {
                return CompletableFuture.completedFuture(Optional.<Reply>empty());
            }
            if (watches.changed(snapshot)) {
                return CompletableFuture.completedFuture(Optional.of(Replies.NULL_ARRAY));
            }
            Overlay overlay = new Overlay(snapshot, server.clock().millis(), MAX_WRITTEN_BYTES);
            watches.keys().forEach(overlay::require);
            Reply reply = run(overlay);
            if (!overlay.neededReads().isEmpty()) {
                neededReads.add(overlay.neededReads());
                return read(store, snapshot, overlay.neededReads());
            }
            if (reply == null) {
                throw new CommandException(TOO_LARGE);
            }
            return apply(store, snapshot, overlay, reply);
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
    private @Nullable Reply run(Overlay overlay) {
        AsyncKeyValueStore view = new OverlayStore(overlay);
        Reply[] all = replies.clone();
        long replyBytes = 0;
        for (int i = 0; i < all.length; i++) {
            if (commands.get(i).keys().length > 0) {
                all[i] = run(i, view);
            }
            replyBytes += all[i].weight();
            if (replyBytes > Reply.MAX_BYTES || overlay.exhausted()) {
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

    /**
     * Commits the writes that the overlay has collected. If there are no writes and all reads saw the store at one
     * point in time, no commit is needed: the transaction counts as having taken effect at that point.
     */
    private static CompletableFuture<Optional<Reply>> apply(
            AsyncKeyValueStore store, Snapshot snapshot, Overlay overlay, Reply reply) {
        Batch batch = overlay.batch();
        return batch.actions().isEmpty()
                        && (snapshot.isConsistent() || batch.requirements().isEmpty())
                ? CompletableFuture.completedFuture(Optional.of(reply))
                : store.execute(batch).thenApply(result -> result.applied() ? Optional.of(reply) : Optional.empty());
    }
}
