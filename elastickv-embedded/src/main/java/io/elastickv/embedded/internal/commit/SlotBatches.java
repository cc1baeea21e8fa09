package io.elastickv.embedded.internal.commit;

import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.system.Leases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;

/** What a transaction requires and does, by slot. */
public final class SlotBatches {
    public final Map<Integer, Command.AtomicBatch> bySlot = new LinkedHashMap<>();

    private Command.AtomicBatch of(byte[] key) {
        return bySlot.computeIfAbsent(
                KeySlot.of(key), slot -> new Command.AtomicBatch(new ArrayList<>(), new ArrayList<>()));
    }

    public void add(Command.Step step) {
        of(step.key()).steps().add(step);
    }

    public void require(byte[] key, Precondition condition) {
        of(key).requirements().add(new Command.Requirement(key, condition));
    }

    public void require(Fence fence) {
        require(Leases.keyOf(ApiMapping.checkName(fence.name())), new Precondition.Held(fence.token()));
    }

    /** The one that was named first. */
    int primarySlot() {
        return bySlot.keySet().iterator().next();
    }
}
