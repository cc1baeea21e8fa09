package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Reply;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;

/** Runs the commands that read keys and then write them, and for which the store has no single operation. */
record AtomicCommands(InstantSource clock, TransactionLimiter limiter) {

    /**
     * Runs a command as a transaction of its own, or as part of the {@code EXEC} that it belongs to, and completes the
     * call with the command's reply.
     *
     * @param reads the keys that the command reads
     * @param command may run several times and on any thread, so it must not use {@code call}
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
