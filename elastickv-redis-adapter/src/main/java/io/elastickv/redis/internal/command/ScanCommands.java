package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.internal.NodeInternals;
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
final class ScanCommands {

    /** The maximum number of keys that the store returns in one page. */
    private static final int PAGE = 10_000;

    /** The number of keys that a flush deletes at a time. Even keys of the maximum length then fit one request. */
    private static final int KEYS_PER_DELETE = 200;

    private static final int DEFAULT_COUNT = 10;

    /** The maximum number of keys whose types one {@code SCAN} command asks for at the same time. */
    private static final int FAN_OUT = 64;

    private static final byte[] TYPE = "type".getBytes(ISO_8859_1);

    /**
     * Limits the pages of keys that one {@code SCAN} command reads from the store. A command with the option
     * {@code COUNT n} reads at most {@code MIN_PAGES + n / PAGE} pages.
     */
    private static final int MIN_PAGES = 64;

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
                    pattern = Glob.of(arguments.raw(i + 1), false);
                } else if (more && arguments.is(i, "type")) {
                    type = Ascii.lower(arguments.raw(i + 1));
                } else {
                    throw CommandException.syntax();
                }
            }
            return new Options(pattern, count, type);
        }
    }

    void define(CommandTable table, ScriptScans scripts) {
        table.add("scan", -2)
                .flags("readonly")
                .categories("keyspace read")
                .tips("nondeterministic_output request_policy:special")
                .since("2.8.0")
                .complexity("O(1) for every call. O(N) for a complete iteration, N being the number of keys.")
                .doc("Returns a page of keys and the next cursor.", "cursor [MATCH pattern] [COUNT count] [TYPE type]")
                .alone()
                .inScripts(scripts::scan)
                .does(this::scan);
        table.add("keys", 2)
                .flags("readonly")
                .categories("keyspace read dangerous")
                .tips("request_policy:all_shards nondeterministic_output_order")
                .complexity("O(N) with N being the number of keys in the database.")
                .doc("Returns the keys that a pattern matches.", "pattern")
                .alone()
                .inScripts(scripts::keys)
                .does(this::keys);
        table.add("randomkey", 1)
                .flags("readonly")
                .categories("keyspace read")
                .tips("request_policy:all_shards nondeterministic_output")
                .doc("Returns a random key.", "")
                .alone()
                .does(call -> call.reply(
                        call.database() == 0
                                ? call.store().randomKey()
                                : internals(call).randomKey(space(call)),
                        found -> found.isPresent() ? Reply.bulk(Databases.nameOf(found.get())) : Replies.NULL));
        table.add("dbsize", 1)
                .flags("readonly fast")
                .categories("keyspace read")
                .tips("request_policy:all_shards response_policy:agg_sum")
                .group("server")
                .doc("Counts the keys of the database in the whole cluster.", "")
                .alone()
                .inScripts(scripts::size)
                .does(call -> call.reply(size(call.runner(), call.database()), Reply::integer));
        flush(table, "flushall", "Deletes the keys of all databases.", true);
        flush(table, "flushdb", "Deletes the keys of the selected database.", false);
    }

    private void flush(CommandTable table, String name, String summary, boolean all) {
        table.add(name, -1)
                .flags("write")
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
                call.runner()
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
        return sizes(call.runner(), 1).thenCompose(sizes -> {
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

    /** Counts the keys of the databases 1 to 15, and returns the counts after the given count for database 0. */
    static CompletableFuture<List<Long>> sizes(CommandRunner runner, long ofFirstDatabase) {
        List<CompletableFuture<Long>> sizes = new ArrayList<>();
        sizes.add(CompletableFuture.completedFuture(ofFirstDatabase));
        for (int index = 1; index < Databases.COUNT && runner.supportsCollections(); index++) {
            sizes.add(runner.internals().size(Databases.space(index)));
        }
        return all(sizes);
    }

    private static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }

    private void keys(Call call) {
        Glob pattern = Glob.of(call.raw(1), false);
        List<Reply.Bulk> keys = new ArrayList<>();
        call.reply(
                pages(call, ScanCursor.START, pattern, keys, Long.MAX_VALUE, Integer.MAX_VALUE),
                next -> Reply.array(List.copyOf(keys)));
    }

    private void scan(Call call) {
        Optional<ScanCursor> cursor = cursor(call.raw(1));
        Options options = Options.of(call);
        List<Reply.Bulk> keys = new ArrayList<>();
        if (cursor.isEmpty()) {
            call.reply(Reply.array(Reply.bulk("0"), Replies.EMPTY_ARRAY));
            return;
        }
        int maxPages = (int) Math.min(MIN_PAGES + options.count() / PAGE, Integer.MAX_VALUE);
        // Keys can have other types than string only from cluster version 3 on.
        CompletableFuture<?> versionKnown = options.type() == null
                ? CompletableFuture.completedFuture(null)
                : call.runner().whenActiveVersionKnown();
        call.reply(pages(call, cursor.get(), options.pattern(), keys, options.count(), maxPages)
                .thenCombine(versionKnown, (next, known) -> next)
                .thenCompose(next -> ofType(call, keys, options.type())
                        .thenApply(found -> Reply.array(Reply.bulk(Long.toString(next.value())), Reply.array(found)))));
    }

    /** Returns the keys that have a type, or all keys if {@code type} is null. Each key's leader reports its type. */
    private static CompletableFuture<List<Reply>> ofType(Call call, List<Reply.Bulk> keys, @Nullable String type) {
        if (type == null || !call.runner().supportsCollections()) {
            return CompletableFuture.completedFuture(
                    type == null || type.equals("string") ? List.copyOf(keys) : List.of());
        }
        List<Reply> found = new ArrayList<>();
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < keys.size(); from += FAN_OUT) {
            List<Reply.Bulk> part = keys.subList(from, Math.min(keys.size(), from + FAN_OUT));
            done = done.thenCompose(before -> all(part.stream()
                            .map(key -> call.attempt(new byte[][] {TYPE, key.bytes()}, null))
                            .toList()))
                    .thenAccept(types -> {
                        for (int i = 0; i < part.size(); i++) {
                            if (!type.equals("none") && types.get(i).equals(Reply.simple(type))) {
                                found.add(part.get(i));
                            }
                        }
                    });
        }
        return done.thenApply(last -> found);
    }

    /**
     * Reads pages of keys from the store until {@code count} keys have been examined, and collects the matching keys.
     * One page is not enough, because a page covers only one shard. Redis clients expect a single {@code SCAN} to
     * return all keys of a small database, even if the keys are spread over many shards.
     */
    private CompletableFuture<ScanCursor> pages(
            Call call, ScanCursor cursor, @Nullable Glob pattern, List<Reply.Bulk> keys, long count, int maxPages) {
        return page(call.runner(), call.database(), cursor, count).thenCompose(page -> {
            collect(page, pattern, keys);
            boolean all = count == Long.MAX_VALUE;
            long left = all ? count : count - page.keys().size();
            return page.isLast() || left <= 0 || (!all && maxPages <= 1)
                    ? CompletableFuture.completedFuture(page.next())
                    : pages(call, page.next(), pattern, keys, left, maxPages - 1);
        });
    }

    private static void collect(ScanPage page, @Nullable Glob pattern, List<Reply.Bulk> keys) {
        for (Bytes key : page.keys()) {
            byte[] bytes = Databases.nameOf(key);
            if (pattern == null || pattern.matchesAll() || pattern.matches(bytes)) {
                keys.add(new Reply.Bulk(bytes));
            }
        }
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
