package io.elastickv.api;

import java.time.Duration;

/**
 * A node running in this process: the way to the store and to the cluster. Thread-safe.
 *
 * <p>Closing it hands its leaderships over, completes pending calls with an error and releases its threads, files and
 * ports; it is idempotent.
 */
public interface ElastickvNode extends AutoCloseable {

    /** The name of this node, unique in the cluster. */
    String name();

    /** The store, blocking. */
    KeyValueStore store();

    /** The store with futures. */
    default AsyncKeyValueStore asyncStore() {
        return store().async();
    }

    /** The map of this name, which may be any text of up to 256 characters. */
    default <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        throw new UnsupportedOperationException("map");
    }

    /** The changes of a key of the store. */
    default Watch<Bytes, Bytes> watch(Bytes key) {
        throw new UnsupportedOperationException("watch");
    }

    /** The changes of all keys that begin so. Their state, after a reset, takes a scan of the whole store. */
    default Watch<Bytes, Bytes> watchPrefix(Bytes prefix) {
        throw new UnsupportedOperationException("watchPrefix");
    }

    /** Locks, semaphores, latches and elections. */
    default Coordination coordination() {
        throw new UnsupportedOperationException("coordination");
    }

    /** Functions that run where their key is. */
    default Functions functions() {
        throw new UnsupportedOperationException("functions");
    }

    /** The cluster as this node sees it. */
    ClusterView cluster();

    /**
     * Changes the cluster, as an operator does.
     *
     * @throws UnsupportedOperationException by a node that was written before there was this method
     */
    default ClusterAdmin admin() {
        throw new UnsupportedOperationException("admin");
    }

    /** Writes and restores backups of the whole cluster. */
    Backups backups();

    /** What the node has done with its disk so far. Cheap, but not free: for figures a few times a second. */
    NodeMetrics metrics();

    /**
     * What the node has sent to shards so far.
     *
     * @throws UnsupportedOperationException by a node that was written before there was this method
     */
    default CallMetrics callMetrics() {
        throw new UnsupportedOperationException("callMetrics");
    }

    /**
     * Waits until the cluster has formed and this node knows a leader of every shard; if it came back with an empty
     * directory, also until its replicas are made anew. Nothing has to wait for it: operations wait by themselves, each
     * until its own timeout.
     *
     * <p>A deployment that restarts one node after the other asks {@link ClusterView#readiness} in between.
     *
     * @throws UnavailableException if that is not so within {@code timeout}, or the node has failed; the message says
     *     what is missing
     */
    void awaitReady(Duration timeout);

    /** Leaves the cluster's network and releases everything; idempotent. */
    @Override
    void close();
}
