package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.leader.Watches;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import java.util.List;

/** Implements {@code MULTI}, {@code EXEC}, {@code DISCARD}, {@code WATCH} and {@code UNWATCH}. */
public final class TransactionCommands {

    private static final String FLAGS = "noscript loading stale fast allow_busy";

    private final Server server;

    public TransactionCommands(Server server) {
        this.server = server;
    }

    public void define(CommandTable table) {
        transaction(table, "multi", 1, FLAGS)
                .since("1.2.0")
                .doc("Begins a transaction: the commands that follow wait for EXEC.", "")
                .does(call -> {
                    call.client().multi().begin();
                    call.reply(Replies.OK);
                });
        transaction(table, "exec", 1, "noscript loading stale skip_slowlog")
                .since("1.2.0")
                .complexity("Depends on commands in the transaction")
                .doc("Atomically runs the commands queued since MULTI.", "")
                .onArrival(call -> call.client().multi().exec(call, server.statistics()));
        transaction(table, "discard", 1, FLAGS)
                .complexity("O(N), when N is the number of queued commands")
                .doc("Discards the commands queued since MULTI.", "")
                .does(call -> {
                    if (call.client().multi().size() < 0) {
                        throw new CommandException("ERR DISCARD without MULTI");
                    }
                    call.client().multi().discard();
                    call.reply(Replies.OK);
                });
        CommandSpec watch = transaction(table, "watch", -2, FLAGS)
                .key(1, -1, 1, "RO")
                .since("2.2.0")
                .complexity("O(1) for every key.")
                .doc("Makes the next EXEC abort if any of these keys changes first.", "key [key ...]");
        watch.onArrival(call -> {
            List<Bytes> keys = List.of(watch.keysOf(call));
            Watches watches = call.client().multi().watch(keys);
            return then -> then.reply(watches.read(then.store(), keys), done -> Replies.OK);
        });
        transaction(table, "unwatch", 1, FLAGS)
                .since("2.2.0")
                .doc("Stops watching all keys.", "")
                .does(call -> {
                    call.client().multi().unwatch();
                    call.reply(Replies.OK);
                });
    }

    private static CommandSpec transaction(CommandTable table, String name, int arity, String flags) {
        return table.add(name, arity)
                .flags(flags)
                .categories("transaction")
                .group("transactions")
                .since("2.0.0");
    }
}
