package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;

/**
 * Starts placement operations that the API cannot request. The class writes each operation directly to the catalog (the
 * stored cluster state), as if the planner had chosen the operation.
 */
final class DriverScenario {

    private DriverScenario() {}

    static void begin(DriverRig rig, Operation operation) {
        CatalogState state = rig.store.state;
        CatalogEdit edit = state.edit();
        CatalogOperation.At at = Steps.begin(operation, edit, rig.world.now);
        edit.put(new CatalogOperation(edit.takeOperation(), operation, "test", "TEST", rig.world.now, at));
        rig.store.phases.add(at.phase());
        rig.store.state = state.apply(edit.toDelta(rig.world.now));
    }
}
