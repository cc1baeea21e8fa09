/** Redis streams with consumer groups: their stored form and their commands. */
@NullMarked
package io.elastickv.redis.internal.stream;

import org.jspecify.annotations.NullMarked;
