package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.resp.Reply;
import java.util.concurrent.CompletableFuture;

/** A command that is queued between {@code MULTI} and {@code EXEC}. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
record QueuedCommand(CommandSpec spec, byte[][] arguments) {

    /** Returns whether the command is part of the transaction that runs at the leader. */
    boolean isData() {
        return spec.dataCommand() != null;
    }

    /** Returns whether the command waits for the store outside the transaction, as {@code DBSIZE} does. */
    boolean isSeparate() {
        return !isData() && spec.order() != CommandSpec.Order.IMMEDIATE;
    }

    /** Runs the command's handler in the adapter. The future completes with the reply, and never fails. */
    CompletableFuture<Reply> run(Call exec, int database) {
        CompletableFuture<Reply> result = new CompletableFuture<>();
        Call call = new DerivedCall(exec, arguments, database, result::complete);
        try {
            spec.handler(call).handle(call);
        } catch (RuntimeException failure) {
            call.fail(failure);
        }
        return result;
    }
}
