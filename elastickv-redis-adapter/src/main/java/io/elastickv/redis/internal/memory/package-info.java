/** Limits the heap that the requests and the replies of Redis clients occupy (ADR 0073). */
@NullMarked
package io.elastickv.redis.internal.memory;

import org.jspecify.annotations.NullMarked;
