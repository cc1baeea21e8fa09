package io.elastickv.embedded.internal.lock;

import io.elastickv.api.KeySlot;
import io.elastickv.api.LockHolder;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.ShardPolls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the leader of an election with a long poll. The next poll starts when the listener has returned, so a slow
 * listener skips leaders instead of building up a backlog. Thread-safe.
 */
final class LeaderObserver implements Watch.Registration {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderObserver.class);

    private final Store store;
    private final String name;
    private final Consumer<Optional<LockHolder>> listener;
    private final Executor listeners;
    private volatile boolean closed;

    LeaderObserver(Store store, String name, Consumer<Optional<LockHolder>> listener, Executor listeners) {
        this.store = store.direct();
        this.name = name;
        this.listener = listener;
        this.listeners = listeners;
    }

    /**
     * Reads the current leader of an election. If that leader's fencing token equals {@code knownToken}, the read first
     * waits briefly for a new leader.
     */
    static CompletableFuture<Optional<LockHolder>> read(Store store, String name, long knownToken) {
        byte[] encoded = ApiMapping.checkName(name);
        long deadlineNanos = store.deadlineNanos();
        return store.whenActive(ClusterFeature.ELECTIONS)
                .thenCompose(active -> store.until(deadlineNanos)
                        .read(
                                new CoordinationQuery.FirstHolder(KeySlot.of(encoded), encoded, knownToken),
                                CoordinationAnswer.Holder.class))
                .thenApply(first -> first.token() > 0 ? Optional.of(LockAdmin.toApi(name, first)) : Optional.empty());
    }

    void poll(long knownToken) {
        if (closed || store.hasEnded()) {
            return;
        }
        ShardPolls.send(
                store,
                through -> read(through, name, knownToken),
                leader -> {
                    long token = leader.map(holder -> holder.fence().token()).orElse(0L);
                    if (token == knownToken) {
                        poll(token);
                    } else {
                        listeners.execute(() -> deliver(leader, token));
                    }
                },
                () -> poll(knownToken));
    }

    private void deliver(Optional<LockHolder> leader, long token) {
        try {
            if (!closed) {
                listener.accept(leader);
            }
        } catch (Throwable e) { // Listeners written in other JVM languages can throw checked exceptions.
            LOG.error("an observer of election {} threw an exception", name, e);
        }
        poll(token);
    }

    @Override
    public void close() {
        closed = true;
    }
}
