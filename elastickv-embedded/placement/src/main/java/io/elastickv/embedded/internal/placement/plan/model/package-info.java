/** The planner's inputs and results. {@link PlanSettings} holds the thresholds of the rules. */
@NullMarked
package io.elastickv.embedded.internal.placement.plan.model;

import org.jspecify.annotations.NullMarked;
