/** Runs commands in a transaction at the shard's leader, and encodes the requests and replies. */
@NullMarked
package io.elastickv.redis.internal.command.leader;

import org.jspecify.annotations.NullMarked;
