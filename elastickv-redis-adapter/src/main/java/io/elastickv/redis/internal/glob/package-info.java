/** Redis' patterns, which both commands and the rules of users have. */
@NullMarked
package io.elastickv.redis.internal.glob;

import org.jspecify.annotations.NullMarked;
