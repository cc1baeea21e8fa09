package io.elastickv.embedded.internal.shared;

import io.elastickv.api.ElastickvNode;

/** A node that offers a view for caches and sessions, whose callers must not wait during an outage (ADR 0108). */
public interface FailFast {

    /** Returns a view whose store and maps fail at once while the shard of a call is known to be unavailable. */
    ElastickvNode failingFast();

    /** Returns the view of a node, or the node itself if Elastickv did not create the node. */
    static ElastickvNode viewOf(ElastickvNode node) {
        return node instanceof FailFast provider ? provider.failingFast() : node;
    }
}
