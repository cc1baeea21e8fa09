package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.plan.model.Operation;

/** The step that transfers a shard's leadership and makes the new leader the preferred leader. */
final class TransferSteps extends Steps {
    private final Operation.TransferLeader transfer;

    TransferSteps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        super(operation, context, attempt);
        this.transfer = (Operation.TransferLeader) operation.operation();
    }

    @Override
    StepResult step() {
        String leader = context.leaderOf(transfer.shard());
        if (leader != null && !leader.equals(transfer.from()) && !leader.equals(transfer.to())) {
            return abort(leader + " has become the leader in the meantime");
        }
        if (context.isFading(transfer.to())) {
            return StepResult.undone(
                    "the disposable node " + transfer.to() + " is stopping or does not answer", edit -> {});
        }
        Answer answer = recordAnswer(actions.transfer(transfer.shard(), transfer.to()));
        return switch (answer.state()) {
            case DONE ->
                StepResult.done("", edit -> {
                    CatalogShard shard = edit.group(transfer.shard());
                    if (shard != null) {
                        edit.put(shard.preferring(transfer.to())
                                .with(shard.stamps().transferred(context.now())));
                    }
                });
            case REFUSED -> abort(answer.text());
            default -> StepResult.STAY;
        };
    }

    @Override
    StepResult abort(String why) {
        return StepResult.undone(why, this::stampFailure);
    }
}
