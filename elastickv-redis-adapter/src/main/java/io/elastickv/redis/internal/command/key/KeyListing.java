package io.elastickv.redis.internal.command.key;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.memory.WorkMemory;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.resp.StringArray;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One run of {@code KEYS} or {@code SCAN}, which collects the matching keys page by page within the limits of
 * {@link WorkMemory}. One page is not enough even for {@code SCAN}, because a page covers only one shard. Redis clients
 * expect a single {@code SCAN} to return all keys of a small database.
 *
 * <p>The steps of a run use different threads, but never run concurrently.
 */
final class KeyListing {
    private static final int MAX_PAGE_KEYS = 2000;

    /** The limit for the first page, which shows how long the keys are. */
    private static final int FIRST_PAGE_KEYS = 100;

    private static final int PAGE_BYTES = 256 << 10;

    /** The memory that a key in a page needs in addition to its name. */
    private static final int KEY_OVERHEAD_BYTES = 64;

    /** A {@code SCAN} stops after this many pages that were not full, because it should not visit every shard. */
    private static final int MAX_SHORT_PAGES = 64;

    /** The maximum number of keys whose types one {@code SCAN} command asks for at the same time. */
    private static final int FAN_OUT = 64;

    private static final byte[] TYPE = "type".getBytes(ISO_8859_1);

    private final Call call;
    private final ListedKeys listed;
    private final ScanCommands.Options options;
    private final boolean complete;
    private final WorkMemory.Lease memory;
    private final StringArray names = new StringArray();
    private final CompletableFuture<ScanCursor> end = new CompletableFuture<>();
    private long examined;
    private long countedBytes;
    private int keyBytes = 2 * KEY_OVERHEAD_BYTES;
    private int shortPages;

    /** @param complete whether the run must list all keys, instead of returning a cursor when the reply is large */
    private KeyListing(Call call, ScanCommands.Options options, boolean complete, WorkMemory.Lease memory) {
        this.call = call;
        this.listed = ListedKeys.of(call.client().server());
        this.options = options;
        this.complete = complete;
        this.memory = memory;
    }

    static CompletableFuture<Reply> keys(Call call, Glob pattern) {
        ScanCommands.Options options = new ScanCommands.Options(pattern, Long.MAX_VALUE, null);
        return WorkMemory.HEAP.start(Long.MAX_VALUE, call.client().server().timeout(), memory -> {
            KeyListing listing = new KeyListing(call, options, true, memory);
            listing.readFrom(ScanCursor.START);
            return listing.end.thenApply(next -> listing.names.toReply());
        });
    }

    static CompletableFuture<Reply> scan(Call call, ScanCursor cursor, ScanCommands.Options options) {
        return WorkMemory.HEAP.start(Long.MAX_VALUE, call.client().server().timeout(), memory -> {
            KeyListing listing = new KeyListing(call, options, false, memory);
            listing.readFrom(cursor);
            return listing.end.thenApply(
                    next -> Reply.array(Reply.bulk(Long.toString(next.value())), listing.names.toReply()));
        });
    }

    /** Reserves the memory for the names so far and for one more page, and then reads that page. */
    private void readFrom(ScanCursor cursor) {
        int fitting = examined == 0 ? FIRST_PAGE_KEYS : Math.min(MAX_PAGE_KEYS, PAGE_BYTES / keyBytes);
        int limit = (int) Math.min(options.count() - examined, fitting);
        long more = Math.max(0, names.bytes() + (long) limit * keyBytes - countedBytes);
        countedBytes += more;
        CompletableFuture<?> step = memory.whenAdded(more)
                .thenCompose(room -> listed.page(call.database(), cursor, limit))
                .thenCompose(page -> addOfType(matching(page), 0).thenRun(() -> pageEnded(page, limit)));
        Futures.consume(step, done -> {}, end::completeExceptionally);
    }

    private void pageEnded(ScanPage page, int limit) {
        examined += page.keys().size();
        shortPages += page.keys().size() < limit ? 1 : 0;
        if (complete && names.bytes() > HeapLimits.PAGE_BYTES) {
            throw new CommandException("ERR the matching keys take more than " + HeapLimits.PAGE_BYTES
                    + " bytes, which is the limit for this node's heap: use SCAN, or increase the heap (-Xmx)");
        }
        boolean enough = examined >= options.count()
                || shortPages >= MAX_SHORT_PAGES
                || names.bytes() >= HeapLimits.RESULT_BYTES;
        if (page.isLast() || (enough && !complete)) {
            end.complete(page.next());
        } else {
            readFrom(page.next());
        }
    }

    private List<byte[]> matching(ScanPage page) {
        Glob pattern = options.pattern();
        List<byte[]> matching = new ArrayList<>();
        for (Bytes key : page.keys()) {
            keyBytes = Math.max(keyBytes, KEY_OVERHEAD_BYTES + key.length());
            byte[] name = Databases.nameOf(key);
            if (pattern == null || pattern.matchesAll() || pattern.matches(name)) {
                matching.add(name);
            }
        }
        return matching;
    }

    /** Adds the keys from an index on that have the requested type, if any. Each key's leader reports its type. */
    private CompletableFuture<?> addOfType(List<byte[]> keys, int from) {
        String type = options.type();
        if (type == null || !call.runner().supportsCollections() || type.equals("none") || from >= keys.size()) {
            if (from == 0 && (type == null || type.equals("string"))) {
                keys.forEach(names::add);
            }
            return CompletableFuture.completedFuture(true);
        }
        List<byte[]> part = keys.subList(from, Math.min(keys.size(), from + FAN_OUT));
        return Futures.all(part.stream().map(key -> call.attempt(new byte[][] {TYPE, key}, null)))
                .thenCompose(types -> {
                    for (int i = 0; i < part.size(); i++) {
                        if (types.get(i) instanceof Reply.Failure failure) {
                            throw new CommandException(failure.line());
                        }
                        if (types.get(i).equals(Reply.simple(type))) {
                            names.add(part.get(i));
                        }
                    }
                    return addOfType(keys, from + FAN_OUT);
                });
    }
}
