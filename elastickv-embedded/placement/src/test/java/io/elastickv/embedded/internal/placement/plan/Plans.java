package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Plan;

/** Formats plans for assertions. */
public final class Plans {
    private Plans() {}

    /** Returns the plan as text, with one line for each operation and for each group of actions not taken. */
    public static String describe(Plan plan) {
        StringBuilder text = new StringBuilder(plan.summary()).append('\n');
        for (Plan.Step step : plan.operations()) {
            text.append("do ")
                    .append(step.operation())
                    .append(" (")
                    .append(step.rule())
                    .append("): ")
                    .append(step.reason())
                    .append('\n');
        }
        for (Plan.NotDone not : plan.notDone()) {
            text.append("leave ").append(not.subject());
            if (not.count() > 1) {
                text.append(" and ").append(not.count() - 1).append(" more");
            }
            text.append(" (")
                    .append(not.rule())
                    .append("): ")
                    .append(not.reason())
                    .append('\n');
        }
        return text.toString();
    }
}
