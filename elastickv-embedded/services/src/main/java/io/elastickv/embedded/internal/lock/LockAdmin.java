package io.elastickv.embedded.internal.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.api.LockHolder;
import io.elastickv.api.LockInfo;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lists the locks of the cluster and forces locks open. Each operation ends within the timeout of the given store. */
public final class LockAdmin {
    private LockAdmin() {}

    /** Returns the locks, semaphores and elections that have holders or waiters, ordered by name. */
    public static CompletableFuture<List<LockInfo>> list(Store store) {
        long deadlineNanos = store.deadlineNanos();
        return store.whenActive(ClusterFeature.INVENTORY)
                .thenCompose(active ->
                        listFrom(store, new CoordinationQuery.Locks(0, new byte[0]), new ArrayList<>(), deadlineNanos));
    }

    private static CompletableFuture<List<LockInfo>> listFrom(
            Store store, CoordinationQuery.Locks query, List<LockInfo> found, long deadlineNanos) {
        return store.until(deadlineNanos)
                .read(query, CoordinationAnswer.Locks.class)
                .thenCompose(page -> {
                    page.locks().forEach(lock -> found.add(toApi(lock)));
                    if (page.nextSlot() < KeySlot.COUNT) {
                        CoordinationQuery.Locks next = new CoordinationQuery.Locks(page.nextSlot(), page.afterName());
                        return listFrom(store, next, found, deadlineNanos);
                    }
                    found.sort(Comparator.comparing(LockInfo::name));
                    return CompletableFuture.completedFuture(List.copyOf(found));
                });
    }

    /** Ends the grants of all holders of a lock, and returns the number of these grants. */
    public static CompletableFuture<Integer> forceRelease(Store store, String name) {
        byte[] encoded = ApiMapping.checkName(name);
        long deadlineNanos = store.deadlineNanos();
        return store.whenActive(ClusterFeature.INVENTORY)
                .thenCompose(active -> store.until(deadlineNanos)
                        .write(new CoordinationCommand.ForceRelease(KeySlot.of(encoded), encoded)))
                .thenApply(result -> Math.toIntExact(((CommandResult.Count) result).count()));
    }

    private static LockInfo toApi(CoordinationAnswer.Lock lock) {
        String name = new String(lock.name(), UTF_8);
        return new LockInfo(
                name, lock.holders().stream().map(holder -> toApi(name, holder)).toList(), lock.waiters());
    }

    static LockHolder toApi(String name, CoordinationAnswer.Holder holder) {
        return new LockHolder(
                holder.owner(), new Fence(name, holder.token()), holder.permits(), UnsafeBytes.wrap(holder.value()));
    }
}
