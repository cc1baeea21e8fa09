package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.model.Plan;

/**
 * A preview of the placement driver's next decisions: the operations that the driver would start now.
 *
 * @param shards the plan for the shards
 * @param catalog the plan for the catalog's own group
 */
public record DryRun(Plan shards, Plan catalog) {}
