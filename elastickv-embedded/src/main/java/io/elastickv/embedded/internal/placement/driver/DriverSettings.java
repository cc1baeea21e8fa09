package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.PlanSettings;

/**
 * What the driver goes by. Times are in milliseconds.
 *
 * @param planning what the planner goes by; what {@code CatalogSettings} say replaces what it says
 * @param planMillis how often is planned
 * @param stallMillis how long an operation may be without progress before it is given up
 * @param halfDoneMillis the same, from the beginning of its step, for one that is half done: as long as it takes to
 *     start nodes again. Its shards are kept from anything else for as long
 * @param transferMillis the same for handing a leadership over, which takes a second or never happens
 * @param settleMillis how long after an unanswered change of replicas its effect may still come: none is taken for
 *     undone before; splits and merges are fenced off instead
 * @param strayMillis how often groups are looked for that the catalog does not know
 * @param passes how many steps an operation takes in a round at most
 */
public record DriverSettings(
        PlanSettings planning,
        long planMillis,
        long stallMillis,
        long halfDoneMillis,
        long transferMillis,
        long settleMillis,
        long strayMillis,
        int passes) {

    /** What is used unless something else is said. */
    public static final DriverSettings DEFAULT =
            new DriverSettings(PlanSettings.DEFAULT, 1_000, 30_000, 120_000, 10_000, 5_000, 10_000, 8);

    /** With another base for the planner. */
    public DriverSettings with(PlanSettings other) {
        return new DriverSettings(
                other, planMillis, stallMillis, halfDoneMillis, transferMillis, settleMillis, strayMillis, passes);
    }
}
