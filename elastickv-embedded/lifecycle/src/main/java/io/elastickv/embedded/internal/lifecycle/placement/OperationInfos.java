package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.OperationInfo;
import io.elastickv.api.OperationInfo.Outcome;
import io.elastickv.api.PlannedOperation;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Converts the catalog's operations to the types of the public API. */
final class OperationInfos {

    private OperationInfos() {}

    /** Returns the running and the finished operations, sorted by ID. */
    static List<OperationInfo> of(CatalogState state) {
        List<OperationInfo> all = new ArrayList<>();
        state.past().forEach(past -> all.add(of(past)));
        state.running().values().forEach(running -> all.add(of(running)));
        all.sort((one, other) -> Long.compare(one.id(), other.id()));
        return List.copyOf(all);
    }

    static OperationInfo of(CatalogOperation running) {
        CatalogOperation.At at = running.at();
        String note = at.phase() + (at.note().isEmpty() ? "" : ": " + at.note());
        return new OperationInfo(
                running.id(),
                running.operation().kind(),
                shard(running.operation()),
                running.operation().slots(),
                running.operation().description(),
                running.reason(),
                running.by(),
                note,
                Instant.ofEpochMilli(running.startedMillis()),
                Optional.empty(),
                Outcome.RUNNING);
    }

    /** Describes a finished operation as it was when it started. */
    static OperationInfo begun(PastOperation past) {
        return of(past, "", Optional.empty(), Outcome.RUNNING);
    }

    static OperationInfo of(PastOperation past) {
        Outcome outcome = switch (past.outcome()) {
            case DONE -> Outcome.DONE;
            case UNDONE -> Outcome.UNDONE;
            case FAILED -> Outcome.FAILED;
        };
        return of(past, past.why(), Optional.of(Instant.ofEpochMilli(past.endedMillis())), outcome);
    }

    private static OperationInfo of(PastOperation past, String note, Optional<Instant> ended, Outcome outcome) {
        return new OperationInfo(
                past.id(),
                past.operation().kind(),
                shard(past.operation()),
                past.operation().slots(),
                past.operation().description(),
                past.reason(),
                past.by(),
                note,
                Instant.ofEpochMilli(past.startedMillis()),
                ended,
                outcome);
    }

    static PlannedOperation of(Plan.Step step) {
        return new PlannedOperation(
                step.operation().kind(),
                shard(step.operation()),
                step.operation().description(),
                step.rule().name(),
                step.reason());
    }

    private static OptionalInt shard(Operation operation) {
        return operation instanceof Operation.OfShard of && of.shard() != Catalog.GROUP
                ? OptionalInt.of(of.shard())
                : OptionalInt.empty();
    }
}
