package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;

/**
 * The steps of the operations that change only the catalog (the cluster's metadata). There are three such operations:
 *
 * <ul>
 *   <li>starting the special handling of a hot key
 *   <li>ending that special handling
 *   <li>removing a drained node from the cluster
 * </ul>
 */
final class RecordSteps extends Steps {
    RecordSteps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        super(operation, context, attempt);
    }

    @Override
    StepResult step() {
        if (operation.operation() instanceof Operation.RelieveKey relieve) {
            RelievedKey key = new RelievedKey(relieve.slot(), relieve.key());
            return StepResult.done("", edit -> edit.update(relieve.shard(), shard -> shard.relieving(key)));
        }
        if (operation.operation() instanceof Operation.EndRelief end) {
            RelievedKey key = new RelievedKey(end.slot(), end.key());
            return StepResult.done("", edit -> edit.update(end.shard(), shard -> shard.notRelieving(key)));
        }
        return release((Operation.ReleaseNode) operation.operation());
    }

    private StepResult release(Operation.ReleaseNode release) {
        CatalogNode node = context.catalog().nodes().get(release.node());
        if (node == null) {
            return StepResult.done("", edit -> {});
        }
        if (node.lifecycle() != NodeState.Lifecycle.DRAINING) {
            return StepResult.undone("the node is no longer draining", edit -> {});
        }
        String why = context.whyNotEmpty(release.node());
        if (why != null) {
            recordAnswer(Answer.later(why));
            return StepResult.STAY;
        }
        return StepResult.done("", edit -> context.remove(release.node(), edit));
    }

    @Override
    StepResult abort(String why) {
        return StepResult.undone(why, edit -> {});
    }
}
