/**
 * Serves the operations that reach a shard's replica, which is usually the leader. Start reading at
 * {@code ShardEndpoint}. An operation that a transaction blocks waits in the {@code LockTable}.
 */
@NullMarked
package io.elastickv.embedded.internal.routing.leader;

import org.jspecify.annotations.NullMarked;
