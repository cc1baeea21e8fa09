package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Batch;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.lock.state.Leases;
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
 * <p>Increments, patches and conditional writes are allowed only in the slot that records the commit (the primary
 * slot). All other slots are limited to plain puts and deletes, so that backups can be restored. A backup may be taken
 * after a transaction has committed, but before the other slots have applied its writes. The restore must then apply
 * those writes itself, and could not evaluate a condition because it does not know the versions of the keys.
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
                KeySlot.of(key), slot -> new Command.AtomicBatch(new ArrayList<>(), new ArrayList<>(1)));
    }

    /** Returns whether a key is in the primary slot, or would determine that slot if the key were added next. */
    public boolean mayPatch(byte[] key) {
        return bySlot.isEmpty() || bySlot.keySet().iterator().next() == KeySlot.of(key);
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
    public List<Part> parts() {
        return bySlot.entrySet().stream()
                .map(slot -> new Part(slot.getKey(), slot.getValue()))
                .toList();
    }
}
