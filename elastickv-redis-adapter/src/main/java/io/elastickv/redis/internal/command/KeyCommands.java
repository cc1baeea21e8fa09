package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Implements the generic key commands, such as {@code DEL}, {@code EXISTS} and {@code RENAME}. */
final class KeyCommands {

    private static final int FAN_OUT = 64;

    /**
     * The default number of databases in Redis. As in Redis's cluster mode, only database 0 can be used. This constant
     * only selects the error reply: the indexes 1 to 15 get a different error than an index that is out of range.
     */
    private static final int DATABASES = 16;

    private final AtomicCommands atomic;

    KeyCommands(AtomicCommands atomic) {
        this.atomic = atomic;
    }

    void define(CommandTable table) {
        several(table, "del", "write", "keyspace write", "RM delete")
                .doc("Deletes keys and returns the number of deleted keys.", "key [key ...]")
                .does(this::delete);
        several(table, "unlink", "write fast", "keyspace write", "RM delete")
                .since("4.0.0")
                .doc("Deletes keys; the same as DEL.", "key [key ...]")
                .does(this::delete);
        several(table, "exists", "readonly fast", "keyspace read", "RO")
                .doc("Returns how many of the keys exist.", "key [key ...]")
                .does(this::countExisting);
        several(table, "touch", "readonly fast", "keyspace read", "RO")
                .since("3.2.1")
                .doc("Returns how many of the keys exist.", "key [key ...]")
                .does(this::countExisting);
        table.add("type", 2)
                .flags("readonly fast")
                .categories("keyspace read")
                .key(1, 0, 1, "RO")
                .doc("Returns string if the key exists, and otherwise none.", "key")
                .does(call -> call.reply(
                        call.store().metadata(call.bytes(1)),
                        found -> Reply.simple(found.isPresent() ? "string" : "none")));
        table.add("rename", 3)
                .flags("write")
                .categories("keyspace write")
                .key(1, 0, 1, "RW access delete")
                .key(2, 0, 1, "OW update")
                .sharingASlot()
                .doc("Renames a key within its slot.", "key newkey")
                .does(call -> rename(call, true));
        table.add("renamenx", 3)
                .flags("write fast")
                .categories("keyspace write")
                .key(1, 0, 1, "RW access delete")
                .key(2, 0, 1, "OW insert")
                .sharingASlot()
                .doc("Renames a key within its slot, unless the new key exists.", "key newkey")
                .does(call -> rename(call, false));
        table.add("copy", -3)
                .flags("write denyoom")
                .categories("keyspace write")
                .key(1, 0, 1, "RO access")
                .key(2, 0, 1, "OW update")
                .sharingASlot()
                .since("6.2.0")
                .doc(
                        "Copies a key's value and expiry to another key in the same slot.",
                        "source destination [DB destination-db] [REPLACE]")
                .does(this::copy);
    }

    private static CommandSpec several(
            CommandTable table, String name, String flags, String categories, String keyFlags) {
        return table.add(name, -2)
                .flags(flags)
                .categories(categories)
                .key(1, -1, 1, keyFlags)
                .tips("request_policy:multi_shard response_policy:agg_sum")
                .complexity("O(N) where N is the number of keys.");
    }

    private void delete(Call call) {
        if (call.size() == 2) {
            call.reply(call.store().delete(call.bytes(1)), existed -> Reply.integer(existed));
            return;
        }
        Set<Bytes> keys = new LinkedHashSet<>();
        for (int i = 1; i < call.size(); i++) {
            keys.add(call.bytes(i));
        }
        call.reply(call.store().deleteAll(keys), Reply::integer);
    }

    /** Replies with the number of given keys that exist. A key that is given twice is counted twice. */
    private void countExisting(Call call) {
        call.reply(countExisting(call, 1, 0), Reply::integer);
    }

    private CompletableFuture<Long> countExisting(Call call, int from, long before) {
        if (from >= call.size()) {
            return CompletableFuture.completedFuture(before);
        }
        int to = Math.min(call.size(), from + FAN_OUT);
        CompletableFuture<Long> count = CompletableFuture.completedFuture(before);
        for (int i = from; i < to; i++) {
            count = count.thenCombine(
                    call.store().metadata(call.bytes(i)), (sum, found) -> found.isPresent() ? sum + 1 : sum);
        }
        return count.thenCompose(sum -> countExisting(call, to, sum));
    }

    private void rename(Call call, boolean overwrite) {
        Bytes from = call.bytes(1);
        Bytes to = call.bytes(2);
        if (from.equals(to)) {
            call.reply(call.store().metadata(from), found -> {
                if (found.isEmpty()) {
                    throw noSuchKey();
                }
                return overwrite ? Replies.OK : Replies.ZERO;
            });
            return;
        }
        atomic.run(call, overwrite ? List.of(from) : List.of(from, to), overlay -> {
            if (overlay.get(from).isEmpty()) {
                throw noSuchKey();
            }
            if (!overwrite && overlay.exists(to)) {
                return Replies.ZERO;
            }
            overlay.copy(from, to);
            overlay.delete(from);
            return overwrite ? Replies.OK : Replies.ONE;
        });
    }

    private void copy(Call call) {
        boolean replace = false;
        for (int i = 3; i < call.size(); i++) {
            if (call.is(i, "replace")) {
                replace = true;
            } else if (call.is(i, "db") && i + 1 < call.size()) {
                checkDatabase(call.int32(++i));
            } else {
                throw CommandException.syntax();
            }
        }
        Bytes from = call.bytes(1);
        Bytes to = call.bytes(2);
        if (from.equals(to)) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        boolean overwrite = replace;
        atomic.run(call, overwrite ? List.of(from) : List.of(from, to), overlay -> {
            if (overlay.get(from).isEmpty() || (!overwrite && overlay.exists(to))) {
                return Replies.ZERO;
            }
            overlay.copy(from, to);
            return Replies.ONE;
        });
    }

    private static void checkDatabase(long database) {
        if (database < 0 || database >= DATABASES) {
            throw new CommandException("ERR DB index is out of range");
        }
        if (database != 0) {
            throw new CommandException("ERR Copying to another database is not allowed in cluster mode");
        }
    }

    private static CommandException noSuchKey() {
        return new CommandException("ERR no such key");
    }
}
