package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import java.util.ArrayList;
import java.util.List;

/** A validated {@link Batch}, converted to a command for one slot. The command does not include the batch's fences. */
public record SlotBatch(int slot, Command.AtomicBatch command, int bytes) {
    public static SlotBatch of(Batch batch) {
        List<Command.Requirement> requirements = new ArrayList<>();
        List<Command.Step> steps = new ArrayList<>();
        List<byte[]> keys = new ArrayList<>();
        long bytes = 0;
        for (Batch.Requirement requirement : batch.requirements()) {
            byte[] key = ApiMapping.checkKey(requirement.key());
            keys.add(key);
            requirements.add(new Command.Requirement(key, ApiMapping.toCommand(requirement.condition())));
            bytes += key.length + ApiMapping.bytesOf(requirement.condition());
        }
        for (Batch.Action step : batch.actions()) {
            byte[] key = ApiMapping.checkKey(step.key());
            keys.add(key);
            bytes += key.length;
            if (step instanceof Batch.Get) {
                steps.add(new Command.Get(key));
            } else if (step instanceof Batch.Delete) {
                steps.add(new Command.Delete(key, Precondition.ALWAYS, false));
            } else if (step instanceof Batch.Expire expire) {
                if (expire.expiry() instanceof Expiry.Keep) {
                    throw ApiMapping.invalid("expiry = keep: not allowed in an expire step; pass the new expiry");
                }
                steps.add(new Command.Expire(key, ApiMapping.toCommand(expire.expiry()), ExpiryRule.ALWAYS));
            } else if (step instanceof Batch.Increment increment) {
                steps.add(new Command.IncrementOrCreate(
                        key, increment.delta(), ApiMapping.toCommand(increment.expiryOfNew())));
            } else if (step instanceof Batch.Put put) {
                PutOptions options = put.options();
                byte[] value = ApiMapping.checkValue(put.value());
                bytes += value.length + ApiMapping.bytesOf(options.condition());
                steps.add(new Command.Put(
                        key,
                        value,
                        ApiMapping.toCommand(options.condition()),
                        ApiMapping.toCommand(options.expiry()),
                        options.returnsPrevious()));
            }
        }
        if (keys.isEmpty()) {
            throw ApiMapping.invalid("the batch is empty; add at least one requirement or step");
        }
        ApiMapping.checkBatchBytes(bytes);
        if (!ApiMapping.inOneSlot(keys)) {
            throw ApiMapping.invalid(
                    Reason.CROSS_SLOT,
                    "the keys of the batch are in different slots; give all"
                            + " keys the same {hash tag} so that they share a slot");
        }
        return new SlotBatch(KeySlot.of(keys.get(0)), new Command.AtomicBatch(requirements, steps), (int) bytes);
    }

    public static BatchResult result(CommandResult result) {
        if (!(result instanceof CommandResult.BatchDone done)) {
            throw ShardCalls.unexpected(-1, result);
        }
        return new BatchResult(
                done.applied(), done.results().stream().map(ApiMapping::toApi).toList());
    }
}
