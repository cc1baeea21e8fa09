package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SpaceQuery;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Implements the API's operations on all keys of the store, of a slot, or of one of the spaces of {@link HiddenKeys}.
 * An instance sends the queries of one call.
 */
public final class ScanCalls {

    private static final int MAX_SCAN_LIMIT = 10_000;

    private final Requests requests;
    private final byte space;
    private final long deadlineNanos;

    private ScanCalls(Requests requests, byte space, long deadlineNanos) {
        this.requests = requests;
        this.space = space;
        this.deadlineNanos = deadlineNanos;
    }

    public static Call<ScanPage> scan(ScanCursor cursor, int limit) {
        return scan(HiddenKeys.VISIBLE, cursor, limit);
    }

    /** Returns a call that queries a space. A call on a hidden space waits for cluster version 3. */
    private static <T> Call<T> querying(byte space, BiConsumer<ScanCalls, Completion<T>> start) {
        Call<T> call = (requests, deadlineNanos, completion) -> requests.whenOpen(
                deadlineNanos,
                completion,
                () -> start.accept(new ScanCalls(requests, space, deadlineNanos), completion));
        return space == HiddenKeys.VISIBLE ? call : ShardCalls.since(ClusterFeature.HIDDEN_KEYS, call);
    }

    private Query inSpace(Query query) {
        return space == HiddenKeys.VISIBLE ? query : new SpaceQuery(space, query);
    }

    public static Call<ScanPage> scan(byte space, ScanCursor cursor, int limit) {
        return scan(space, cursor, limit, ReadConsistency.linearizable());
    }

    public static Call<ScanPage> scan(byte space, ScanCursor cursor, int limit, ReadConsistency consistency) {
        if (limit < 1 || limit > MAX_SCAN_LIMIT) {
            throw ApiMapping.invalid("scan limit = " + limit + ": must be within 1-" + MAX_SCAN_LIMIT);
        }
        ScanPosition from = positionOf(cursor);
        return querying(space, (call, completion) -> call.scanFrom(from, limit, consistency, completion));
    }

    private static ScanPosition positionOf(ScanCursor cursor) {
        if (cursor.isStart()) {
            return new ScanPosition(0, 0, ThreadLocalRandom.current().nextInt(1, ScanPosition.MAX_SCAN_ID + 1));
        }
        try {
            return ScanPosition.ofCursor(cursor.value());
        } catch (IllegalArgumentException e) {
            throw ApiMapping.invalid(e.getMessage() + ": must be a cursor that a scan returned");
        }
    }

    /** Scans only the given slot ranges, which must be in ascending order. */
    public static Call<ScanPage> scan(byte space, List<SlotRange> slots, ScanCursor cursor, int limit) {
        ScanCursor from = nextWithin(slots, cursor);
        if (from.isStart()) {
            return (requests, deadlineNanos, completion) -> completion.success(new ScanPage(List.of(), from));
        }
        Call<ScanPage> call = scan(space, from, limit);
        return (requests, deadlineNanos, completion) -> call.start(
                requests, deadlineNanos, completion.afterStep(page -> completion.success(within(slots, page))));
    }

    private static ScanPage within(List<SlotRange> slots, ScanPage page) {
        List<Bytes> keys = new ArrayList<>();
        for (Bytes key : page.keys()) {
            int slot = KeySlot.of(key);
            if (slots.stream().anyMatch(range -> range.contains(slot))) {
                keys.add(key);
            }
        }
        return new ScanPage(keys, page.isLast() ? page.next() : nextWithin(slots, page.next()));
    }

    /** Moves a cursor forward until it is in one of the slot ranges. Returns {@code START} if no range is left. */
    private static ScanCursor nextWithin(List<SlotRange> slots, ScanCursor cursor) {
        ScanPosition at = positionOf(cursor);
        for (SlotRange range : slots) {
            if (at.slot() <= range.last()) {
                return new ScanCursor(
                        (range.contains(at.slot()) ? at : new ScanPosition(range.first(), 0, at.scanId())).toCursor());
            }
        }
        return ScanCursor.START;
    }

    private void scanFrom(ScanPosition from, int limit, ReadConsistency consistency, Completion<ScanPage> completion) {
        Completion<QueryResult> step = ShardCalls.expecting(QueryResult.Page.class, completion.afterStep(page -> {
            if (page.keys().isEmpty() && page.nextCursor() != 0) {
                // An empty page would only cost the caller a round trip.
                scanFrom(ScanPosition.ofCursor(page.nextCursor()), limit, consistency, completion);
            } else {
                completion.success(new ScanPage(ApiMapping.wrapAll(page.keys()), new ScanCursor(page.nextCursor())));
            }
        }));
        // A position names a slot instead of a shard, so the position stays valid when the slot moves.
        requests.read(from.slot(), inSpace(new Query.Scan(from.toCursor(), limit)), consistency, deadlineNanos, step);
    }

    public static Call<Long> size() {
        return size(HiddenKeys.VISIBLE);
    }

    public static Call<Long> size(byte space) {
        return size(space, List.of(new SlotRange(0, KeySlot.COUNT - 1)));
    }

    /** Counts the keys in slot ranges that do not overlap. */
    public static Call<Long> size(byte space, List<SlotRange> slots) {
        return querying(space, (call, completion) -> {
            List<SlotRange> parts = new ArrayList<>();
            for (RouteTable.Run run : call.requests.openTable().runs()) {
                slots.stream()
                        .filter(range -> range.first() <= run.last() && run.first() <= range.last())
                        .forEach(range -> parts.add(new SlotRange(
                                Math.max(range.first(), run.first()), Math.min(range.last(), run.last()))));
            }
            if (parts.isEmpty()) {
                completion.success(0L);
                return;
            }
            long[] total = new long[1];
            Gather<Long> gather = new Gather<>(parts.size(), false, completion, () -> total[0]);
            for (SlotRange part : parts) {
                call.count(part.first(), part.last(), 0, gather.part(count -> total[0] += count));
            }
        });
    }

    /** Counts the keys in a range of slots. Each shard reports the last slot that it has counted. */
    private void count(int first, int last, long before, Completion<Long> completion) {
        Completion<QueryResult> step = ShardCalls.expecting(QueryResult.Counted.class, completion.afterStep(counted -> {
            long sum = before + counted.count();
            if (counted.last() >= last) {
                completion.success(sum);
            } else {
                count(counted.last() + 1, last, sum, completion);
            }
        }));
        Query query = inSpace(new Query.CountSlots(first, last));
        requests.read(first, query, ReadConsistency.linearizable(), deadlineNanos, step);
    }

    public static Call<Long> sizeOfSlot(int slot) {
        ApiMapping.checkSlot(slot);
        return ShardCalls.query(slot, new Query.SlotSize(slot), QueryResult.Count.class, QueryResult.Count::count);
    }

    public static Call<List<Bytes>> keysOfSlot(int slot, int limit) {
        ApiMapping.checkSlot(slot);
        if (limit < 0) {
            throw ApiMapping.invalid("limit = " + limit + ": must not be negative");
        }
        if (limit == 0) {
            return (requests, deadlineNanos, completion) -> completion.success(List.of());
        }
        return ShardCalls.query(
                slot, new Query.SlotKeys(slot, limit), QueryResult.Keys.class, keys -> ApiMapping.wrapAll(keys.keys()));
    }

    public static Call<Optional<Bytes>> randomKey() {
        return randomKey(HiddenKeys.VISIBLE);
    }

    public static Call<Optional<Bytes>> randomKey(byte space) {
        long seed = ThreadLocalRandom.current().nextLong();
        return querying(space, (call, completion) -> {
            List<RouteTable.Run> runs =
                    new ArrayList<>(call.requests.openTable().runs());
            Collections.shuffle(runs, ThreadLocalRandom.current());
            call.randomKeyOf(runs, 0, seed, completion);
        });
    }

    private void randomKeyOf(List<RouteTable.Run> runs, int next, long seed, Completion<Optional<Bytes>> completion) {
        if (next == runs.size()) {
            // Every shard in the routing table has answered that it has no random key to offer. The store may still
            // have keys, because a split may have moved them to a shard that was not asked. A scan visits every slot,
            // so return the first key that a scan finds.
            Completion<ScanPage> firstKey = completion.afterStep(
                    page -> completion.success(page.keys().stream().findFirst()));
            scanFrom(new ScanPosition(0, 0, 0), 1, ReadConsistency.linearizable(), firstKey);
            return;
        }
        ShardRoute asked = runs.get(next).owner();
        Completion<QueryResult.Keys> step = Completion.of(
                keys -> {
                    if (keys.keys().isEmpty()) {
                        randomKeyOf(runs, next + 1, seed, completion);
                    } else {
                        completion.success(
                                Optional.of(UnsafeBytes.wrap(keys.keys().get(0))));
                    }
                },
                failure -> {
                    if (requests.route(asked.id()) != asked) {
                        // The shard's slots have moved to another shard in the meantime. The scan that runs after
                        // all shards have been asked covers those slots.
                        randomKeyOf(runs, next + 1, seed, completion);
                    } else {
                        completion.failure(failure);
                    }
                });
        Query query = inSpace(new Query.RandomKey(seed));
        requests.readOfSeveral(null, asked, query, deadlineNanos, ShardCalls.expecting(QueryResult.Keys.class, step));
    }

    public static Call<@Nullable Void> clear() {
        return clearWith("the store", Command.ClearAround::new);
    }

    /** Deletes the keys of one space, and no other keys. Needs cluster version 3. */
    public static Call<@Nullable Void> clear(byte space) {
        return ShardCalls.<@Nullable Void>since(
                ClusterFeature.HIDDEN_KEYS,
                clearWith("the key space " + space, slot -> new HiddenCommand.ClearSpace(slot, space)));
    }

    private static Call<@Nullable Void> clearWith(String data, IntFunction<Command> commandOfSlot) {
        return (requests, deadlineNanos, completion) -> requests.whenOpen(deadlineNanos, completion, () -> {
            BitSet left = new BitSet(KeySlot.COUNT);
            left.set(0, KeySlot.COUNT);
            new ClearLog().report(data);
            clear(requests, commandOfSlot, left, false, deadlineNanos, completion);
        });
    }

    @SuppressWarnings("NullAway") // NullAway does not see that the result type is nullable.
    private static void succeed(Completion<@Nullable Void> completion) {
        completion.success(null);
    }

    /**
     * Deletes all keys in the slots that have not been cleared yet, by sending a command to each shard that owns some
     * of these slots. Each shard reports which slots it has cleared. After a concurrent split, some slots are left
     * over, so the method repeats until no slot remains. Slots that move in a concurrent merge may be cleared twice.
     */
    private static void clear(
            Requests requests,
            IntFunction<Command> commandOfSlot,
            BitSet left,
            boolean begun,
            long deadlineNanos,
            Completion<@Nullable Void> completion) {
        List<Integer> slots = new ArrayList<>();
        for (RouteTable.Run run : requests.openTable().runs()) {
            int slot = left.nextSetBit(run.first());
            if (slot >= 0 && slot <= run.last()) {
                slots.add(slot);
            }
        }
        Completion<Boolean> round = Completion.of(
                done -> {
                    if (left.isEmpty()) {
                        succeed(completion);
                    } else {
                        clear(requests, commandOfSlot, left, true, deadlineNanos, completion);
                    }
                },
                failure -> completion.failure(
                        begun && !(failure instanceof OutcomeUnknownException)
                                ? new OutcomeUnknownException(
                                        "only some of the slots were cleared; repeat the operation to"
                                                + " clear the rest. Cause: " + failure.getMessage(),
                                        failure)
                                : failure));
        Gather<Boolean> gather = new Gather<>(slots.size(), true, round, () -> true);
        for (int slot : slots) {
            requests.write(
                    slot,
                    commandOfSlot.apply(slot),
                    0,
                    deadlineNanos,
                    ShardCalls.expecting(
                            CommandResult.Cleared.class,
                            gather.<CommandResult.Cleared>part(
                                    cleared -> left.clear(cleared.first(), cleared.last() + 1))));
        }
    }
}
