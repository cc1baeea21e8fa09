package io.elastickv.embedded.internal.node;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Functions;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.NodeInternals;

/** Implements the parts of {@link ElastickvNode} that do not depend on the replication engine. */
public abstract class AbstractNode
        implements ElastickvNode, NodeInternals.Provider, MessageBus.Provider, KeyEviction.Provider {

    /** Creates a node. */
    protected AbstractNode() {}

    /** Returns the node's services. */
    protected abstract NodeServices services();

    @Override
    public KeyValueStore store() {
        return services().store().blocking();
    }

    @Override
    public <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return services().map(name, keys, values);
    }

    @Override
    public <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return services().partitionedMap(name, partitionKeys, sortKeys, values);
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> messages) {
        return services().messages.topic(name, messages);
    }

    @Override
    public MessageBus messages() {
        return services().messages;
    }

    @Override
    public <E> DistributedSet<E> set(String name, Codec<E> members) {
        return services().sets.set(name, members);
    }

    @Override
    public <E> DistributedSortedSet<E> sortedSet(String name, Codec<E> members) {
        return services().sets.sortedSet(name, members);
    }

    @Override
    public Watch<Bytes, Bytes> watch(Bytes key) {
        return services().watch(key, true);
    }

    @Override
    public Watch<Bytes, Bytes> watchPrefix(Bytes prefix) {
        return services().watch(prefix, false);
    }

    @Override
    public <T> DistributedQueue<T> queue(String name, Codec<T> codec) {
        return services().queues.queue(name, codec);
    }

    @Override
    public Coordination coordination() {
        return services().coordination.view();
    }

    @Override
    public Functions functions() {
        return services().functions;
    }

    @Override
    public NodeStatistics statistics() {
        return services().statistics;
    }

    @Override
    public NodeInternals internals() {
        return services().internals;
    }

    @Override
    public KeyEviction eviction() {
        return services().eviction;
    }

    @Override
    public Backups backups() {
        return services().backups();
    }
}
