/** The Redis command table, the command handlers and their help texts. */
@NullMarked
package io.elastickv.redis.internal.command;

import org.jspecify.annotations.NullMarked;
