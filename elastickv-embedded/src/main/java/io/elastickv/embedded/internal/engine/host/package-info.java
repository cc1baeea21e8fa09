/**
 * Builds a complete node around an engine that replicates one shard. The node adds the threads, the request router, the
 * services, the cluster view and the administrative operations.
 */
@NullMarked
package io.elastickv.embedded.internal.engine.host;

import org.jspecify.annotations.NullMarked;
