/**
 * Routes each operation from its key to the slot, the shard and the shard's leader. The package forwards operations to
 * other nodes, retries them until the caller's deadline, and uses client sessions to apply each write exactly once.
 *
 * <p>Large because a call's state is shared, without locks, by the classes along its way on one event loop; it stays
 * package-private that way.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
