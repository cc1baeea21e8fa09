/** Handles TLS on the connections of Redis clients. */
@NullMarked
package io.elastickv.redis.internal.server.tls;

import org.jspecify.annotations.NullMarked;
