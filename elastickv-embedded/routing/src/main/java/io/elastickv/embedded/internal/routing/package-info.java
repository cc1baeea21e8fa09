/**
 * Routes each operation to the leader of the shard that owns the slot of the operation's key. This package forwards
 * operations to other nodes, and retries an operation until the caller's deadline. Client sessions ensure that each
 * write is applied exactly once.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
