/**
 * The deterministic state machine of a shard. The state machine applies each command in the log to the shard's storage
 * exactly once, and answers queries.
 *
 * <p>This package is large because applying one log entry updates the stored data, the client sessions and the load
 * measurements together.
 */
@NullMarked
package io.elastickv.embedded.internal.shard;

import org.jspecify.annotations.NullMarked;
