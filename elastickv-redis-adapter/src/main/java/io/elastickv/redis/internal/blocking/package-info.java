/** Lets Redis commands such as {@code BLPOP} and {@code XREAD} wait for data, without polling and without a thread. */
@NullMarked
package io.elastickv.redis.internal.blocking;

import org.jspecify.annotations.NullMarked;
