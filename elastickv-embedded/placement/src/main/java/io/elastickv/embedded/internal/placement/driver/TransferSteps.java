package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.model.Operation;

/** The step that transfers a shard's leadership and makes the new leader the preferred leader. */
final class TransferSteps implements Steps {

    @Override
    public CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return CatalogOperation.At.first(Phase.TRANSFER, now);
    }

    @Override
    public StepResult step(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        Operation.TransferLeader transfer = (Operation.TransferLeader) operation.operation();
        String leader = context.leaderOf(transfer.shard());
        if (leader != null && !leader.equals(transfer.from()) && !leader.equals(transfer.to())) {
            return undone(transfer, context, leader + " has become the leader in the meantime");
        }
        if (context.isFading(transfer.to())) {
            return StepResult.undone(
                    "the disposable node " + transfer.to() + " is stopping or does not answer", edit -> {});
        }
        Answer answer =
                attempt.recordAnswer(context.actions().transfer(transfer.shard(), transfer.to()), context.now());
        return switch (answer.state()) {
            case DONE ->
                StepResult.done("", edit -> {
                    CatalogShard shard = edit.group(transfer.shard());
                    if (shard != null) {
                        edit.put(shard.preferring(transfer.to())
                                .with(shard.stamps().transferred(context.now())));
                    }
                });
            case REFUSED -> undone(transfer, context, answer.text());
            default -> StepResult.STAY;
        };
    }

    @Override
    public StepResult abort(CatalogOperation operation, DriverContext context, StepAttempt attempt, String why) {
        return undone((Operation.TransferLeader) operation.operation(), context, why);
    }

    private static StepResult undone(Operation.TransferLeader transfer, DriverContext context, String why) {
        return StepResult.undone(why, edit -> Steps.stampFailure(edit, transfer.shard(), context.now()));
    }
}
