package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.driver.EventSink;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Writes the placement driver's decisions to the log of the node on which the driver runs. */
final class DecisionLog implements EventSink {

    private static final Logger LOG = LoggerFactory.getLogger("io.elastickv.placement");

    private final String self;

    DecisionLog(String self) {
        this.self = self;
    }

    @Override
    public void began(CatalogOperation operation) {
        LOG.atLevel(isRoutine(operation.operation(), operation.by()) ? Level.DEBUG : Level.INFO)
                .log(
                        "node {}: operation {} started: {} ({}: {})",
                        self,
                        operation.id(),
                        operation.operation().description(),
                        operation.by(),
                        operation.reason());
    }

    @Override
    public void ended(PastOperation operation) {
        boolean quiet =
                operation.outcome() == PastOperation.Outcome.DONE && isRoutine(operation.operation(), operation.by());
        LOG.atLevel(quiet ? Level.DEBUG : Level.INFO)
                .log(
                        "node {}: operation {} ended as {} after {} ms: {}{}",
                        self,
                        operation.id(),
                        operation.outcome(),
                        operation.endedMillis() - operation.startedMillis(),
                        operation.operation().description(),
                        operation.why().isEmpty() ? "" : ": " + operation.why());
    }

    /** Returns whether the operation is of a kind that the planner runs for many shards when a node starts or stops. */
    private static boolean isRoutine(Operation operation, String by) {
        return Rule.isRule(by)
                && !(operation instanceof Operation.ReplaceDeadReplica
                        || operation instanceof Operation.SplitShard
                        || operation instanceof Operation.MergeShards
                        || operation instanceof Operation.OfKey);
    }

    @Override
    public void decided(String what) {
        LOG.info("node {}: {}", self, what);
    }

    @Override
    public void warned(String problem) {
        LOG.warn("node {}: {}", self, problem);
    }
}
