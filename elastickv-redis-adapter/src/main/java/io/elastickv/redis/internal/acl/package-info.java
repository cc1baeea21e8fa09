/** Users and what they may do, in the terms of Redis' access control lists. Knows nothing of connections. */
@NullMarked
package io.elastickv.redis.internal.acl;

import org.jspecify.annotations.NullMarked;
