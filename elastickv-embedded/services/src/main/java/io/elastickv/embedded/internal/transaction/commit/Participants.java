package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Sends the commands of a transaction to the shards that own the transaction's slots. The slots are grouped by shard
 * according to this node's route table, which may be out of date. If a shard does not own all slots of a group, the
 * shard rejects the command. The group is then divided and sent again.
 */
final class Participants {
    /** The maximum size of a group of several parts, which is well below the size limit of a command. */
    static final int MAX_GROUP_BYTES = 16 << 20;

    private Participants() {}

    /** Groups items by the shard of their slot. Groups, and the items in each group, keep the order of the items. */
    static <T> List<List<T>> byShard(Store store, Collection<T> items, ToIntFunction<T> slotOf) {
        if (items.size() == 1) {
            return List.of(List.copyOf(items));
        }
        int[] firstSlots = store.shards().byOwner(0, KeySlot.COUNT - 1).stream()
                .mapToInt(SlotRange::first)
                .toArray();
        Map<Integer, List<T>> groups = new LinkedHashMap<>();
        for (T item : items) {
            int found = Arrays.binarySearch(firstSlots, slotOf.applyAsInt(item));
            groups.computeIfAbsent(found >= 0 ? found : -found - 2, run -> new ArrayList<>())
                    .add(item);
        }
        return List.copyOf(groups.values());
    }

    /** Groups parts so that each group fits into one command for one shard. The first part stays first. */
    static List<List<Part>> intoCommands(Store store, List<Part> parts) {
        List<List<Part>> groups = new ArrayList<>();
        for (List<Part> ofShard : byShard(store, parts, Part::slot)) {
            List<Part> group = new ArrayList<>();
            long bytes = 0;
            for (Part part : ofShard) {
                int size = ByteWriter.sizeOf(part);
                if (!group.isEmpty() && bytes + size > MAX_GROUP_BYTES) {
                    groups.add(group);
                    group = new ArrayList<>();
                    bytes = 0;
                }
                group.add(part);
                bytes += size;
            }
            groups.add(group);
        }
        return groups;
    }

    /** Divides a rejected group into the items that the shard owns and the other items, in this order. */
    static <T> List<List<T>> divide(List<T> group, ToIntFunction<T> slotOf, TransactionResult.Regroup owned) {
        List<T> inside = new ArrayList<>();
        List<T> outside = new ArrayList<>();
        group.forEach(item -> (owned.contains(slotOf.applyAsInt(item)) ? inside : outside).add(item));
        return List.of(inside, outside);
    }

    /**
     * Sends one command for each group of items, in parallel. A shard rejects the command if it does not own the slots
     * of all items in the group. The group is then divided, and the parts are sent again.
     *
     * @return the results of the commands that were not rejected
     */
    static <T> CompletableFuture<List<CommandResult>> sendAll(
            List<List<T>> groups, ToIntFunction<T> slotOf, Function<List<T>, CompletableFuture<CommandResult>> send) {
        return Futures.all(groups.stream()
                        .map(group -> send.apply(group)
                                .thenCompose(result -> result instanceof TransactionResult.Regroup owned
                                        ? sendAll(divide(group, slotOf, owned), slotOf, send)
                                        : CompletableFuture.completedFuture(List.of(result)))))
                .thenApply(results -> results.stream().flatMap(List::stream).toList());
    }

    /** Sends a command without counting it against the node's admission. */
    static CompletableFuture<CommandResult> send(Store store, TransactionCommand command) {
        return store.write(command.slot(), command, Router.ALWAYS_ADMITTED);
    }

    /** Applies or discards the writes that a transaction has prepared in the given slots. */
    static CompletableFuture<List<CommandResult>> finish(
            Store store, TransactionId id, List<Integer> slots, boolean commit) {
        if (!store.isActive(ClusterFeature.SHARD_COMMITS)) {
            return Futures.all(
                    slots.stream().map(slot -> send(store, new TransactionCommand.Finish(id, slot, commit))));
        }
        return sendAll(
                byShard(store, slots, slot -> slot),
                slot -> slot,
                group -> send(store, new TransactionCommand.FinishSlots(id, group, commit)));
    }

    /**
     * Returns whether a transaction has committed. If the transaction has not committed, this method aborts the
     * transaction.
     */
    static CompletableFuture<Boolean> abortUnlessCommitted(Store store, TransactionId id) {
        return send(store, new TransactionCommand.Resolve(id, true))
                .thenApply(result -> ((TransactionResult.Decided) result).committed());
    }
}
