/** Redis's glob patterns, which are used by commands and by ACL rules. */
@NullMarked
package io.elastickv.redis.internal.glob;

import org.jspecify.annotations.NullMarked;
