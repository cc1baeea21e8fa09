package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Reply;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;

/**
 * Runs Redis commands that must read keys and then write them atomically. This class is used when the store has no
 * single operation that does the command's work.
 */
record AtomicCommands(InstantSource clock, TransactionLimiter limiter) {

    /**
     * Runs a command atomically and completes the call with the command's reply. A command between {@code MULTI} and
     * {@code EXEC} runs as part of that transaction. Any other command runs in a transaction of its own.
     *
     * @param reads the keys that the command reads
     * @param command the function that executes the command. The function must not use {@code call}, because the
     *     function may run several times and on any thread.
     */
    void run(Call call, List<Bytes> reads, Function<Overlay, Reply> command) {
        if (call.store() instanceof OverlayStore inExec) {
            call.reply(command.apply(inExec.overlay()));
            return;
        }
        call.reply(limiter.transact(call.store(), reads, transaction -> {
            Overlay overlay = new Overlay(transaction, reads, clock.millis());
            Reply reply;
            try {
                reply = command.apply(overlay);
            } finally {
                overlay.checkReads();
            }
            overlay.flush();
            return reply;
        }));
    }
}
