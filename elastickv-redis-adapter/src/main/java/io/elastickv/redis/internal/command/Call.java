package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.pipeline.CommandUnits;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.resp.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A Redis request in flight. A call holds the arguments that the client sent and accepts the reply. Handlers run on the
 * connection's event loop and must not block. A handler completes the call exactly once, from any thread, with
 * {@code reply} or {@code fail}.
 */
public abstract class Call extends Arguments {

    /** Creates a call whose first argument is the command name. The call takes ownership of the arrays. */
    protected Call(byte[][] arguments) {
        super(arguments);
    }

    /** Returns the client that sent the request. */
    public abstract ClientState client();

    /**
     * Returns the client's user at the time when the request arrived, or null if the client had not authenticated. A
     * later {@code AUTH} or {@code RESET} can change the client's user before this call runs.
     */
    public abstract @Nullable User user();

    /** Returns whether the client had selected RESP3 when the request arrived. */
    public abstract boolean resp3();

    /** Returns the object that runs data commands at the leader. */
    public abstract CommandRunner runner();

    /** Returns the store, configured with the adapter's operation timeout. */
    public final AsyncKeyValueStore store() {
        return runner().store();
    }

    /** Returns the object that checks the cluster's version. */
    public final UpgradeErrors versions() {
        return runner().versions();
    }

    /** Runs the {@link DataCommand} of this call at the leader, and completes the call with the command's reply. */
    public final void runAtLeader() {
        reply(attempt(arguments(), null));
    }

    /**
     * Runs a {@link DataCommand} at the leader for this call's client, and returns the command's reply instead of
     * sending it. The caller must still complete this call, and may first run further commands. If the store fails, the
     * future fails with the store's exception. May be called from any thread until this call has a reply.
     *
     * @param command the command name and the arguments, which may differ from those of this call
     * @param wokenBy the value for {@link Invocation#wokenBy()}
     */
    public final CompletableFuture<Reply> attempt(byte[][] command, @Nullable Bytes wokenBy) {
        return runner().run(this, command, wokenBy);
    }

    /**
     * Sets an action that runs on the connection's event loop directly after the reply has been written. Must be called
     * before the call is completed. Commands that are allowed in a transaction must not use this method.
     */
    public void whenWritten(Runnable action) {
        throw new UnsupportedOperationException("the reply to a command in a transaction is not written separately");
    }

    /**
     * Asks this call's connection to run the call again on its own, after {@link CommandUnits} could not run it
     * together with other calls. The combined run must not have applied this call. This method may be called from any
     * thread, and takes the place of completing the call.
     */
    public void runSeparately() {
        throw new UnsupportedOperationException("only the commands of a pipeline are combined");
    }

    /** Completes the call with the given reply. */
    public abstract void reply(Reply reply);

    /** Completes the call with the error reply that corresponds to {@code failure}. */
    public final void fail(Throwable failure) {
        reply(ErrorReplies.replyTo(failure));
    }

    /** Fails this call if the given work fails. If the work succeeds, the work itself must send the reply. */
    public final void forwardFailure(CompletableFuture<?> work) {
        Futures.whenDone(work, (done, failure) -> {
            if (failure != null) {
                fail(failure);
            }
        });
    }

    /** Completes the call when {@code future} completes, converting the future's value with {@code toReply}. */
    public final <T> void reply(CompletableFuture<T> future, Function<? super T, Reply> toReply) {
        Futures.whenDone(future, (value, failure) -> {
            if (failure != null) {
                fail(failure);
                return;
            }
            Reply reply;
            try {
                reply = toReply.apply(value);
            } catch (Throwable unexpected) {
                fail(unexpected);
                return;
            }
            reply(reply);
        });
    }

    /** Completes the call with the result of {@code future}. */
    public final void reply(CompletableFuture<Reply> future) {
        reply(future, Function.identity());
    }
}
