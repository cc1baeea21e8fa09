/**
 * Manages client connections. This package opens and closes connections, orders each connection's commands, and limits
 * the memory of commands and replies. No other package uses Netty's channels.
 */
@NullMarked
package io.elastickv.redis.internal.server;

import org.jspecify.annotations.NullMarked;
