package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Batch;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.servicestate.Leases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;

/** What a transaction requires and does, by slot. */
public final class SlotBatches {
    final Map<Integer, Command.AtomicBatch> bySlot = new LinkedHashMap<>();

    /** A batch of the API, with its fences. */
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

    /** The one that was named first. */
    int primarySlot() {
        return bySlot.keySet().iterator().next();
    }
}
