package io.elastickv.embedded.internal.client;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.lock.state.Leases;
import io.elastickv.embedded.internal.routing.Router;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds out whether a write was rejected because a fence was lost. A fence makes a write conditional on still holding a
 * lock, and is lost when that lock grant ends. A lost fence never becomes valid again, so the check can run after the
 * write.
 */
public final class Fences {
    private Fences() {}

    /**
     * Returns the first fence that is certainly lost. A fence names a lock and a fencing token, and is lost once the
     * lock is no longer held with that token. A fence that cannot be checked within the store's timeout counts as not
     * lost, so the returned future never fails.
     */
    public static CompletableFuture<Optional<Fence>> firstLost(Store store, Collection<Fence> fences) {
        return Futures.all(fences.stream().map(fence -> ifLost(store, fence)))
                .thenApply(checked -> checked.stream().flatMap(Optional::stream).findFirst());
    }

    private static CompletableFuture<Optional<Fence>> ifLost(Store store, Fence fence) {
        byte[] key = Leases.keyOf(ApiMapping.checkName(fence.name()));
        Command check = new Command.AtomicBatch(
                List.of(new Command.Requirement(key, new Precondition.Held(fence.token()))), List.of());
        return store.write(KeySlot.of(key), check, Router.ALWAYS_ADMITTED)
                .handle((result, failure) -> result instanceof CommandResult.BatchDone done && !done.applied()
                        ? Optional.of(fence)
                        : Optional.empty());
    }

    /**
     * Returns the result of a batch that is conditional on holding locks (fences). If the batch was not applied and one
     * of the locks is no longer held, the result is marked as {@link BatchResult#fenceLost}.
     */
    public static CompletableFuture<BatchResult> explain(Store store, Batch batch, BatchResult result) {
        if (result.applied()) {
            return CompletableFuture.completedFuture(result);
        } else if (batch.requirements().isEmpty()) {
            return CompletableFuture.completedFuture(BatchResult.ofLostFence());
        }
        return firstLost(store, batch.fences())
                .thenApply(lost -> lost.isPresent() ? BatchResult.ofLostFence() : result);
    }
}
