package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Batch;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.servicestate.Leases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The conditions and steps of a transaction, grouped by slot. The first slot that is added becomes the primary slot,
 * which records whether the transaction has committed.
 *
 * <p>A key may have several steps, which run in order.
 *
 * <p>Only the primary slot may have increments and conditional puts or deletes. The writes in all other slots must be
 * plain puts and deletes. A backup can catch a transaction that has committed but has not yet applied its writes in
 * those slots. The restore must then apply the writes itself, without knowing the versions of the keys.
 */
public final class SlotBatches {
    private final Map<Integer, Command.AtomicBatch> bySlot = new LinkedHashMap<>();

    /** Converts a batch of the public API, including its fences. */
    public static SlotBatches of(Batch batch) {
        SlotBatches batches = new SlotBatches();
        if (!batch.actions().isEmpty() || !batch.requirements().isEmpty()) {
            SlotBatch own = SlotBatch.of(batch);
            batches.bySlot.put(own.slot(), own.command());
        }
        batch.fences().forEach(batches::require);
        return batches;
    }

    private Command.AtomicBatch ofSlot(byte[] key) {
        return bySlot.computeIfAbsent(
                KeySlot.of(key), slot -> new Command.AtomicBatch(new ArrayList<>(), new ArrayList<>()));
    }

    public void add(Command.Step step) {
        ofSlot(step.key()).steps().add(step);
    }

    public void require(byte[] key, Precondition condition) {
        ofSlot(key).requirements().add(new Command.Requirement(key, condition));
    }

    public void require(Fence fence) {
        require(Leases.keyOf(ApiMapping.checkName(fence.name())), new Precondition.Held(fence.token()));
    }

    /** Returns one part for each slot, beginning with the primary slot. */
    List<Part> parts() {
        return bySlot.entrySet().stream()
                .map(slot -> new Part(slot.getKey(), slot.getValue()))
                .toList();
    }
}
