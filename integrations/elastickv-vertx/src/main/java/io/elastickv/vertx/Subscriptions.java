package io.elastickv.vertx;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Watch;
import io.vertx.core.Completable;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the event bus which instances consume an address. Each consumer is an ephemeral entry in the partition of its
 * address. The entries of an instance count only while that instance is a member. Thread-safe, because only the worker
 * uses the state.
 */
final class Subscriptions {
    private final String id;
    private final Worker worker;
    private final Executor eventLoop;
    private final OwnEntries entries;
    private final Membership membership;
    private final Propagation propagation;

    /** The sort key is the instance's ID, a slash and the consumer's sequence number. The value is empty. */
    private final PartitionedMap<String, String, String> stored;

    private final Map<String, Set<RegistrationInfo>> own = new HashMap<>();
    private final Map<String, Route> routes = new HashMap<>();
    private volatile Watch.@Nullable Registration watch;
    private volatile boolean closed;
    volatile RegistrationListener listener = new RegistrationListener() {};

    Subscriptions(
            ElastickvNode node,
            String id,
            Worker worker,
            Executor eventLoop,
            OwnEntries entries,
            Membership membership) {
        this.id = id;
        this.worker = worker;
        this.eventLoop = eventLoop;
        this.entries = entries;
        this.membership = membership;
        this.propagation = new Propagation(node, id, worker, membership);
        this.stored = node.partitionedMap(
                ElastickvClusterManager.PREFIX + "subscriptions", Codecs.utf8(), Codecs.utf8(), Codecs.utf8());
    }

    /** Blocks until changes are reported. */
    void start() {
        propagation.start(this::refresh);
        watch = stored.watch()
                .skipUnreadable(foreign -> {})
                .listen(change -> worker.execute(() -> changed(change.key())), nodeStopped -> {
                    Worker.LOG.log(
                            System.Logger.Level.WARNING,
                            "Vert.x has lost its cluster, because its node has stopped.",
                            nodeStopped);
                    close();
                    var _ = entries.close();
                });
    }

    void close() {
        closed = true;
        propagation.close();
        Optional.ofNullable(watch).ifPresent(Watch.Registration::close);
    }

    CompletableFuture<Void> add(String address, RegistrationInfo consumer) {
        return worker.start(() -> {
            own.computeIfAbsent(address, any -> new LinkedHashSet<>()).add(consumer);
            ownChanged(address);
            return consumer.localOnly()
                    ? CompletableFuture.allOf()
                    : entries.put(stored.async(), keyOf(address, consumer), "")
                            .thenCompose(written -> propagation.announce(address));
        });
    }

    CompletableFuture<Void> remove(String address, RegistrationInfo consumer) {
        return worker.start(() -> {
            own.computeIfPresent(address, (any, all) -> all.remove(consumer) && all.isEmpty() ? null : all);
            ownChanged(address);
            return consumer.localOnly() ? CompletableFuture.allOf() : withdraw(keyOf(address, consumer));
        });
    }

    /**
     * Deletes an entry and announces the change. Without a majority, no instance could confirm the change, so waiting
     * would only delay the closing of Vert.x. The deletion does not report a failure, but a concurrent read does.
     */
    private CompletableFuture<Void> withdraw(PartitionedMap.Key<String, String> key) {
        var readable = worker.start(() -> stored.async().containsKey(key)).handle((found, failure) -> failure == null);
        return entries.remove(key)
                .thenCompose(ended -> readable)
                .thenCompose(yes -> yes ? propagation.announce(key.partitionKey()) : CompletableFuture.allOf());
    }

    /** Updates what Vert.x has cached for the addresses. Any other address is read by its next lookup. */
    private CompletableFuture<Void> refresh(List<String> addresses) {
        return worker.start(() -> CompletableFuture.allOf(addresses.stream()
                .distinct()
                .flatMap(address -> routeToUpdate(address).stream())
                .map(Route::refresh)
                .toArray(CompletableFuture<?>[]::new)));
    }

    /** Answers from a read that starts after this call, and therefore finds every completed registration. */
    void lookUp(String address, Completable<List<RegistrationInfo>> promise) {
        worker.execute(() -> {
            Route route = routes.computeIfAbsent(address, Route::new);
            route.lookups.add(promise);
            route.read();
        });
    }

    void membersChanged() {
        worker.execute(() -> List.copyOf(routes.values()).forEach(Route::publish));
    }

    private void ownChanged(String address) {
        Optional.ofNullable(routes.get(address)).ifPresent(Route::publish);
    }

    /** @param key null if the watch has missed changes */
    private void changed(PartitionedMap.@Nullable Key<String, String> key) {
        if (key == null) {
            routes.values().forEach(Route::read);
        } else {
            routeToUpdate(key.partitionKey()).ifPresent(Route::read);
        }
    }

    /** Returns the route of an address that has been looked up, or for which the listener wants updates. */
    private Optional<Route> routeToUpdate(String address) {
        return routes.containsKey(address) || listener.wantsUpdatesFor(address)
                ? Optional.of(routes.computeIfAbsent(address, Route::new))
                : Optional.empty();
    }

    /**
     * Returns whether the listener is Vert.x's own, which has no public type. That listener looks up every address, but
     * wants updates before the lookup has reached the worker. Other listeners may want updates without any lookup.
     */
    private boolean listenerStartsWithLookup() {
        return listener.getClass().getName().startsWith("io.vertx.core.eventbus.impl.");
    }

    private static PartitionedMap.Key<String, String> keyOf(String address, RegistrationInfo consumer) {
        return new PartitionedMap.Key<>(address, consumer.nodeId() + "/" + consumer.seq());
    }

    private static RegistrationInfo consumerOf(Map.Entry<String, String> entry) {
        String[] parts = entry.getKey().split("/");
        return new RegistrationInfo(parts[0], Long.parseLong(parts[1]), false);
    }

    /** An address to which this instance sends. One read runs at a time, so an old result never replaces a new one. */
    private final class Route {
        private final String address;
        private final Queue<Completable<List<RegistrationInfo>>> lookups = new ArrayDeque<>(1);
        private List<RegistrationInfo> remote = List.of();

        /** The consumers that Vert.x has cached. Vert.x does not cache an empty list. */
        private List<RegistrationInfo> published = List.of();

        /** Completes when Vert.x has the result of the next read that starts. */
        private CompletableFuture<Void> nextRead = new CompletableFuture<>();

        private boolean reading;
        private boolean outdated;

        Route(String address) {
            this.address = address;
        }

        CompletableFuture<Void> refresh() {
            CompletableFuture<Void> result = nextRead;
            read();
            return result;
        }

        void read() {
            outdated = reading;
            if (reading) {
                return;
            }
            reading = true;
            int waiting = lookups.size();
            CompletableFuture<Void> thisRead = nextRead;
            nextRead = new CompletableFuture<>();
            worker.after(
                    worker.start(this::fetch),
                    found -> {
                        remote = found;
                        List<RegistrationInfo> current = consumers();
                        if (waiting > 0 && published.isEmpty() && listener.wantsUpdatesFor(address)) {
                            published = current;
                        }
                        answer(waiting, lookup -> lookup.succeed(current), () -> thisRead.complete(null));
                    },
                    failure -> {
                        if (!closed && !published.isEmpty()) {
                            worker.later(() ->
                                    Optional.ofNullable(routes.get(address)).ifPresent(Route::read));
                        }
                        answer(waiting, lookup -> lookup.fail(failure), () -> thisRead.completeExceptionally(failure));
                    });
        }

        private CompletableFuture<List<RegistrationInfo>> fetch() {
            return stored.partition(address)
                    .async()
                    .list(Integer.MAX_VALUE)
                    .thenApply(all -> all.stream()
                            .map(Subscriptions::consumerOf)
                            .filter(consumer -> !consumer.nodeId().equals(id))
                            .toList());
        }

        /** An answer makes Vert.x send messages and call tracers, which expect a Vert.x thread. */
        private void answer(int waiting, Consumer<Completable<List<RegistrationInfo>>> outcome, Runnable afterwards) {
            var batch = Stream.generate(lookups::remove).limit(waiting).toList();
            if (batch.isEmpty()) {
                finish(afterwards);
                return;
            }
            eventLoop.execute(() -> {
                batch.forEach(lookup -> Worker.guarded(() -> outcome.accept(lookup)));
                worker.execute(() -> finish(afterwards));
            });
        }

        private void finish(Runnable afterwards) {
            reading = false;
            if (outdated) {
                read();
            }
            if (lookups.isEmpty()) {
                sendUpdate(); // The next read must not delay this result, which the caller is about to confirm.
            } else {
                publish();
            }
            afterwards.run();
        }

        private List<RegistrationInfo> consumers() {
            List<String> members = membership.nodes();
            return Stream.concat(
                            own.getOrDefault(address, Set.of()).stream(),
                            remote.stream().filter(consumer -> members.contains(consumer.nodeId())))
                    .toList();
        }

        /**
         * Sends only real changes, and none before the first lookup has its answer. An update restarts Vert.x's round
         * robin, and an empty update can strand the messages that wait for a lookup.
         */
        void publish() {
            if (!reading || !published.isEmpty()) {
                sendUpdate();
            }
        }

        private void sendUpdate() {
            List<RegistrationInfo> current = consumers();
            if (!listener.wantsUpdatesFor(address) || (published.isEmpty() && listenerStartsWithLookup())) {
                published = List.of();
            } else if (!current.equals(published)) {
                published = current;
                Worker.guarded(() -> listener.registrationsUpdated(new RegistrationUpdateEvent(address, current)));
            }
            if (published.isEmpty() && !reading) {
                routes.remove(address);
            }
        }
    }
}
