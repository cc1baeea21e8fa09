/**
 * The deterministic state machine of a shard. The state machine applies each command in the log to the shard's storage
 * exactly once, and answers queries.
 */
@NullMarked
package io.elastickv.embedded.internal.shard;

import org.jspecify.annotations.NullMarked;
