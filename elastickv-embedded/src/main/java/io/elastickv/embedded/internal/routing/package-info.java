/**
 * The way of an operation: key to slot to shard to leader, with a local fast path, forwarding, retries until the
 * caller's deadline, and exactly-once through sessions.
 *
 * <p>Large because a call's state is shared, without locks, by the classes along its way on one event loop; it stays
 * package-private that way.
 */
@NullMarked
package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.NullMarked;
