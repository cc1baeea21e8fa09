package io.elastickv.micrometer;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;

/**
 * Wraps a node or a store so that each operation is recorded as a Micrometer observation. The handlers of the
 * observation registry can turn the observations into timers or tracing spans.
 *
 * <pre>{@code
 * ObservationRegistry registry = ObservationRegistry.create();
 * ElastickvNode observed = ObservedStores.observeNode(node, registry);
 * observed.map("prices", Codecs.utf8(), Codecs.int64()).put("tea", 3L);
 * }</pre>
 *
 * <p>The observations have these names:
 *
 * <ul>
 *   <li>{@code elastickv.calls} for operations on the store and for calls of functions.
 *   <li>{@code elastickv.map.calls} for operations on a map. The tag {@code map} contains the name of the map.
 *   <li>{@code elastickv.map.scans} and {@code elastickv.scans} for the pages of an iteration over a map or other data.
 *   <li>{@code elastickv.coordination.calls} for locks, semaphores and latches.
 *   <li>{@code elastickv.messages} for calls to members, enqueues in transactions, and handlers.
 *   <li>{@code elastickv.adapter.calls} for the caches and session repositories that use an observed node.
 * </ul>
 *
 * <p>A transaction, batch or other operation on the store may access entries of maps. The operation is then recorded
 * once as {@code elastickv.calls}, and also once as {@code elastickv.map.calls} for each map that it accesses.
 *
 * <p>The tag {@code map} contains real names only for the first 100 maps that are used. All further maps share the tag
 * value {@code (other)}.
 *
 * <p>The tag {@code operation} contains the method name, and the tag {@code outcome} is {@code ok}, {@code not_applied}
 * or {@code unknown}. Keys and values are not recorded.
 *
 * <p>The caller's trace continues in the stages of returned futures, and in the handlers of queues and member calls.
 */
public final class ObservedStores {

    private ObservedStores() {}

    /**
     * Returns a view of a store that records an observation for each operation. Views obtained from the result, such as
     * {@link KeyValueStore#async()}, also record observations.
     *
     * @param store the store to observe
     * @param registry the registry that receives the observations
     * @return the observed view, or {@code store} if it already reports to the registry
     */
    public static KeyValueStore observe(KeyValueStore store, ObservationRegistry registry) {
        return ObservingProxy.observe(
                KeyValueStore.class,
                Objects.requireNonNull(store, "store"),
                Objects.requireNonNull(registry, "registry"));
    }

    /**
     * Returns a view of a node whose store, maps, locks and other services record an observation for each operation.
     * Closing the view closes the node.
     *
     * <p>Call this method only once for a node, and share the returned object. The observations carry the map's name in
     * the tag {@code map}, and each returned object limits that tag to 100 different names. Two objects count
     * separately, and could therefore produce up to 200 names.
     *
     * @param node the node to observe
     * @param registry the registry that receives the observations
     * @return the observed view, or {@code node} if it already reports to the registry
     */
    public static ElastickvNode observeNode(ElastickvNode node, ObservationRegistry registry) {
        return ObservingProxy.observe(
                ElastickvNode.class,
                Objects.requireNonNull(node, "node"),
                Objects.requireNonNull(registry, "registry"));
    }
}
