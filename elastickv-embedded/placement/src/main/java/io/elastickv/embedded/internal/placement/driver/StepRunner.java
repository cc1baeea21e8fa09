package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver.Changes;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes one step of every running operation and combines the results into one catalog change. */
final class StepRunner {

    private static final Logger LOG = LoggerFactory.getLogger(StepRunner.class);
    private static final String STALLED = "no progress for ";

    /**
     * The time without progress after which a step that copies no data is aborted if a hand-over needs the group. The
     * planner then decides again. For example, a removal may be stuck because another voter has crashed meanwhile.
     */
    private static final long HAND_OVER_STALL_MILLIS = 3_000;

    private static final Set<Phase> SHORT_PHASES =
            EnumSet.of(Phase.REMOVE, Phase.TAKE_BACK, Phase.TRANSFER, Phase.HAND_OVER);

    private final Executor executor;
    private final Environment environment;
    private final Map<Long, StepAttempt> attempts = new TreeMap<>();

    StepRunner(Environment environment, Executor executor) {
        this.environment = environment;
        this.executor = executor;
    }

    /**
     * Forgets which requests this placement driver has sent for the running operations. The driver then behaves as if
     * it had just taken over from another driver. For each operation, the driver assumes that an earlier request for
     * the current step may still take effect.
     */
    void forget() {
        attempts.clear();
    }

    /** Registers a newly started operation, whose first step no driver has tried yet. */
    void isNew(CatalogOperation operation, long now) {
        attempts.put(operation.id(), new StepAttempt(operation.at().number(), true, now));
    }

    void refused(Operation operation, RefusedException why) {
        LOG.debug("the planned operation '{}' was not started: {}", operation.description(), why.getMessage());
    }

    /** Executes one step of every running operation and returns the resulting catalog change. */
    CatalogEdit pass(DriverContext context, LongSupplier clock, Changes changes) {
        attempts.keySet().retainAll(context.catalog().running().keySet());
        Map<CatalogOperation, CompletableFuture<StepResult>> results = new LinkedHashMap<>();
        boolean handsOver = context.catalog().nodes().keySet().stream().anyMatch(context::isDeparting);
        for (CatalogOperation operation : context.catalog().running().values()) {
            boolean givesWay = handsOver && Rule.isOptional(operation.by());
            StepAttempt attempt = attempt(operation, context.now());
            results.put(
                    operation,
                    CompletableFuture.supplyAsync(() -> step(operation, context, attempt, givesWay), executor));
        }
        List<Map.Entry<CatalogOperation, StepResult>> advances = new ArrayList<>();
        results.forEach((operation, result) -> advances.add(Map.entry(operation, joined(result))));
        if (!fit(advances, context)) {
            // Recording all step results would make the catalog inconsistent. Check each result alone, and fail only
            // the operations whose results are invalid, so that the other operations can continue.
            advances.replaceAll(one -> Map.entry(one.getKey(), valid(one, context)));
        }
        CatalogEdit edit = context.catalog().edit();
        DriverContext afterwards = context.at(clock.getAsLong());
        for (Map.Entry<CatalogOperation, StepResult> advance : advances) {
            take(advance.getKey(), advance.getValue(), afterwards, edit, changes);
        }
        return edit;
    }

    private StepResult joined(CompletableFuture<StepResult> result) {
        try {
            return environment.join(result);
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    private static boolean fit(List<Map.Entry<CatalogOperation, StepResult>> advances, DriverContext context) {
        CatalogEdit all = context.catalog().edit();
        advances.forEach(one -> take(one.getKey(), one.getValue(), context, all));
        try {
            if (!all.isEmpty()) {
                context.catalog().apply(all.toDelta(context.now()));
            }
            return true;
        } catch (IllegalArgumentException e) {
            LOG.error(
                    "the results of placement steps cannot be recorded"
                            + " because they would make the catalog inconsistent",
                    e);
            return false;
        }
    }

    /**
     * Aborts an operation at an operator's request.
     *
     * @throws RefusedException if no operation with this id is running, or the operation cannot be aborted at its
     *     current step
     */
    void abandon(long id, DriverContext context, CatalogEdit edit, Changes changes) throws RefusedException {
        CatalogOperation operation = context.catalog().running().get(id);
        if (operation == null) {
            throw new RefusedException("no operation " + id + " is running");
        }
        StepAttempt attempt = attempt(operation, context.now());
        StepResult advance = Steps.of(operation, context, attempt).abort("an operator has abandoned the operation");
        if (advance.stays()) {
            throw new RefusedException("operation " + id + " cannot be abandoned at its current step ("
                    + operation.at().phase()
                    + "): either the operation can only go forward because its changes cannot be undone, or"
                    + " it is not known yet whether they can be undone. Wait for the operation to finish,"
                    + " or try again later");
        }
        take(operation, advance, context, edit, changes);
    }

    private StepAttempt attempt(CatalogOperation operation, long now) {
        StepAttempt known = attempts.get(operation.id());
        if (known == null || known.number() != operation.at().number()) {
            known = new StepAttempt(operation.at().number(), false, now);
            attempts.put(operation.id(), known);
        }
        return known;
    }

    private static StepResult step(
            CatalogOperation operation, DriverContext context, StepAttempt attempt, boolean givesWay) {
        Steps steps = Steps.of(operation, context, attempt);
        try {
            StepResult advance =
                    givesWay ? steps.giveWay("the hand-over of a disposable node comes first") : StepResult.STAY;
            if (advance.stays()) {
                advance = steps.step();
            }
            long limit = limitMillis(operation, context);
            if (!advance.stays() || !attempt.hasStalled(limit, context.now())) {
                return advance;
            }
            String why = STALLED + limit / 1000 + " s" + (attempt.text().isEmpty() ? "" : ": " + attempt.text());
            advance = mayStillComplete(steps, operation, context) ? StepResult.STAY : steps.abort(why);
            if (advance.stays() && attempt.isFirstStall()) {
                LOG.warn(
                        "operation {} ({}) is stalled but cannot be aborted at its current step,"
                                + " so the placement driver keeps retrying: {}",
                        operation.id(),
                        operation.operation().description(),
                        why);
                return operation.at().note().isEmpty()
                        ? StepResult.to(operation.at().noting(why))
                        : StepResult.STAY;
            }
            return advance;
        } catch (RuntimeException e) {
            LOG.error(
                    "a step of operation {} ({}) threw an exception and will be retried",
                    operation.id(),
                    operation.operation().description(),
                    e);
            return StepResult.STAY;
        }
    }

    private static boolean mayStillComplete(Steps steps, CatalogOperation operation, DriverContext context) {
        DriverSettings settings = context.settings();
        // A half-done operation may be waiting for a node that is down. Limit this wait to the grace period, which is
        // the time after which a down node's replicas must be replaced. Waiting longer would block the replacement,
        // because a shard can run only one operation at a time. A disposable node has its own, shorter grace period.
        long maxWaitMillis =
                Math.min(settings.halfDoneMillis(), settings.planning().graceMillis());
        return steps.isHalfDone()
                && !context.awaitsHandOver(operation.operation())
                && context.now() - context.period().seenSince(operation) < maxWaitMillis;
    }

    private static StepResult valid(Map.Entry<CatalogOperation, StepResult> one, DriverContext context) {
        return fit(List.of(one), context)
                ? one.getValue()
                : StepResult.failed("the result of the operation contradicts the rest of the catalog", edit -> {});
    }

    private void take(
            CatalogOperation operation, StepResult advance, DriverContext context, CatalogEdit edit, Changes changes) {
        take(operation, advance, context, edit).forEach(past -> {
            changes.ended.add(past);
            attempts.remove(past.id());
        });
        if (advance.next() != null && !isSame(operation, edit)) {
            attempts.put(operation.id(), new StepAttempt(operation.at().number() + 1, true, context.now()));
        }
    }

    private static boolean isSame(CatalogOperation operation, CatalogEdit edit) {
        CatalogOperation after = edit.operation(operation.id());
        return after != null && after.at().number() == operation.at().number();
    }

    private static List<PastOperation> take(
            CatalogOperation operation, StepResult advance, DriverContext context, CatalogEdit edit) {
        Function<CatalogEdit, CatalogOperation.At> next = advance.next();
        if (next != null) {
            edit.put(operation.at(next.apply(edit)));
        }
        advance.change().accept(edit);
        if (advance.outcome() == null) {
            return List.of();
        }
        PastOperation past = operation.ended(advance.outcome(), advance.why(), context.now());
        edit.end(past);
        return List.of(past);
    }

    /** Returns the time for which the operation may stay at its current step without progress. */
    private static long limitMillis(CatalogOperation operation, DriverContext context) {
        Phase phase = operation.at().phase();
        if (SHORT_PHASES.contains(phase) && context.awaitsHandOver(operation.operation())) {
            return HAND_OVER_STALL_MILLIS;
        }
        DriverSettings settings = context.settings();
        return phase == Phase.TRANSFER || phase == Phase.HAND_OVER ? settings.transferMillis() : settings.stallMillis();
    }
}
