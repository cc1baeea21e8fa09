/**
 * The deterministic state machine of a shard. It applies each command in the log to the shard's storage exactly once,
 * and it answers queries.
 *
 * <p>Large because the data, the client sessions and the load meters all change in the single step that applies an
 * entry.
 */
@NullMarked
package io.elastickv.embedded.internal.shard;

import org.jspecify.annotations.NullMarked;
