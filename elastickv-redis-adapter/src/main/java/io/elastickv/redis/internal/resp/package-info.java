/**
 * Parses requests and encodes replies in the Redis protocol (RESP). This package does not depend on individual
 * commands.
 */
@NullMarked
package io.elastickv.redis.internal.resp;

import org.jspecify.annotations.NullMarked;
