package io.elastickv.api;

import java.time.Duration;

/**
 * A cluster node that runs in this process, and the entry point to the API. Start a node with
 * {@code io.elastickv.embedded.Elastickv}, share the node within the application, and close it at shutdown.
 * Implementations are thread-safe.
 *
 * <pre>{@code
 * try (ElastickvNode node = Elastickv.builder().name("n1").dataDirectory(Path.of("data")).start()) {
 *     node.store().put(Bytes.utf8("hello"), Bytes.utf8("world"));
 *     node.map("visits", Codecs.utf8(), Codecs.int64()).merge("ann", 1L, Long::sum);
 * }
 * }</pre>
 *
 * <p>Some methods of this interface have a default implementation that throws {@link UnsupportedOperationException}.
 * These defaults exist only so that implementations written for an earlier release still compile. The nodes that this
 * library creates support all methods.
 */
public interface ElastickvNode extends AutoCloseable {

    /**
     * Returns the name of this node.
     *
     * @return the name, which is unique in the cluster
     */
    String name();

    /**
     * Returns the blocking interface to the cluster's keys and values.
     *
     * @return the store
     */
    KeyValueStore store();

    /**
     * Returns the asynchronous interface to the cluster's keys and values.
     *
     * @return the asynchronous store
     */
    default AsyncKeyValueStore asyncStore() {
        return store().async();
    }

    /**
     * Returns the map with the given name. A map does not have to be created first, and the same name refers to the
     * same map on every node.
     *
     * @param <K> the type of the keys
     * @param <V> the type of the values
     * @param name the name of the map, which may be any string of 1 to 256 characters
     * @param keys the codec that converts keys to and from bytes
     * @param values the codec that converts values to and from bytes
     * @return the map
     * @throws InvalidRequestException if the name is empty or too long
     */
    default <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        throw new UnsupportedOperationException("map");
    }

    /**
     * Returns the named map as a {@link PartitionedMap}, in which each key consists of a partition key and a sort key.
     * As with {@link #map}, the map does not have to be created first. See {@link PartitionedMap} for an example.
     *
     * @param <P> the type of the partition keys
     * @param <S> the type of the sort keys
     * @param <V> the type of the values
     * @param name the name of the map, which may be any string of 1 to 256 characters
     * @param partitionKeys the codec for partition keys, which may be any codec
     * @param sortKeys the codec for sort keys, which must {@linkplain Codec#preservesOrder preserve order}
     * @param values the codec that converts values to and from bytes
     * @return the map
     * @throws InvalidRequestException if the name is empty, the name is too long, or {@code sortKeys} does not preserve
     *     order
     */
    default <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        throw new UnsupportedOperationException("partitionedMap");
    }

    /**
     * Returns the work queue with the given name. A queue does not have to be created first, and the same name refers
     * to the same queue on every node.
     *
     * @param <T> the type of the messages
     * @param name the name of the queue, which may be any string of 1 to 256 characters
     * @param codec the codec that converts messages to and from bytes
     * @return the queue
     * @throws InvalidRequestException if the name is empty or too long
     */
    default <T> DistributedQueue<T> queue(String name, Codec<T> codec) {
        throw new UnsupportedOperationException("queue");
    }

    /**
     * Returns the topic with the given name. A topic does not have to be created first, and the same name refers to the
     * same topic on every node.
     *
     * @param <T> the type of the messages
     * @param name the name of the topic, which is also the name of the Redis channel with the same messages
     * @param messages the codec that converts messages to and from bytes
     * @return the topic
     * @throws InvalidRequestException if the name is empty or too long
     */
    default <T> Topic<T> topic(String name, Codec<T> messages) {
        throw new UnsupportedOperationException("topic");
    }

    /**
     * Returns the set with the given name. A set does not have to be created first, and the same name refers to the
     * same set on every node.
     *
     * @param <E> the type of the members
     * @param name the name of the set, which may be any string of 1 to 256 characters
     * @param members the codec that converts members to and from bytes
     * @return the set
     * @throws InvalidRequestException if the name is empty or too long
     */
    default <E> DistributedSet<E> set(String name, Codec<E> members) {
        throw new UnsupportedOperationException("set");
    }

    /**
     * Returns the sorted set with the given name. A sorted set does not have to be created first, and the same name
     * refers to the same sorted set on every node.
     *
     * @param <E> the type of the members
     * @param name the name of the sorted set, which may be any string of 1 to 256 characters
     * @param members the codec that converts members to and from bytes
     * @return the sorted set
     * @throws InvalidRequestException if the name is empty or too long
     */
    default <E> DistributedSortedSet<E> sortedSet(String name, Codec<E> members) {
        throw new UnsupportedOperationException("sortedSet");
    }

    /**
     * Returns the counter with the given name. A counter does not have to be created first.
     *
     * @param name the name, which has 1 to 1,024 bytes in UTF-8
     * @return the counter
     * @throws InvalidRequestException if the name is empty or too long
     */
    default DistributedCounter counter(String name) {
        throw new UnsupportedOperationException("counter");
    }

    /**
     * Returns the generator of unique IDs with the given name. A generator does not have to be created first.
     *
     * @param name the name, which has 1 to 1,024 bytes in UTF-8
     * @return the generator
     * @throws InvalidRequestException if the name is empty or too long
     */
    default IdGenerator idGenerator(String name) {
        throw new UnsupportedOperationException("idGenerator");
    }

    /**
     * Returns a watch for changes to one key of the store.
     *
     * @param key the key to watch
     * @return the watch
     */
    default Watch<Bytes, Bytes> watch(Bytes key) {
        throw new UnsupportedOperationException("watch");
    }

    /**
     * Returns a watch for changes to all keys that start with a prefix.
     *
     * <p>A prefix watch is expensive whenever it has to deliver the current values of all matching keys, because it
     * then scans the whole store. That happens, for example, when a subscriber has fallen so far behind that the store
     * no longer keeps the missed changes.
     *
     * @param prefix the prefix of the keys to watch
     * @return the watch
     */
    default Watch<Bytes, Bytes> watchPrefix(Bytes prefix) {
        throw new UnsupportedOperationException("watchPrefix");
    }

    /**
     * Returns the interface to the cluster's locks, semaphores, latches and leader elections.
     *
     * @return the coordination interface, with the default lease duration
     */
    default Coordination coordination() {
        throw new UnsupportedOperationException("coordination");
    }

    /**
     * Returns the interface for registering and calling functions that run on the leader of a key's shard.
     *
     * @return the functions of this node
     */
    default Functions functions() {
        throw new UnsupportedOperationException("functions");
    }

    /**
     * Returns the agreed list of the running nodes, and the interface for calling these nodes.
     *
     * @return the members
     */
    default Members members() {
        throw new UnsupportedOperationException("members");
    }

    /**
     * Returns this node's view of the cluster, which shows nodes, shards and load.
     *
     * @return the cluster view
     */
    ClusterView cluster();

    /**
     * Returns the interface for administrative changes to the cluster, such as draining a node.
     *
     * @return the administration interface
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default ClusterAdmin admin() {
        throw new UnsupportedOperationException("admin");
    }

    /**
     * Returns the interface for creating and restoring backups of the whole cluster.
     *
     * @return the backup interface
     */
    Backups backups();

    /**
     * Returns this node's current counters for its log, checkpoints and snapshots. This method is cheap enough to call
     * a few times per second.
     *
     * @return the current values of the counters
     */
    NodeMetrics metrics();

    /**
     * Returns the current counters for the operations that this node has sent to shards.
     *
     * @return the current values of the counters
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default CallMetrics callMetrics() {
        throw new UnsupportedOperationException("callMetrics");
    }

    /**
     * Returns live statistics about this node's memory, transactions, locks, watches and replicas.
     *
     * @return the statistics
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default NodeStatistics statistics() {
        throw new UnsupportedOperationException("statistics");
    }

    /**
     * Waits until the cluster has formed and this node knows the leader of every shard. If the node was restarted with
     * an empty data directory, this method also waits until the node's replicas have been rebuilt.
     *
     * <p>Calling this method is optional, because each operation waits for the cluster up to its own timeout. During a
     * rolling restart, check {@link ClusterView#readiness} before moving on to the next node.
     *
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the node is not ready within the timeout or has failed; the message states what
     *     is missing
     */
    void awaitReady(Duration timeout);

    /**
     * Begins to make this node's data safe, because the process is about to end. Call this method as soon as the stop
     * begins, before the application waits for its last requests. The platform may kill the process during that wait.
     *
     * <p>A disposable node hands its replicas to the nodes that stay. Until that is done, or if no node stays, writes
     * that depend on this node wait for the meeting place. The node keeps serving all calls until {@link #close}, which
     * is still necessary. The preparation cannot be undone. On other nodes, this method has no effect, because their
     * data survives a kill.
     *
     * <p>The work continues in the background after this method returns. Any thread may call this method, and may
     * repeat the call.
     *
     * @param timeout how long to wait for the data to be safe, or zero to return at once
     * @return whether the data is known to be safe, so that a kill would lose no write and need no operator. The
     *     default implementation does nothing, and returns false.
     * @throws IllegalArgumentException if the timeout is negative
     */
    default boolean prepareToStop(Duration timeout) {
        return false;
    }

    /**
     * Stops this node. Closing a node again has no effect. Stopping has these effects:
     *
     * <ul>
     *   <li>Other nodes take over the leadership of the shards that this node leads.
     *   <li>The pending operations of this node fail.
     *   <li>The node disconnects from the cluster, and releases its threads, files and ports.
     * </ul>
     *
     * <p>An interrupt before or during this call does not shorten it. The thread's interrupt status stays set.
     */
    @Override
    void close();
}
