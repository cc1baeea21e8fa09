package io.elastickv.embedded.internal.hidden;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shard.OwnerScan;
import io.elastickv.embedded.internal.shard.OwnerScan.Finding;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the pages that collections no longer need, on the shards that this node leads (ADR 0057). Deleting a
 * collection removes only its head, so the sweeper looks for owner records whose head is gone. Thread-safe.
 *
 * <p>The sweeper works in rounds, each of which checks a limited number of collections for unused pages. A round starts
 * only after the removals of the previous round have ended. If a complete scan of a shard finds nothing to remove, the
 * sweeper skips that shard until the shard applies another command.
 */
public final class PageSweeper {
    private static final Logger LOG = LoggerFactory.getLogger(PageSweeper.class);

    /** The interval at which the node should call {@link #round}. */
    public static final long PERIOD_MILLIS = 200;

    /** The number of owner records that one round examines. The shards share this number. */
    private static final int OWNERS_PER_ROUND = 500;

    private static final int MIN_OWNERS_PER_SHARD = 16;

    /** The number of transactions in which one round deletes detached pages, a few hundred pages in each. */
    private static final int RECLAIMS_PER_ROUND = 4;

    private static final long NEVER = -1;

    private static final class Progress {
        final OwnerScan scan = new OwnerScan();

        /** The applied index at the start of the current scan, or {@link #NEVER} if the scan has found work. */
        long startIndex = NEVER;

        /** The applied index at which the shard is known to have no unused pages. */
        long cleanIndex = NEVER;
    }

    private final Store store;
    private final Executor readers;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile boolean scanning;

    /** The progress by shard ID. Used only by the thread that has set {@link #running}. */
    private final Map<Integer, Progress> progress = new HashMap<>();

    /** @param readers runs the scans, which must not run on an event loop */
    public PageSweeper(Store store, Executor readers) {
        this.store = store;
        this.readers = readers;
    }

    /** Returns whether the last round found a shard that needed a scan. */
    public boolean isScanning() {
        return scanning;
    }

    /** Starts a round on the given replicas, unless the previous round is still in progress. Does not block. */
    public void round(List<ShardStateMachine> led) {
        if (!store.isActive(ClusterFeature.COLLECTIONS) || !running.compareAndSet(false, true)) {
            return;
        }
        Futures.consume(Futures.guarded(() -> start(led)), done -> running.set(false), failure -> {
            LOG.debug("unused pages of collections could not be removed; a later round tries again", failure);
            running.set(false);
        });
    }

    private CompletableFuture<Boolean> start(List<ShardStateMachine> led) {
        progress.keySet().retainAll(led.stream().map(ShardStateMachine::shardId).toList());
        List<ShardStateMachine> changed = led.stream()
                .filter(shard -> progressOf(shard).cleanIndex != shard.appliedIndex())
                .toList();
        scanning = !changed.isEmpty();
        return changed.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : CompletableFuture.supplyAsync(() -> scan(changed), readers).thenCompose(this::remove);
    }

    private Progress progressOf(ShardStateMachine shard) {
        return progress.computeIfAbsent(shard.shardId(), id -> new Progress());
    }

    private List<Finding> scan(List<ShardStateMachine> shards) {
        List<Finding> findings = new ArrayList<>();
        for (ShardStateMachine shard : shards) {
            Progress own = progressOf(shard);
            if (own.scan.isAtStart()) {
                own.startIndex = shard.appliedIndex();
            }
            List<Finding> found =
                    own.scan.next(shard, Math.max(MIN_OWNERS_PER_SHARD, OWNERS_PER_ROUND / shards.size()));
            if (!found.isEmpty()) {
                own.startIndex = NEVER;
            }
            own.cleanIndex = own.scan.isAtStart() ? own.startIndex : NEVER;
            findings.addAll(found);
        }
        return findings;
    }

    private CompletableFuture<Boolean> remove(List<Finding> findings) {
        List<CompletableFuture<?>> removals = new ArrayList<>();
        List<Bytes> withDetachedPages = new ArrayList<>();
        Map<Bytes, CompletableFuture<Optional<KeyInfo>>> markers = new HashMap<>();
        for (Finding owner : findings) {
            switch (owner.state()) {
                case ORPHANED -> removals.add(drop(owner));
                case HAS_DETACHED_PAGES -> withDetachedPages.add(owner.key());
                case IMPORTING ->
                    removals.add(markers.computeIfAbsent(owner.value(), store.async()::metadata)
                            .thenCompose(marker ->
                                    marker.isPresent() ? CompletableFuture.completedFuture(true) : drop(owner)));
            }
        }
        removals.add(reclaim(withDetachedPages, RECLAIMS_PER_ROUND));
        return CompletableFuture.allOf(removals.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> true);
    }

    private CompletableFuture<Boolean> drop(Finding owner) {
        return store.write(
                        new HiddenCommand.DropPages(KeySlot.of(owner.key()), Owner.idOf(owner.key()), owner.version()))
                .thenApply(result -> true);
    }

    /** Deletes detached pages of the given collections, in at most {@code transactions} consecutive transactions. */
    private CompletableFuture<Boolean> reclaim(List<Bytes> owners, int transactions) {
        if (owners.isEmpty() || transactions == 0) {
            return CompletableFuture.completedFuture(true);
        }
        return store.async()
                .transact(transaction -> {
                    NodeInternals.allowOnFullNode(transaction);
                    return Owner.reclaim(transaction, owners.get(0));
                })
                .thenCompose(more -> reclaim(more ? owners : owners.subList(1, owners.size()), transactions - 1));
    }
}
