package io.elastickv.embedded.internal.shared;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import org.jspecify.annotations.Nullable;

/**
 * An API object that forwards its calls to another API object, for example to measure the calls. A transaction accepts
 * only the original maps and key ranges that a node has created. If the transaction is given a wrapper, the transaction
 * uses this interface to get the original object.
 */
public interface Wrapper {

    /** Returns the object to which this wrapper forwards. */
    Object wrapped();

    /**
     * Removes all layers of wrappers from an object and returns the original object. Each wrapper must implement the
     * same API interface as the object that it wraps.
     */
    @SuppressWarnings("unchecked")
    static <T> T unwrap(T object) {
        return object instanceof Wrapper wrapper ? unwrap((T) wrapper.wrapped()) : object;
    }

    /** Returns the original admin of a node, or null if the node has no admin. The node may be a wrapper or a proxy. */
    static @Nullable ClusterAdmin adminOf(ElastickvNode node) {
        try {
            return unwrap(unwrap(node).admin());
        } catch (UnsupportedOperationException e) {
            return null;
        }
    }
}
