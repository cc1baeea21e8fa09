/** Encodes the requests that an adapter sends to a shard's leader, and the leader's replies. */
@NullMarked
package io.elastickv.redis.internal.command.leader;

import org.jspecify.annotations.NullMarked;
