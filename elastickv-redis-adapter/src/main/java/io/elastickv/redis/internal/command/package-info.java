/**
 * The commands: their table, their handlers, their texts.
 *
 * <p>Large because each family of Redis commands has a class.
 */
@NullMarked
package io.elastickv.redis.internal.command;

import org.jspecify.annotations.NullMarked;
