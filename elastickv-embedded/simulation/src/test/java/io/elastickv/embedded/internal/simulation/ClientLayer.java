package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Functions;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lock.NodeCoordination;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.set.Sets;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.topic.NodeMessages;
import java.util.concurrent.CompletableFuture;

/** Gives the workloads access to the services of one {@link RealNode}. */
final class ClientLayer {

    final SimProcess process;
    final ProcessScheduler scheduler;

    final Router router;
    final Store store;
    final Functions functions;
    final NodeInternals internals;
    final NodeCoordination coordination;
    final NodeQueues queues;
    final Sets sets;
    final NodeMessages messages;

    /** Whether the process has begun to close its services. */
    boolean closing;

    private final EmbeddedNode node;

    ClientLayer(SimProcess process, EmbeddedNode node) {
        this.process = process;
        this.node = node;
        scheduler = process.scheduler;
        router = NodeInspection.router(node);
        store = NodeInspection.services(node).store();
        functions = node.functions();
        internals = node.internals();
        coordination = NodeInspection.coordination(node);
        queues = NodeInspection.queues(node);
        sets = NodeInspection.sets(node);
        messages = (NodeMessages) node.messages();
    }

    /** Schedules the times at which the router learns that a cluster version is active. */
    void start(long thirdVersionNanos, long fourthVersionNanos) {
        router.activated(ClusterVersion.SECOND);
        if (thirdVersionNanos < fourthVersionNanos) {
            activateAt(thirdVersionNanos, ClusterVersion.THIRD);
        }
        activateAt(fourthVersionNanos, ClusterVersion.FOURTH);
    }

    private void activateAt(long nanos, int version) {
        long delayNanos = nanos - process.simulation.time.now();
        if (delayNanos <= 0) {
            router.activated(version);
        } else {
            scheduler.schedule(delayNanos, () -> router.activated(version));
        }
    }

    /** Releases the messages, locks, leaderships and intents of this process. */
    CompletableFuture<Boolean> close() {
        return CompletableFuture.supplyAsync(
                () -> {
                    NodeInspection.services(node).close(true);
                    return true;
                },
                scheduler::executeBlocking);
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return node.map(name, keys, values);
    }

    <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return node.partitionedMap(name, partitionKeys, sortKeys, values);
    }

    Watch<Bytes, Bytes> watch(Bytes key, boolean exact) {
        return exact ? node.watch(key) : node.watchPrefix(key);
    }

    /** Blocks the calling thread for a span of virtual time. */
    void sleep(long nanos) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        scheduler.schedule(nanos, () -> over.complete(true));
        store.await(false, here -> over);
    }

    /** Returns whether this process knows that cluster version 3 is active. */
    boolean isUpgraded() {
        return store.isActive(ClusterFeature.COLLECTIONS);
    }

    /** Returns whether the process still exists. It may be paused. */
    boolean isAlive() {
        return process.node.process() == process;
    }

    @Override
    public String toString() {
        return process.node.name;
    }
}
