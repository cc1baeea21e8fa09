package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.MultiPutResult;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Creates the calls for the API operations that use several keys. */
public final class MultiKeyCalls {

    /** The memory that an entry of a result needs in addition to its value. */
    private static final int ENTRY_BYTES = 200;

    /**
     * A read of several keys, with the values that it has found so far and the account that counts them.
     *
     * @param divisible whether the keys may be read at different times. If so, a request whose response would be too
     *     large is split in half.
     */
    private record MultiGet(
            Requests requests,
            long deadlineNanos,
            boolean divisible,
            Map<Bytes, VersionedValue> values,
            @Nullable CallMemory memory) {
        long room() {
            return memory == null ? Long.MAX_VALUE : memory.room();
        }

        boolean hasRoomFor(QueryResult.Values more) {
            if (memory == null) {
                return true;
            }
            long bytes = 0;
            for (StoredValue value : more.values()) {
                bytes += value == null ? 0 : ENTRY_BYTES + HeapLimits.ofArray(value.value().length);
            }
            return memory.tryAdd(bytes);
        }
    }

    private MultiKeyCalls() {}

    public static Call<MultiGetResult> getAll(Collection<Bytes> keys) {
        Set<Bytes> distinct = new LinkedHashSet<>(keys);
        List<byte[]> asked = new ArrayList<>(distinct.size());
        for (Bytes key : distinct) {
            asked.add(ApiMapping.checkKey(key));
        }
        boolean oneSlot = ApiMapping.inOneSlot(asked);
        CallMemory memory = CallMemory.current();
        return (requests, deadlineNanos, completion) -> requests.whenOpen(deadlineNanos, completion, () -> {
            if (asked.isEmpty()) {
                completion.success(new MultiGetResult(Map.of(), true));
                return;
            }
            Map<Bytes, VersionedValue> found = new ConcurrentHashMap<>(asked.size());
            MultiGet get = new MultiGet(requests, deadlineNanos, !oneSlot, found, memory);
            getFrom(get, asked, completion.afterStep(done -> {
                Map<Bytes, VersionedValue> inOrder = new LinkedHashMap<>(2 * found.size());
                for (Bytes key : distinct) {
                    VersionedValue value = found.get(key);
                    if (value != null) {
                        inOrder.put(key, value);
                    }
                }
                completion.success(new MultiGetResult(Collections.unmodifiableMap(inOrder), oneSlot));
            }));
        });
    }

    /**
     * Reads the keys from their shards and adds the results to {@code get}. A shard may answer that some of the
     * requested keys have moved to another shard. The keys of that request are then grouped by shard again and
     * requested again.
     */
    private static void getFrom(MultiGet get, List<byte[]> keys, Completion<Boolean> completion) {
        RouteTable table = get.requests.openTable();
        Map<ShardRoute, List<byte[]>> parts = ShardCalls.byShard(table, keys);
        Gather<Boolean> gather = new Gather<>(parts.size(), false, completion, () -> true);
        parts.forEach((shard, part) -> {
            Completion<Boolean> end = gather.part(done -> {});
            Query query = new Query.GetMany(part, get.room());
            get.requests.readOfSeveral(table, shard, query, get.deadlineNanos, new Completion<>() {
                @Override
                public void success(QueryResult result) {
                    if (result instanceof QueryResult.WrongShard) {
                        getFrom(get, part, end);
                        return;
                    }
                    if (result instanceof QueryResult.TooLarge && get.divisible && part.size() > 1) {
                        int half = part.size() / 2;
                        List<byte[]> rest = part.subList(half, part.size());
                        getFrom(get, part.subList(0, half), end.afterStep(done -> getFrom(get, rest, end)));
                        return;
                    }
                    if (result instanceof QueryResult.TooLarge && get.memory() != null) {
                        get.memory().refuse();
                    }
                    if (!(result instanceof QueryResult.Values values)) {
                        end.failure(ShardCalls.unexpected(-1, result));
                        return;
                    }
                    if (!get.hasRoomFor(values)) {
                        end.failure(new OverloadedException(
                                "the values do not fit into memory at present; retry later", Duration.ofMillis(10)));
                        return;
                    }
                    for (int i = 0; i < part.size(); i++) {
                        StoredValue value = values.values().get(i);
                        if (value != null) {
                            get.values().put(UnsafeBytes.wrap(part.get(i)), ApiMapping.toApiValue(value));
                        }
                    }
                    end.success(true);
                }

                @Override
                public void failure(ElastickvException failure) {
                    end.failure(failure);
                }
            });
        });
    }

    public static Call<MultiPutResult> putAll(Map<Bytes, Bytes> entries) {
        Map<Integer, Map.Entry<List<byte[]>, List<byte[]>>> bySlot = new LinkedHashMap<>();
        Map<Integer, Integer> sizes = new LinkedHashMap<>();
        entries.forEach((key, value) -> {
            byte[] k = ApiMapping.checkKey(key);
            byte[] v = ApiMapping.checkValue(value);
            int slot = KeySlot.of(k);
            Map.Entry<List<byte[]>, List<byte[]>> part =
                    bySlot.computeIfAbsent(slot, s -> Map.entry(new ArrayList<>(), new ArrayList<>()));
            part.getKey().add(k);
            part.getValue().add(v);
            ApiMapping.checkBatchBytes(sizes.merge(slot, k.length + v.length, Integer::sum));
        });
        int written = entries.size();
        return (requests, deadlineNanos, completion) -> requests.whenOpen(deadlineNanos, completion, () -> {
            if (bySlot.isEmpty()) {
                completion.success(new MultiPutResult(true, 0));
                return;
            }
            Gather<MultiPutResult> gather = new Gather<>(
                    bySlot.size(), true, completion, () -> new MultiPutResult(bySlot.size() == 1, written));
            SlotWrites writes = new SlotWrites(requests, deadlineNanos);
            bySlot.forEach((slot, part) -> writes.add(
                    slot,
                    new Command.PutAll(part.getKey(), part.getValue()),
                    sizes.getOrDefault(slot, 0),
                    gather.part(count -> {})));
            writes.start();
        });
    }

    public static Call<Long> deleteAll(Collection<Bytes> keys) {
        Map<Integer, List<byte[]>> bySlot = new LinkedHashMap<>();
        Map<Integer, Integer> sizes = new LinkedHashMap<>();
        for (Bytes key : new LinkedHashSet<>(keys)) {
            byte[] k = ApiMapping.checkKey(key);
            int slot = KeySlot.of(k);
            bySlot.computeIfAbsent(slot, s -> new ArrayList<>()).add(k);
            ApiMapping.checkBatchBytes(sizes.merge(slot, k.length, Integer::sum));
        }
        return (requests, deadlineNanos, completion) -> requests.whenOpen(deadlineNanos, completion, () -> {
            if (bySlot.isEmpty()) {
                completion.success(0L);
                return;
            }
            long[] deleted = new long[1];
            Gather<Long> gather = new Gather<>(bySlot.size(), true, completion, () -> deleted[0]);
            SlotWrites writes = new SlotWrites(requests, deadlineNanos);
            bySlot.forEach((slot, part) -> writes.add(
                    slot,
                    new Command.DeleteAll(part),
                    sizes.getOrDefault(slot, 0),
                    gather.part(count -> deleted[0] += count.count())));
            writes.start();
        });
    }

    public static Call<BatchResult> execute(Batch batch) {
        SlotBatch checked = SlotBatch.of(batch);
        Call<BatchResult> call = ShardCalls.command(
                checked.slot(), checked.command(), checked.bytes(), CommandResult.BatchDone.class, SlotBatch::result);
        return checked.command().steps().stream().anyMatch(Command.IncrementOrCreate.class::isInstance)
                ? ShardCalls.since(ClusterFeature.INCREMENT_OR_CREATE, call)
                : call;
    }
}
