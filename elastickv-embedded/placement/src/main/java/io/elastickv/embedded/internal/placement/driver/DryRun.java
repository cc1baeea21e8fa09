package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import java.util.List;
import java.util.Map;

/**
 * A preview of the placement driver's next decisions: the operations that the driver would start now, and the
 * operations that are already in progress.
 *
 * @param shards the plan for the shards
 * @param catalog the plan for the catalog's own group
 * @param running the operations in progress
 * @param progress the progress descriptions by operation id, for the operations that report progress
 */
public record DryRun(Plan shards, Plan catalog, List<CatalogOperation> running, Map<Long, String> progress) {

    public DryRun {
        running = List.copyOf(running);
        progress = Map.copyOf(progress);
    }
}
