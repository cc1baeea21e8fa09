package io.elastickv.redis.internal.command.key;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements the generic key commands, such as {@code DEL}, {@code EXISTS} and {@code RENAME}. */
public final class KeyCommands {

    private static final int FAN_OUT = 64;
    private static final long MAX_ATOMIC_KEY_BYTES = 1 << 20;

    public void define(CommandTable table) {
        Family keys = Family.keys(table);
        several(keys, "del", "write", "RM delete")
                .doc("Deletes keys and returns the number of deleted keys.", "key [key ...]")
                .runs(KeyCommands::delete)
                .shortcut(this::deleteDirectly);
        several(keys, "unlink", "write fast", "RM delete")
                .since("4.0.0")
                .doc("Deletes keys; the same as DEL.", "key [key ...]")
                .runs(KeyCommands::delete)
                .shortcut(this::deleteDirectly);
        several(keys, "exists", "readonly fast", "RO")
                .doc("Returns how many of the keys exist.", "key [key ...]")
                .runs(KeyCommands::count)
                .shortcut(this::countExisting);
        several(keys, "touch", "readonly fast", "RO")
                .since("3.2.1")
                .doc("Returns how many of the keys exist.", "key [key ...]")
                .runs(KeyCommands::count)
                .shortcut(this::countExisting);
        keys.add("type", 2, "1.0.0", "readonly fast", "RO")
                .doc("Returns the type of a key's value.", "key")
                .runs(in -> Reply.simple(typeName(in.keyspace().type(in.key(1)))));
        keys.add("rename", 3, "1.0.0", "write", "RW access delete")
                .key(2, 0, 1, "OW update")
                .doc("Renames a key.", "key newkey")
                .runs(in -> rename(in, true));
        keys.add("renamenx", 3, "1.0.0", "write fast", "RW access delete")
                .key(2, 0, 1, "OW insert")
                .doc("Renames a key, unless the new key exists.", "key newkey")
                .runs(in -> rename(in, false));
        keys.add("copy", -3, "6.2.0", "write denyoom", "RO access")
                .key(2, 0, 1, "OW update")
                .doc(
                        "Copies a key's value and expiry to another key.",
                        "source destination [DB destination-db] [REPLACE]")
                .alsoUses(KeyCommands::copyTargets)
                .runs(KeyCommands::copy);
        keys.add("move", 3, "1.0.0", "write fast", "RW access update")
                .doc("Moves a key to another database, unless the key exists there.", "key db")
                .alsoUses(arguments -> keyInDatabase(arguments, 1, 2))
                .runs(KeyCommands::move);
    }

    private static CommandSpec several(Family keys, String name, String flags, String keyFlags) {
        return keys.add(name, -2, "1.0.0", flags)
                .key(1, -1, 1, keyFlags)
                .tips("request_policy:multi_shard response_policy:agg_sum")
                .complexity("O(N) where N is the number of keys.");
    }

    /** Returns the name under which Redis knows a type, or "none" for null. */
    static String typeName(@Nullable ValueType type) {
        if (type == null) {
            return "none";
        }
        return type == ValueType.SORTED_SET ? "zset" : type.name().toLowerCase(Locale.ROOT);
    }

    /** Deletes a key, and returns whether the key existed. */
    public static boolean delete(Invocation in, Bytes key) {
        boolean existed = in.keyspace().delete(key);
        if (existed) {
            in.event('g', "del", key);
        }
        return existed;
    }

    private static Reply delete(Invocation in) {
        long count = 0;
        for (int i = 1; i < in.size(); i++) {
            count += delete(in, in.key(i)) ? 1 : 0;
        }
        return Reply.integer(count);
    }

    private static Reply count(Invocation in) {
        long count = 0;
        for (int i = 1; i < in.size(); i++) {
            count += in.keyspace().exists(in.key(i)) ? 1 : 0;
        }
        return Reply.integer(count);
    }

    private void deleteDirectly(Call call) {
        if (call.size() == 2) {
            call.reply(call.store().delete(call.key(1)), existed -> Reply.integer(existed));
            return;
        }
        call.versions().handleWhenVersionLearned(call, KeyCommands::deleteSeveral);
    }

    private static void deleteSeveral(Call call) {
        Set<Bytes> keys = new LinkedHashSet<>(call.keys(1, call.size()));
        int slot = KeySlot.of(call.raw(1));
        if (fitsTransaction(call) && keys.stream().anyMatch(key -> KeySlot.of(key) != slot)) {
            call.runAtLeader(); // A plain deletion is atomic only within one slot.
        } else {
            call.reply(call.store().deleteAll(keys), Reply::integer);
        }
    }

    /**
     * Returns whether a command whose arguments are all keys can run as one transaction. A larger command treats each
     * key independently instead of failing.
     */
    private static boolean fitsTransaction(Call call) {
        if (call.size() - 1 > Transaction.MAX_KEYS || !call.runner().supportsCollections()) {
            return false;
        }
        long bytes = 0;
        for (int i = 1; i < call.size(); i++) {
            bytes += call.raw(i).length;
        }
        return bytes <= MAX_ATOMIC_KEY_BYTES;
    }

    /** Replies with the number of given keys that exist. A key that is given twice is counted twice. */
    private void countExisting(Call call) {
        if (call.size() == 2) {
            call.reply(countExisting(call, 1, 0), Reply::integer);
        } else {
            call.versions().handleWhenVersionLearned(call, this::countSeveral);
        }
    }

    private void countSeveral(Call call) {
        if (fitsTransaction(call)) {
            call.runAtLeader(); // Separate reads would see the keys at different moments.
        } else {
            call.reply(countExisting(call, 1, 0), Reply::integer);
        }
    }

    private CompletableFuture<Long> countExisting(Call call, int from, long before) {
        if (from >= call.size()) {
            return CompletableFuture.completedFuture(before);
        }
        int to = Math.min(call.size(), from + FAN_OUT);
        CompletableFuture<Long> count = CompletableFuture.completedFuture(before);
        for (int i = from; i < to; i++) {
            count = count.thenCombine(
                    call.store().metadata(call.key(i)), (sum, found) -> found.isPresent() ? sum + 1 : sum);
        }
        return count.thenCompose(sum -> countExisting(call, to, sum));
    }

    private static Reply rename(Invocation in, boolean overwrite) {
        Bytes from = in.key(1);
        Bytes to = in.key(2);
        if (!in.keyspace().exists(from)) {
            throw new CommandException("ERR no such key");
        }
        if (!overwrite && in.keyspace().exists(to)) {
            return Replies.ZERO;
        }
        if (!from.equals(to)) {
            in.keyspace().rename(from, to);
            in.event('g', "rename_from", from);
            in.event('g', "rename_to", to);
        }
        return overwrite ? Replies.OK : Replies.ONE;
    }

    private static Reply copy(Invocation in) {
        boolean replace = false;
        int database = in.database();
        for (int i = 3; i < in.size(); i++) {
            if (in.is(i, "replace")) {
                replace = true;
            } else if (in.is(i, "db") && i + 1 < in.size()) {
                database = Databases.index(in, ++i);
            } else {
                throw CommandException.syntax();
            }
        }
        Bytes from = in.key(1);
        Bytes to = in.storeKey(database, in.raw(2));
        if (!mayTransfer(in, from, to, replace)) {
            return Replies.ZERO;
        }
        in.keyspace().copy(from, to);
        in.event('g', "copy_to", to);
        return Replies.ONE;
    }

    private static Reply move(Invocation in) {
        Bytes from = in.key(1);
        Bytes to = in.storeKey(Databases.index(in, 2), in.raw(1));
        if (!mayTransfer(in, from, to, false)) {
            return Replies.ZERO;
        }
        in.keyspace().rename(from, to);
        in.event('g', "move_from", from);
        in.event('g', "move_to", to);
        return Replies.ONE;
    }

    private static boolean mayTransfer(Invocation in, Bytes from, Bytes to, boolean replace) {
        if (from.equals(to)) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        return in.keyspace().exists(from) && (replace || !in.keyspace().exists(to));
    }

    private static List<Bytes> copyTargets(Arguments arguments) {
        for (int i = arguments.size() - 2; i >= 3; i--) {
            if (arguments.is(i, "db")) {
                return keyInDatabase(arguments, 2, i + 1);
            }
        }
        return List.of();
    }

    /** Returns the store key for a name and a database in the arguments, or nothing if the database is invalid. */
    private static List<Bytes> keyInDatabase(Arguments arguments, int nameIndex, int databaseIndex) {
        long[] index = new long[1];
        return Ascii.parseLong(arguments.raw(databaseIndex), index) && index[0] >= 0 && index[0] < Databases.COUNT
                ? List.of(Databases.storeKey((int) index[0], arguments.raw(nameIndex)))
                : List.of();
    }
}
