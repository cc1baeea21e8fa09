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
 * An {@code EXEC}. What the commands need to know is read, they run one after the other on an {@link Overlay} of that,
 * and what they have written is applied in one step, if the keys that were looked at have not changed since; if they
 * have, all of it begins again. So the transaction takes effect at one moment, and its replies are those of that
 * moment.
 */
public final class Transaction implements Handler {

    /** Of the values that commands write, one after the other. Most of that is copying: a second's work at most. */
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
    /** Of the commands without keys; the others' are filled in by each run. */
    private final Reply[] replies;

    /** How long each command took in the last run. */
    private final long[] nanos;

    private final boolean writes;
    /** What the commands are known to need, going by the runs so far; these follow one another. */
    private final Snapshot.Wants wants = new Snapshot.Wants();

    /**
     * Runs the commands without keys, which concern the connection and the adapter only: on the event loop, and once.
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

    /** All keys that it has to do with, each once. */
    public Bytes[] keys() {
        return keys;
    }

    /** The memory that its commands hold. */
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
        // Often nothing needs to be known: SET, SETEX and MSET go without reading, and never conflict.
        Snapshot nothing = new Snapshot();
        Overlay blind = new Overlay(nothing, server.clock().millis(), Multi.MAX_BYTES);
        Reply reply = run(blind);
        watches.keys().forEach(wants::info);
        wants.add(blind.wants());
        if (reply == null && wants.isEmpty()) {
            wants.info(keys[0]); // It is too much for an event loop: what follows a reading is not done there.
        }
        if (reply != null && wants.isEmpty()) {
            return apply(store, nothing, blind, reply).thenApply(Optional::orElseThrow);
        }
        return writes
                ? retry.untilDone(store, Collections.min(List.of(keys)), () -> attempt(store))
                : retry.untilDone(() -> attempt(store));
    }

    /** Gives an empty result if a key was changed between the reading and the writing. */
    private CompletableFuture<Optional<Reply>> attempt(AsyncKeyValueStore store) {
        return read(store, new Snapshot(), wants);
    }

    private CompletableFuture<Optional<Reply>> read(AsyncKeyValueStore store, Snapshot snapshot, Snapshot.Wants more) {
        // Without writes nothing finds out later whether what was read belongs together.
        return snapshot.read(store, more, !writes && more.wantsValues()).thenCompose(done -> {
            if (!done) {
                return CompletableFuture.completedFuture(Optional.<Reply>empty());
            }
            if (watches.changed(snapshot)) {
                return CompletableFuture.completedFuture(Optional.of(Replies.NULL_ARRAY));
            }
            Overlay overlay = new Overlay(snapshot, server.clock().millis(), MAX_WRITTEN_BYTES);
            watches.keys().forEach(overlay::require);
            Reply reply = run(overlay);
            if (!overlay.wants().isEmpty()) {
                wants.add(overlay.wants());
                return read(store, snapshot, overlay.wants());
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

    /** Gives null if that was too much. */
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

    /** What wrote nothing took effect when the keys were read, if that was one moment. */
    private static CompletableFuture<Optional<Reply>> apply(
            AsyncKeyValueStore store, Snapshot snapshot, Overlay overlay, Reply reply) {
        Batch batch = overlay.batch();
        return batch.actions().isEmpty()
                        && (snapshot.isOfOneMoment() || batch.requirements().isEmpty())
                ? CompletableFuture.completedFuture(Optional.of(reply))
                : store.execute(batch).thenApply(result -> result.applied() ? Optional.of(reply) : Optional.empty());
    }
}
