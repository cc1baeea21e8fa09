package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.leader.Watches;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import java.util.List;

/** Implements {@code MULTI}, {@code EXEC}, {@code DISCARD}, {@code WATCH} and {@code UNWATCH}. */
public final class TransactionCommands {

    private static final String FLAGS = "noscript loading stale fast allow_busy";

    private TransactionCommands() {}

    public static void define(CommandTable table) {
        Family family = new Family(table, "transactions", "transaction", "O(1)");
        family.add("multi", 1, "1.2.0", FLAGS)
                .doc("Begins a transaction: the commands that follow wait for EXEC.", "")
                .does(call -> {
                    call.client().multi().begin();
                    call.reply(Replies.OK);
                });
        family.add("exec", 1, "1.2.0", "noscript loading stale skip_slowlog")
                .complexity("Depends on commands in the transaction")
                .doc("Atomically runs the commands queued since MULTI.", "")
                .onArrival(call -> call.client().multi().exec(call));
        family.add("discard", 1, "2.0.0", FLAGS)
                .complexity("O(N), when N is the number of queued commands")
                .doc("Discards the commands queued since MULTI.", "")
                .does(call -> {
                    if (call.client().multi().size() < 0) {
                        throw new CommandException("ERR DISCARD without MULTI");
                    }
                    call.client().multi().discard();
                    call.reply(Replies.OK);
                });
        CommandSpec watch = family.add("watch", -2, "2.2.0", FLAGS)
                .key(1, -1, 1, "RO")
                .complexity("O(1) for every key.")
                .doc("Makes the next EXEC abort if any of these keys changes first.", "key [key ...]");
        watch.onArrival(call -> {
            List<Bytes> keys = List.of(watch.keysOf(call));
            Watches watches = call.client().multi().watch(keys);
            return then -> then.reply(watches.read(then.store(), keys), done -> Replies.OK);
        });
        family.add("unwatch", 1, "2.2.0", FLAGS)
                .doc("Stops watching all keys.", "")
                .does(call -> {
                    call.client().multi().unwatch();
                    call.reply(Replies.OK);
                });
    }
}
