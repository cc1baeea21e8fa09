package io.elastickv.redis.internal.command.key;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Limits;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Implements the commands that operate on all keys, such as {@code SCAN}, {@code DBSIZE} and {@code FLUSHALL}. */
public final class ScanCommands {

    /** The maximum number of keys that the store returns in one page. */
    private static final int PAGE = 10_000;

    /** The number of keys that a flush deletes at a time. Even keys of the maximum length then fit one request. */
    private static final int KEYS_PER_DELETE = 200;

    private static final int DEFAULT_COUNT = 10;

    private static final Pattern CURSOR = Pattern.compile("[+-]?[0-9]{1,40}");

    /** The options {@code MATCH}, {@code COUNT} and {@code TYPE} of {@code SCAN}. */
    record Options(
            @Nullable Glob pattern, long count, @Nullable String type) {
        static Options of(Arguments arguments) {
            Glob pattern = null;
            long count = DEFAULT_COUNT;
            String type = null;
            for (int i = 2; i < arguments.size(); i += 2) {
                boolean more = i + 1 < arguments.size();
                if (more && arguments.is(i, "count")) {
                    count = arguments.integer(i + 1);
                    if (count < 1) {
                        throw CommandException.syntax();
                    }
                } else if (more && arguments.is(i, "match")) {
                    pattern = ScanCommands.pattern(arguments.raw(i + 1), false);
                } else if (more && arguments.is(i, "type")) {
                    type = Ascii.lower(arguments.raw(i + 1));
                } else {
                    throw CommandException.syntax();
                }
            }
            return new Options(pattern, count, type);
        }
    }

    public void define(CommandTable table, ScriptScans scripts) {
        Family keys = Family.keys(table);
        keys.add("scan", -2, "2.8.0", "readonly")
                .tips("nondeterministic_output request_policy:special")
                .complexity("O(1) for every call. O(N) for a complete iteration, N being the number of keys.")
                .doc("Returns a page of keys and the next cursor.", "cursor [MATCH pattern] [COUNT count] [TYPE type]")
                .alone()
                .inScripts(scripts::scan)
                .does(this::scan);
        keys.add("keys", 2, "1.0.0", "readonly")
                .categories("keyspace read dangerous")
                .tips("request_policy:all_shards nondeterministic_output_order")
                .complexity("O(N) with N being the number of keys in the database.")
                .doc("Returns the keys that a pattern matches.", "pattern")
                .alone()
                .inScripts(scripts::keys)
                .does(call -> call.reply(KeyListing.keys(call, pattern(call.raw(1), false))));
        keys.add("randomkey", 1, "1.0.0", "readonly")
                .tips("request_policy:all_shards nondeterministic_output")
                .doc("Returns a random key.", "")
                .alone()
                .does(call -> call.reply(
                        call.database() == 0
                                ? call.store().randomKey()
                                : internals(call).randomKey(space(call)),
                        found -> found.isPresent() ? Reply.bulk(Databases.nameOf(found.get())) : Replies.NULL));
        keys.add("dbsize", 1, "1.0.0", "readonly fast")
                .tips("request_policy:all_shards response_policy:agg_sum")
                .group("server")
                .doc("Counts the keys of the database.", "")
                .alone()
                .inScripts(scripts::size)
                .does(call -> call.reply(ListedKeys.of(call.client().server()).size(call.database()), Reply::integer));
        flush(keys, "flushall", "Deletes the keys of all databases.", true);
        flush(keys, "flushdb", "Deletes the keys of the selected database.", false);
    }

    private void flush(Family keys, String name, String summary, boolean all) {
        keys.add(name, -1, "1.0.0", "write")
                .categories("keyspace write dangerous")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .group("server")
                .complexity("O(N) where N is the total number of keys.")
                .doc(summary, "[ASYNC|SYNC]")
                .alone()
                .does(call -> flush(call, all));
    }

    private void flush(Call call, boolean all) {
        if (call.size() > 2 || (call.size() == 2 && !call.is(1, "async") && !call.is(1, "sync"))) {
            throw CommandException.syntax();
        }
        // From cluster version 3 on, a flush must spare work queues and scripts, so the version must be known first.
        call.reply(
                call.versions()
                        .whenActiveVersionKnown()
                        .thenCompose(beforeUpgrade -> beforeUpgrade
                                ? call.store().clear().thenApply(done -> true)
                                : clear(call, all).thenApply(done -> true)),
                done -> Replies.OK);
    }

    /** Clears databases one by one. The store's {@code clear()} would also remove the scripts and the settings. */
    private static CompletableFuture<?> clear(Call call, boolean all) {
        if (!call.runner().supportsCollections() && (all || call.database() == 0)) {
            // Version 3 may be activated at any moment, or may be active behind an application's wrapper of the node.
            return deleteScanned(call, ScanCursor.START);
        }
        NodeInternals internals = internals(call);
        if (!all) {
            return internals.clear(space(call));
        }
        return ListedKeys.all(call.client().server()).sizes(1).thenCompose(sizes -> {
            List<CompletableFuture<?>> cleared = new ArrayList<>();
            for (int index = 0; index < sizes.size(); index++) {
                if (sizes.get(index) > 0) {
                    cleared.add(internals.clear(Databases.space(index)));
                }
            }
            return CompletableFuture.allOf(cleared.toArray(CompletableFuture<?>[]::new));
        });
    }

    /** Deletes the keys of database 0 page by page. A scan never returns the keys of other databases or of queues. */
    private static CompletableFuture<Boolean> deleteScanned(Call call, ScanCursor cursor) {
        return call.store().scan(cursor, KEYS_PER_DELETE).thenCompose(page -> {
            CompletableFuture<Long> deleted = page.keys().isEmpty()
                    ? CompletableFuture.completedFuture(0L)
                    : call.store().deleteAll(page.keys());
            return deleted.thenCompose(count ->
                    page.next().isStart() ? CompletableFuture.completedFuture(true) : deleteScanned(call, page.next()));
        });
    }

    private static NodeInternals internals(Call call) {
        return call.runner().internals();
    }

    private static byte space(Call call) {
        return Databases.space(call.database());
    }

    static CompletableFuture<Long> size(CommandRunner runner, int database) {
        return database == 0 ? runner.store().size() : runner.internals().size(Databases.space(database));
    }

    /** Reads one page of at most {@code count} keys of a database. */
    static CompletableFuture<ScanPage> page(CommandRunner runner, int database, ScanCursor cursor, long count) {
        int limit = (int) Math.min(count, PAGE);
        return database == 0
                ? runner.store().scan(cursor, limit)
                : runner.internals().scan(Databases.space(database), cursor, limit);
    }

    private void scan(Call call) {
        Optional<ScanCursor> cursor = cursor(call.raw(1));
        Options options = Options.of(call);
        if (cursor.isEmpty()) {
            call.reply(Reply.array(Reply.bulk("0"), Replies.EMPTY_ARRAY));
            return;
        }
        // Keys can have other types than string only from cluster version 3 on.
        CompletableFuture<?> versionKnown = options.type() == null
                ? CompletableFuture.completedFuture(null)
                : call.versions().whenActiveVersionKnown();
        call.reply(versionKnown.thenCompose(known -> KeyListing.scan(call, cursor.get(), options)));
    }

    /** Parses a pattern. A parsed pattern needs many times the memory of its text, so the length is limited. */
    public static Glob pattern(byte[] text, boolean ignoreCase) {
        if (text.length > Limits.MAX_KEY_BYTES) {
            throw new CommandException("ERR pattern too long: use at most " + Limits.MAX_KEY_BYTES + " bytes");
        }
        return Glob.of(text, ignoreCase);
    }

    /**
     * Parses a cursor in the same way as the C function {@code strtoul}: an empty string is zero, and a negative number
     * wraps modulo 2^64. If the number is larger than any cursor of the store, the result is an empty {@code Optional}.
     */
    static Optional<ScanCursor> cursor(byte[] bytes) {
        String text = new String(bytes, ISO_8859_1);
        if (text.isEmpty()) {
            return Optional.of(ScanCursor.START);
        }
        if (!CURSOR.matcher(text).matches()) {
            throw new CommandException("ERR invalid cursor");
        }
        BigInteger value = new BigInteger(text.startsWith("+") ? text.substring(1) : text);
        if (value.abs().bitLength() > Long.SIZE) {
            throw new CommandException("ERR invalid cursor");
        }
        // Every cursor of the store fits in a signed long. A larger cursor is therefore past the end of the scan.
        return value.signum() < 0 || value.bitLength() >= Long.SIZE
                ? Optional.empty()
                : Optional.of(new ScanCursor(value.longValueExact()));
    }
}
