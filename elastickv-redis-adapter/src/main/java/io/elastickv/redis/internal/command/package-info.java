/**
 * The Redis command table, the command handlers and their help texts.
 *
 * <p>This package is large because each family of Redis commands has its own class.
 */
@NullMarked
package io.elastickv.redis.internal.command;

import org.jspecify.annotations.NullMarked;
