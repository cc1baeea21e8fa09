package io.elastickv.embedded.internal.node;

import io.elastickv.api.Backups;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.Codec;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.Wrapper;
import java.time.Duration;

/** The {@link FailFast} view of a node. The view offers only the services that caches and sessions use. */
record FailFastNode(AbstractNode wrapped, KeyValueStore store) implements ElastickvNode, Wrapper {

    @Override
    public <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return ((StoreMap<K, V>) wrapped.map(name, keys, values)).failingFast();
    }

    @Override
    public String name() {
        return wrapped.name();
    }

    @Override
    public Coordination coordination() {
        return wrapped.coordination();
    }

    @Override
    public ClusterView cluster() {
        return wrapped.cluster();
    }

    @Override
    public ClusterAdmin admin() {
        return wrapped.admin();
    }

    @Override
    public Backups backups() {
        return wrapped.backups();
    }

    @Override
    public NodeMetrics metrics() {
        return wrapped.metrics();
    }

    @Override
    public void awaitReady(Duration timeout) {
        wrapped.awaitReady(timeout);
    }

    @Override
    public void close() {
        wrapped.close();
    }
}
