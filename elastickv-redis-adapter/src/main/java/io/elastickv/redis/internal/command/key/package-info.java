/** The commands that work on keys of any type, such as {@code DEL}, {@code EXPIRE} and {@code SCAN}. */
@NullMarked
package io.elastickv.redis.internal.command.key;

import org.jspecify.annotations.NullMarked;
