/**
 * Routes each operation from its key to the slot, the shard and the shard's leader. The package forwards operations to
 * other nodes, retries them until the caller's deadline, and uses client sessions to apply each write exactly once.
 *
 * <p>Large because the classes that process an operation share its mutable state on one event loop, without locks. That
 * state can remain package-private only if the classes are in one package.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
