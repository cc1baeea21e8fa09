package io.elastickv.redis.internal.command.key;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code KEYS}, {@code SCAN} and {@code DBSIZE} for scripts. A transaction cannot list the keys of the whole
 * cluster, so these commands read the committed keys outside the script's transaction. They then correct the result for
 * the keys that the transaction has created or deleted so far.
 */
public final class ScriptScans {

    /** The memory that a listed key needs in addition to its name. */
    private static final int KEY_OVERHEAD_BYTES = 100;

    /** A parsed pattern needs many times the memory of its text, so the length of the text is limited. */
    private static final int MAX_PATTERN_BYTES = 64 << 10;

    private final Server server;

    public ScriptScans(Server server) {
        this.server = server;
    }

    Reply keys(Invocation in) {
        checkLengths(in);
        List<Reply> names = new ArrayList<>();
        list(in, ScanCursor.START, new ScanCommands.Options(Glob.of(in.raw(1), false), Long.MAX_VALUE, null), names);
        return Reply.array(names);
    }

    Reply scan(Invocation in) {
        checkLengths(in);
        ScanCursor start = ScanCommands.cursor(in.raw(1)).orElse(null);
        ScanCommands.Options options = ScanCommands.Options.of(in);
        if (start == null) {
            return Reply.array(Reply.bulk("0"), Replies.EMPTY_ARRAY);
        }
        List<Reply> names = new ArrayList<>();
        ScanCursor next = list(in, start, options, names);
        return Reply.array(Reply.bulk(Long.toString(next.value())), Reply.array(names));
    }

    Reply size(Invocation in) {
        long size = await(in, ScanCommands.size(server.runner(), in.database()));
        for (Bytes key : changedKeys(in)) {
            size += (exists(in, key) ? 1 : 0) - (isStored(in, key) ? 1 : 0);
        }
        return Reply.integer(Math.max(0, size));
    }

    private static void checkLengths(Invocation in) {
        for (int i = 1; i < in.size(); i++) {
            if (in.raw(i).length > MAX_PATTERN_BYTES) {
                throw new CommandException("ERR pattern too long: use at most " + MAX_PATTERN_BYTES + " bytes");
            }
        }
    }

    /** Adds the names of the matching keys to a list, and returns the cursor at which the scan continues. */
    private ScanCursor list(Invocation in, ScanCursor start, ScanCommands.Options options, List<Reply> names) {
        Set<Bytes> keys = new LinkedHashSet<>();
        ScanCursor cursor = start;
        long bytes = 0;
        for (long left = options.count(); left > 0; ) {
            in.checkTime();
            ScanPage page = await(in, ScanCommands.page(server.runner(), in.database(), cursor, left));
            List<Bytes> found = new ArrayList<>(page.keys());
            if (page.isLast()) {
                changedKeys(in).stream().filter(key -> !isStored(in, key)).forEach(found::add);
            }
            for (Bytes key : found) {
                if (matches(in, key, options.pattern(), options.type()) && keys.add(key)) {
                    names.add(Reply.bulk(Databases.nameOf(key)));
                    bytes += key.length() + KEY_OVERHEAD_BYTES;
                }
            }
            if (bytes > HeapLimits.RESULT_BYTES) {
                throw new CommandException("ERR the matching keys take more than " + HeapLimits.RESULT_BYTES
                        + " bytes: use SCAN with a smaller COUNT");
            }
            cursor = page.next();
            left = page.isLast() ? 0 : left - page.keys().size();
        }
        return cursor;
    }

    private static boolean matches(Invocation in, Bytes key, @Nullable Glob pattern, @Nullable String type) {
        if (pattern != null && !pattern.matches(Databases.nameOf(key), in::checkTime)) {
            return false;
        }
        in.execution().removeIfExpired(key);
        if (type != null) {
            // The type is part of the stored value, which stays in memory until the script ends.
            in.execution()
                    .read(
                            key,
                            in.transaction()
                                    .metadata(key)
                                    .map(KeyInfo::valueLength)
                                    .orElse(0));
            return exists(in, key)
                    && type.equals(KeyCommands.typeName(in.keyspace().type(key)));
        }
        return !in.keyspace().isChanged(key) || exists(in, key);
    }

    /** Returns the keys of the selected database that the request has changed so far. */
    private static List<Bytes> changedKeys(Invocation in) {
        return in.keyspace().changedKeys().stream()
                .filter(key -> HiddenKeys.isHidden(key)
                        ? HiddenKeys.spaceOf(key) == Databases.space(in.database())
                        : in.database() == 0)
                .toList();
    }

    private static boolean exists(Invocation in, Bytes key) {
        in.execution().removeIfExpired(key);
        return in.keyspace().exists(key);
    }

    /** Returns whether a key existed before the request. */
    private static boolean isStored(Invocation in, Bytes key) {
        return in.transaction().metadata(key).isPresent();
    }

    private static <T> T await(Invocation in, CompletableFuture<T> read) {
        try {
            return read.copy()
                    .orTimeout(in.timeLeft().toNanos(), TimeUnit.NANOSECONDS)
                    .join();
        } catch (CompletionException failure) {
            in.checkTime();
            throw new CommandException("ERR the script cannot list the keys, because a shard has not answered: run the"
                    + " script again when the cluster is available");
        }
    }
}
