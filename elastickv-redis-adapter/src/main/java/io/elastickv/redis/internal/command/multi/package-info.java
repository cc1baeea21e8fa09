/** Implements {@code MULTI}, {@code EXEC} and {@code WATCH}. */
@NullMarked
package io.elastickv.redis.internal.command.multi;

import org.jspecify.annotations.NullMarked;
