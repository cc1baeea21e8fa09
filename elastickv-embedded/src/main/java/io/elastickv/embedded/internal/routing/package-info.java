/**
 * Routes each operation from its key to the slot, the shard and the shard's leader. The package forwards operations to
 * other nodes, retries them until the caller's deadline, and uses client sessions to apply each write exactly once.
 *
 * <p>The classes that process an operation share its mutable state on one event loop, without locks. They are all in
 * this one large package so that the state can remain package-private.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
