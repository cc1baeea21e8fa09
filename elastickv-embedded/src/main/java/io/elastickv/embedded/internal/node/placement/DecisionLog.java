package io.elastickv.embedded.internal.node.placement;

import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.driver.EventSink;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the placement driver's decisions to the log of the node on which the driver runs. */
final class DecisionLog implements EventSink {

    private static final Logger LOG = LoggerFactory.getLogger("io.elastickv.placement");

    private final String self;

    DecisionLog(String self) {
        this.self = self;
    }

    @Override
    public void began(CatalogOperation operation) {
        LOG.info(
                "node {}: operation {} started: {} ({}: {})",
                self,
                operation.id(),
                operation.operation().description(),
                operation.by(),
                operation.reason());
    }

    @Override
    public void ended(PastOperation operation) {
        LOG.info(
                "node {}: operation {} ended as {} after {} ms: {}{}",
                self,
                operation.id(),
                operation.outcome(),
                operation.endedMillis() - operation.startedMillis(),
                operation.operation().description(),
                operation.why().isEmpty() ? "" : ": " + operation.why());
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
