package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver.Changes;
import io.elastickv.embedded.internal.placement.plan.Operation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes one step of every running operation and combines the results into one catalog change. */
final class Stepping {

    private static final Logger LOG = LoggerFactory.getLogger(Stepping.class);
    private static final String STALLED = "no progress for ";

    private final Executor executor;
    private final Map<Long, Attempt> attempts = new TreeMap<>();

    Stepping(Executor executor) {
        this.executor = executor;
    }

    /**
     * Discards the state of all attempts. Afterwards, every step assumes that a request from another driver may still
     * take effect.
     */
    void forget() {
        attempts.clear();
    }

    /** Registers a newly started operation, whose first step no driver has tried yet. */
    void isNew(CatalogOperation operation, long now) {
        attempts.put(operation.id(), new Attempt(operation.at().number(), true, now));
    }

    void refused(Operation operation, RefusedException why) {
        LOG.debug("the planned operation '{}' was not started: {}", operation.description(), why.getMessage());
    }

    /** Returns the progress descriptions by operation id. */
    Map<Long, String> progress() {
        Map<Long, String> progress = new TreeMap<>();
        attempts.forEach((id, attempt) -> progress.put(id, attempt.text()));
        return progress;
    }

    /** Executes one step of every running operation and returns the resulting catalog change. */
    CatalogEdit pass(Scene scene, Changes changes) {
        attempts.keySet().retainAll(scene.catalog().running().keySet());
        Map<CatalogOperation, CompletableFuture<Advance>> results = new LinkedHashMap<>();
        for (CatalogOperation operation : scene.catalog().running().values()) {
            Attempt attempt = attempt(operation, scene.now());
            results.put(operation, CompletableFuture.supplyAsync(() -> step(operation, scene, attempt), executor));
        }
        List<Map.Entry<CatalogOperation, Advance>> advances = new ArrayList<>();
        results.forEach((operation, result) -> advances.add(Map.entry(operation, joined(result))));
        if (!fit(advances, scene)) {
            // At least one result would make the catalog inconsistent. Fail only the affected operations, so that the
            // other operations can continue.
            advances.replaceAll(one -> Map.entry(one.getKey(), valid(one, scene)));
        }
        CatalogEdit edit = scene.catalog().edit();
        for (Map.Entry<CatalogOperation, Advance> advance : advances) {
            take(advance.getKey(), advance.getValue(), scene, edit, changes);
        }
        return edit;
    }

    private static Advance joined(CompletableFuture<Advance> result) {
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    private static boolean fit(List<Map.Entry<CatalogOperation, Advance>> advances, Scene scene) {
        CatalogEdit all = scene.catalog().edit();
        advances.forEach(one -> take(one.getKey(), one.getValue(), scene, all));
        try {
            if (!all.isEmpty()) {
                scene.catalog().apply(all.toDelta(scene.now()));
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
    void abandon(long id, Scene scene, CatalogEdit edit, Changes changes) throws RefusedException {
        CatalogOperation operation = scene.catalog().running().get(id);
        if (operation == null) {
            throw new RefusedException("no operation " + id + " is running");
        }
        Attempt attempt = attempt(operation, scene.now());
        Advance advance = Steps.of(operation.operation())
                .giveUp(operation, scene, attempt, "an operator has abandoned the operation");
        if (advance.stays()) {
            throw new RefusedException("operation " + id + " cannot be abandoned at its current step ("
                    + operation.at().phase()
                    + "): either the operation can only go forward, or it is not known yet whether"
                    + " it can be undone. Wait for it to finish, or try again later");
        }
        take(operation, advance, scene, edit, changes);
    }

    private Attempt attempt(CatalogOperation operation, long now) {
        Attempt known = attempts.get(operation.id());
        if (known == null || known.number() != operation.at().number()) {
            known = new Attempt(operation.at().number(), false, now);
            attempts.put(operation.id(), known);
        }
        return known;
    }

    private static Advance step(CatalogOperation operation, Scene scene, Attempt attempt) {
        Steps steps = Steps.of(operation.operation());
        try {
            Advance advance = steps.step(operation, scene, attempt);
            long limit = limitMillis(operation, scene.settings());
            if (!advance.stays() || !attempt.hasStalled(limit, scene.now())) {
                return advance;
            }
            String why = STALLED + limit / 1000 + " s" + (attempt.text().isEmpty() ? "" : ": " + attempt.text());
            advance = mayStillComplete(steps, operation, scene)
                    ? Advance.STAY
                    : steps.giveUp(operation, scene, attempt, why);
            if (advance.stays() && attempt.isFirstStall()) {
                LOG.warn(
                        "operation {} ({}) is stalled but cannot be aborted at its current step,"
                                + " so the driver keeps retrying: {}",
                        operation.id(),
                        operation.operation().description(),
                        why);
                return operation.at().note().isEmpty()
                        ? Advance.to(operation.at().noting(why))
                        : Advance.STAY;
            }
            return advance;
        } catch (RuntimeException e) {
            LOG.error(
                    "a step of operation {} ({}) threw an exception and will be retried",
                    operation.id(),
                    operation.operation().description(),
                    e);
            return Advance.STAY;
        }
    }

    private static boolean mayStillComplete(Steps steps, CatalogOperation operation, Scene scene) {
        DriverSettings settings = scene.settings();
        // Wait no longer than the grace period. After that, the replicas on lost nodes must be replaced, which is
        // impossible while this operation keeps the shards busy.
        long maxWaitMillis =
                Math.min(settings.halfDoneMillis(), settings.planning().graceMillis());
        return steps.isHalfDone(operation) && scene.now() - scene.tenure().seenSince(operation) < maxWaitMillis;
    }

    private static Advance valid(Map.Entry<CatalogOperation, Advance> one, Scene scene) {
        return fit(List.of(one), scene)
                ? one.getValue()
                : Advance.failed("the result of the operation contradicts the rest of the catalog", edit -> {});
    }

    private void take(CatalogOperation operation, Advance advance, Scene scene, CatalogEdit edit, Changes changes) {
        take(operation, advance, scene, edit).forEach(past -> {
            changes.ended.add(past);
            attempts.remove(past.id());
        });
        if (advance.next() != null && !isSame(operation, edit)) {
            attempts.put(operation.id(), new Attempt(operation.at().number() + 1, true, scene.now()));
        }
    }

    private static boolean isSame(CatalogOperation operation, CatalogEdit edit) {
        CatalogOperation after = edit.operation(operation.id());
        return after != null && after.at().number() == operation.at().number();
    }

    private static List<PastOperation> take(
            CatalogOperation operation, Advance advance, Scene scene, CatalogEdit edit) {
        Function<CatalogEdit, CatalogOperation.At> next = advance.next();
        if (next != null) {
            edit.put(operation.at(next.apply(edit)));
        }
        advance.change().accept(edit);
        if (advance.outcome() == null) {
            return List.of();
        }
        PastOperation past = operation.ended(advance.outcome(), advance.why(), scene.now());
        edit.end(past);
        return List.of(past);
    }

    /** Returns the time for which the operation may stay at its current step without progress. */
    private static long limitMillis(CatalogOperation operation, DriverSettings settings) {
        Phase phase = operation.at().phase();
        return phase == Phase.TRANSFER || phase == Phase.HAND_OVER ? settings.transferMillis() : settings.stallMillis();
    }
}
