package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of executing one step of a placement operation, such as a shard split. The operation moves to another
 * step, finishes, or stays at its current step. The result is stored durably in the catalog (the cluster's metadata)
 * before the next step is executed.
 *
 * @param next a function that creates the operation's next step and allocates the ids for that step. The value is null
 *     if the operation finishes, and also if the operation stays at its current step.
 * @param outcome the operation's outcome, or null if the operation does not finish
 * @param why the reason for the outcome
 * @param change applies additional changes to the catalog
 */
public record StepResult(
        @Nullable Function<CatalogEdit, CatalogOperation.At> next,
        PastOperation.@Nullable Outcome outcome,
        String why,
        Consumer<CatalogEdit> change) {

    /** The result for an operation that stays at its current step. */
    public static final StepResult STAY = new StepResult(null, null, "", edit -> {});

    public static StepResult to(CatalogOperation.At next) {
        return to(next, edit -> {});
    }

    static StepResult to(CatalogOperation.At next, Consumer<CatalogEdit> change) {
        return new StepResult(edit -> next, null, "", change);
    }

    static StepResult done(String why, Consumer<CatalogEdit> change) {
        return new StepResult(null, PastOperation.Outcome.DONE, why, change);
    }

    static StepResult undone(String why, Consumer<CatalogEdit> change) {
        return new StepResult(null, PastOperation.Outcome.UNDONE, why, change);
    }

    public static StepResult failed(String why, Consumer<CatalogEdit> change) {
        return new StepResult(null, PastOperation.Outcome.FAILED, why, change);
    }

    public boolean stays() {
        return next == null && outcome == null;
    }
}
