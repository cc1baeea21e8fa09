/**
 * Manages client connections. This package opens and closes connections, orders each connection's commands, and limits
 * each connection's memory. No other package uses Netty's channels.
 */
@NullMarked
package io.elastickv.redis.internal.server;

import org.jspecify.annotations.NullMarked;
