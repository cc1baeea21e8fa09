package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.Operation;

/**
 * Starts operations that cannot be requested through the API, by writing them to the catalog as if the placement driver
 * had planned them.
 */
final class DriverScenario {

    private DriverScenario() {}

    static void begin(DriverRig rig, Operation operation) {
        CatalogState state = rig.store.state;
        CatalogEdit edit = state.edit();
        CatalogOperation.At at = Steps.of(operation).begin(operation, edit, rig.world.now);
        edit.put(new CatalogOperation(edit.takeOperation(), operation, "test", "TEST", rig.world.now, at));
        rig.store.phases.add(at.phase());
        rig.store.state = state.apply(edit.toDelta(rig.world.now));
    }
}
