/**
 * Routes each operation to the leader of the shard that owns the slot of the operation's key. This package forwards
 * operations to other nodes, and retries an operation until the caller's deadline. Client sessions ensure that each
 * write is applied exactly once.
 *
 * <p>This package is large because the classes that process an operation share its mutable state on one event loop,
 * without locks. That state can remain package-private only if the classes are in one package.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
