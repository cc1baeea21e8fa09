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
 * <p>Operations on the store and calls of functions are named {@code elastickv.calls}. Operations on a map are named
 * {@code elastickv.map.calls}, and the tag {@code map} contains the name of the map. A transaction, a batch or another
 * operation on the store is also recorded once for each map whose entries it uses. The first 100 maps that are used
 * keep their names, and all further maps share the tag {@code (other)}.
 *
 * <p>The tag {@code operation} contains the method name, and the tag {@code outcome} is {@code ok}, {@code not_applied}
 * or {@code unknown}. Keys and values are not recorded.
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
     * Returns a view of a node whose store, maps and functions record an observation for each operation. Closing the
     * view closes the node. Create one view and share it, because the limit of 100 map names applies to each view.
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
