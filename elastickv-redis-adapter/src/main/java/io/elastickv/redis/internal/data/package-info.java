/** The Redis commands for hashes, sets, sorted sets, lists and bits. */
@NullMarked
package io.elastickv.redis.internal.data;

import org.jspecify.annotations.NullMarked;
