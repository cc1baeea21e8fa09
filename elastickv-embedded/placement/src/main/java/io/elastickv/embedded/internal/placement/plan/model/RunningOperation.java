package io.elastickv.embedded.internal.placement.plan.model;

/**
 * The planner's view of an operation in progress.
 *
 * @param id the operation's id in the catalog
 * @param operation the change that is being carried out
 * @param startedMillis the start time
 */
public record RunningOperation(long id, Operation operation, long startedMillis) {}
