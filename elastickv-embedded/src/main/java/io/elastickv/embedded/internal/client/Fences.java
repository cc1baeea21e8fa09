package io.elastickv.embedded.internal.client;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.servicestate.Leases;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Finds out whether a lost fence has prevented a write. A lost fence stays lost, so the check may follow the write. */
public final class Fences {
    private Fences() {}

    /**
     * Returns the first of the fences that is certainly lost. A fence that cannot be checked within the store's timeout
     * does not count as lost, so the future never fails.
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

    /** Returns the result of a fenced batch, marked as {@link BatchResult#fenceLost} if a fence is lost. */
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
