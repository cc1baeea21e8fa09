/**
 * Routes each operation to the leader of the shard that owns the slot of the operation's key. This package forwards
 * operations to other nodes, and retries an operation until the caller's deadline. Client sessions ensure that each
 * write is applied exactly once.
 *
 * <p>{@code ShardClient} sends the operations. {@code AnswerHandler} chooses the {@code Backoff} before a retry, and
 * {@code PendingOperations} limits the wait for a former leader.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
